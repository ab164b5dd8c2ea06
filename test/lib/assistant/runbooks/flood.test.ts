/** Slow and silent nodes, and hundreds of faults at once, cause no burst and hold up no other alert. */

import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { ClientRequest } from 'node:http'
import * as assert from 'uvu/assert'
import { endGuest } from '../../../../lab/faults/guest-ends.ts'
import { createCast } from '../../../../lab/world/default-cluster.ts'
import { isRunning } from '../../../../lab/world/types.ts'
import { seconds } from '../../../../lib/base/clock.ts'
import { loadSsh2 } from '../../../../lib/cluster/ssh/ssh2.ts'
import { listenForAlerts } from '../../../support/alerts-on-stage.ts'
import type { Stage } from '../../../support/stage.ts'
import { stageSuite } from '../../../support/stage.ts'
import { isWhole } from '../../../support/sweeps.ts'

const { test, open } = stageSuite('floods', { probes: 'all' })

/** Lets time pass, and returns the requests to Proxmox and the SSH commands of that time. */
const traffic = async (stage: Stage, ms: number) => {
  const requests: string[] = []
  let commands = 0
  const onRequest = (message: unknown) => {
    const { path } = (message as { request: ClientRequest }).request
    if (path.startsWith('/api2/')) requests.push(path)
  }
  const { prototype } = (await loadSsh2()).Client
  const { exec } = prototype
  prototype.exec = function (this: typeof prototype, ...args: Parameters<typeof exec>) {
    commands += 1
    return exec.apply(this, args)
  } as typeof exec
  subscribe('http.client.request.start', onRequest)
  try {
    await stage.pass(ms)
  } finally {
    unsubscribe('http.client.request.start', onRequest)
    prototype.exec = exec
  }
  return { requests, commands }
}

/** Returns a function that tells when the alert about a guest was delivered (ms). */
const timeAlerts = async (stage: Stage) => {
  const alerts = await listenForAlerts(stage, ['critical', 'warning'])
  return (vmid: number) => {
    const { id } =
      stage.incidents
        .active()
        .find((i) => i.object === `guest/${vmid}` && i.kind === 'guest.crashed') ?? {}
    return alerts().findLast((a) => id && a.incident === id && a.state === 'sent')?.endedAt
  }
}

const runningOn = ({ world }: Stage, nodes: string[]) =>
  world.guests.filter((guest) => nodes.includes(guest.node) && isRunning(guest))

/** Looks into guests are left out: they cost most of the time here, and skip stopped guests. */
const openCluster = async (nodes: number, guests: number, off: string[]) => {
  const stage = await open({ cast: (now) => createCast({ nodes, guests, now, seed: 1 }), off })
  stage.sites.home.insides!.close()
  await stage.pass(seconds(15))
  return stage
}

/** Kills a guest of `pve`, which has no other fault, and returns the traffic that follows. */
const crashElsewhere = async (stage: Stage, ms: number) => {
  const sentAt = await timeAlerts(stage)
  const guest = runningOn(stage, ['pve']).at(-1)!
  const at = stage.clock.now()
  endGuest(stage.world, guest, 'killed')
  const seen = await traffic(stage, ms)
  return { ...seen, toldAfterMs: (sentAt(guest.vmid) ?? Number.POSITIVE_INFINITY) - at }
}

const atMost = (value: number, most: number, what: string) =>
  assert.ok(value <= most, `${value} ${what}, more than ${most}`)
const isList = (path: string) => path.endsWith('/cluster/resources')

/** pvestatd reports every 10 s, and the next poll reads that. */
const USUAL_ALERT_MS = seconds(15)

for (const [fault, target] of [
  ['slow-node', 'agent'],
  ['node-down', 'agent/gone'],
  ['service-dead', 'agent/pveproxy'],
] as const)
  test(`${fault} ${target} with 20 dead guests: no burst, and no later alert elsewhere`, async () => {
    const stage = await openCluster(4, 80, ['all'])
    for (const guest of runningOn(stage, ['agent'])) endGuest(stage.world, guest, 'killed')
    stage.scenarios.on(fault, target)
    await stage.pass(seconds(12))
    const { requests, commands, toldAfterMs } = await crashElsewhere(stage, seconds(40))
    // A calm cluster has 35 in this time.
    atMost(requests.length, 101, 'requests')
    atMost(commands, 20, 'commands')
    atMost(toldAfterMs, USUAL_ALERT_MS, 'ms to the alert')
  })

const killHundreds = (stage: Stage) => {
  const others = stage.world.nodes.map(({ name }) => name).filter((name) => name !== 'pve')
  const guests = runningOn(stage, others).slice(0, 500)
  assert.is(guests.length, 500)
  for (const guest of guests) endGuest(stage.world, guest, 'killed')
}

test('500 guests that fail together are explained by node, and delay no alert elsewhere', async () => {
  const stage = await openCluster(4, 800, ['all'])
  killHundreds(stage)
  const first = await traffic(stage, seconds(8))
  const { requests, commands, toldAfterMs } = await crashElsewhere(stage, seconds(20))
  atMost(first.requests.length + requests.length, 100, 'requests')
  atMost(first.commands + commands, 20, 'commands')
  atMost(toldAfterMs, USUAL_ALERT_MS, 'ms to the alert')
  assert.is(stage.incidents.active().filter(({ kind }) => kind === 'guest.crashed').length, 501)
})

if (isWhole)
  test('the repairs of 500 guests are paced, and a guest of another node goes first', async () => {
    const stage = await openCluster(4, 800, [])
    killHundreds(stage)
    await stage.pass(seconds(12))
    const guest = runningOn(stage, ['pve']).at(-1)!
    endGuest(stage.world, guest, 'killed')
    const isHandled = () =>
      stage.jobs.list({ kind: 'runbook', target: `guest/${guest.vmid}` }).length > 0
    assert.ok(await stage.pass(USUAL_ALERT_MS + seconds(5), isHandled))
    await stage.pass(seconds(15))
    const { requests, commands } = await traffic(stage, seconds(15))
    atMost(requests.length, 60, 'requests')
    atMost(commands, 20, 'commands')
  })

if (isWhole)
  test('at 800 guests, repairs that lack the token for them read nothing', async () => {
    const stage = await openCluster(4, 800, [])
    stage.proxmox.tokenId = (role) => (role === 'operate' ? undefined : 'jarvis@pve!audit')
    await stage.pass(seconds(10))
    const dryRuns: unknown[] = []
    stage.tools.dryRun = (request) => Promise.reject(dryRuns.push(request))
    for (const guest of runningOn(stage, ['pve']).slice(0, 30))
      endGuest(stage.world, guest, 'killed')
    const { requests } = await traffic(stage, seconds(30))
    assert.is(stage.incidents.active().filter(({ kind }) => kind === 'guest.crashed').length, 30)
    assert.equal(dryRuns, [])
    atMost(requests.filter(isList).length, 7, 'lists of the cluster, which only the poll reads')
  })

test.run()
