/** A stage on which services have checks, for tests that follow an outage through the whole server. */
import * as assert from 'uvu/assert'
import { insideOf } from '../../lab/world/insides.ts'
import { minutes, seconds } from '../../lib/base/clock.ts'
import { checkShape } from '../../lib/base/config/checks.ts'
import { listenForAlerts } from './alerts-on-stage.ts'
import { browserOf } from './people-on-stage.ts'

const PORTS = { home: [303, 8123], adguard: [302, 80], metrics: [103, 9090] }

/** The demo with a check of HTTP for each of these services, which has passed and has found its owner. */
export const openChecked = async (
  open,
  names,
  { level = 4, probes, prepare, marks, ...settings } = {},
) => {
  const stage = await open({
    isDemo: true,
    pollsRarely: true,
    probes,
    prepare,
    marks,
    safety: marks ? { level, unmarked: ['guest/103', 'guest/300'] } : { level },
  })
  const { checks, world, sites, incidents } = stage
  const add = async (name, vmid, port, more = {}) => {
    const http = `http://${world.guest(vmid).net.ip}:${port}/`
    await sites.home.insides.look(`guest/${vmid}`)
    checks.add([{ definition: checkShape.parse({ name, http, guest: vmid, ...more }) }], 'alice')
    await checks.runNow(name)
  }
  await stage.pass(seconds(5))
  checks.start()
  for (const name of names) await add(name, ...PORTS[name], settings)
  const sent = await listenForAlerts(stage)
  const outages = () => incidents.problems().filter(({ kind }) => kind === 'check.down')
  return {
    stage,
    add,
    outages,
    sent,
    alice: await browserOf(stage, stage.website().site),
    unit: () => insideOf(world.guest(303)).units[0],
    actions: () => stage.tools.since(0).map(({ tool }) => tool),
    alerts: () =>
      sent().filter(
        ({ state, subject }) => state === 'sent' && !/^Ongoing|usb-|backup|too hot/.test(subject),
      ),
    cause: () => outages()[0]?.outage?.diagnoses[0].cause,
    step: () => outages()[0]?.step,
    async until(isReached, ms = minutes(6)) {
      assert.ok(await stage.pass(ms, isReached), `${isReached}: ${JSON.stringify(outages())}`)
    },
  }
}
