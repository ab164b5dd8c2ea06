/** Versions that are published for a simulated guest, from their plan to the restart of its service. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { publishPackage } from '../../../../lab/world/packages.ts'
import { newRunName } from '../../../../lib/jobs/steps/detached.ts'
import { download, install, refreshWaiting } from '../../../../lib/jobs/updates/manager.ts'
import { readNeedsReboot, restartOldCode } from '../../../../lib/jobs/updates/old-code.ts'
import { describePackage, parsePlan } from '../../../../lib/jobs/updates/packages.ts'
import { openTestJarvis } from '../../../support/test-jarvis.ts'

const published = suite('published packages')

const newStep = () => ({ signal: new AbortController().signal, log() {}, save() {} })
const waiting = async ({ site, guest }) => (await refreshWaiting(site, guest, 'it')).packages
const update = async ({ site, guest }, wanted) => {
  const packages = await download(site, newStep(), guest, 'it', wanted, { isSubset: true })
  await install(site, newStep(), guest, { run: newRunName(), packages }, async () => {})
  return restartOldCode(site, newStep(), guest)
}

published.before(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true })
  t.site = t.jarvis.services.clusterJobs.siteOf(undefined)
  t.guest = t.jarvis.lab.world.guest('302')
})
published.after((t) => t.jarvis.close())

published('a security update is known by one of its origins', () => {
  const isSecurity = (origins: string) =>
    parsePlan(`Inst a-security [1] (2 ${origins} [all]) [b-security ]`)[0].isSecurity
  assert.ok(isSecurity('Debian:12.11/stable, Debian-Security:12/oldstable-security'))
  assert.ok(isSecurity('Ubuntu:24.04/noble-security, Ubuntu:24.04/noble-updates'))
  assert.ok(isSecurity('UbuntuESMApps:22.04/jammy-apps-security'))
  assert.not.ok(isSecurity('Ubuntu:24.04/noble-updates'))
})

published('a subset leaves the rest waiting, and an empty one downloads nothing', async (t) => {
  assert.equal(await download(t.site, newStep(), t.guest, 'it', [], { isSubset: true }), [])
  const { restarted } = await update(
    t,
    (await waiting(t)).filter((one) => one.isSecurity),
  )
  assert.equal(restarted, ['AdGuardHome.service'])
  assert.equal((await waiting(t)).map(describePackage), ['libssl3t64 1.0 -> 1.1'])
})

published(
  'a version waits again on the earlier disk, and a boot ends the need for one',
  async (t) => {
    const { guest, site, jarvis } = t
    const disk = structuredClone(guest.data)
    publishPackage(guest, {
      name: 'openssl',
      version: '1.2',
      failsAtRestart: true,
      needsReboot: true,
    })
    const before = await waiting(t)
    const { failure, needsReboot } = await update(t, before)
    assert.is(failure, 'AdGuardHome.service did not start again')
    assert.equal([needsReboot, await waiting(t)], ['dbus.service still runs old code', []])
    assert.is(await readNeedsReboot(site, guest), needsReboot)

    jarvis.lab.world.become(guest, 'stopped')
    guest.data = disk
    jarvis.lab.world.become(guest, 'running')
    assert.equal([await readNeedsReboot(site, guest), await waiting(t)], [undefined, before])
  },
)

published('a lock on the lists is named', async (t) => {
  t.guest.data.isAptLocked = true
  assert.match(await waiting(t).catch(String), /cannot be refreshed: E: Could not get lock/)
})

published.run()
