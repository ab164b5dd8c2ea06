/** A job scene in which the guest 302 gets a version with a habit. */
import * as assert from 'uvu/assert'
import { insideOf } from '../../lab/world/insides.ts'
import { installedVersion, publishPackage } from '../../lab/world/packages.ts'
import { hours } from '../../lib/base/clock.ts'
import { secretNameOf } from '../../lib/incidents/alerts/secret-fields.ts'
import { followVersions } from '../simulate/versions.ts'
import { jobSuite } from './job-scene.ts'

export const updateSuite = (name, usual = {}) => {
  const { test, open: openScene } = jobSuite(name, usual)
  const open = async (...traits) => {
    const t = await openScene(...traits)
    const { scene, world } = t
    followVersions(scene)
    const topics = ['critical', 'warning']
    const channel = scene.jarvis.alerts.add(
      { kind: 'webhook', name: 'a', settings: {}, topics },
      'test',
    )
    scene.jarvis.secrets.set(secretNameOf(channel), 'https://alerts.invalid/hook', 'test')
    for (const guest of world.guests) guest.published = []
    for (const node of world.nodes) node.waiting = []
    const publish = (version, vmid = 302) =>
      publishPackage(world.guest(vmid), { name: 'app', version })
    const problem = (id) => scene.jarvis.incidents.problems().find((one) => one.id.startsWith(id))
    const until = async (condition, ms = hours(1)) =>
      assert.ok(await scene.pass(ms, condition), scene.trace.slice(-12).join('\n'))
    return Object.assign(t, {
      publish,
      problem,
      until,
      unit: (vmid = 302, index = 0) => insideOf(world.guest(vmid)).units[index],
      version: (vmid = 302) => installedVersion(world.guest(vmid), 'app'),
      snapshots: () => world.guest(302).snapshots.map((one) => one.name),
      /** Returns the job when the check after its installation begins. */
      install(version, args = {}, atCheck = () => {}) {
        publish(version)
        return t.runUntil('Check after', 'guest_update', { vmids: [302], ...args }, atCheck)
      },
      async update(version, args, atCheck) {
        return t.ended(await this.install(version, args, atCheck))
      },
      async addCheck(name, vmid, more = {}) {
        const http = `http://${world.guest(vmid).net.ip}/${name}`
        const usual = { name, http, guest: `${vmid}`, everySeconds: 60, timeoutSeconds: 10 }
        scene.jarvis.checks.add([{ definition: { ...usual, ...more } }], 'test')
        await scene.during(scene.jarvis.checks.runNow(name))
      },
      /** Approves a schedule whose window is open, and returns its message. */
      async runSchedule(args = {}) {
        const hour = new Date(scene.clock.now()).getUTCHours()
        await t.call('guest_update_schedule', { day: 'daily', hour, waitDays: 0, ...args })
        const report = () => scene.jarvis.clusterJobs.schedules.runOf(undefined)?.report
        await until(report, hours(4))
        return report().text
      },
    })
  }
  return { test, open }
}
