import * as assert from 'uvu/assert'
import { owner } from '../../../cli/drills/owner.ts'
import { type LabPbs, startPbs } from '../../../lab/pbs/server.ts'
import { systemClock } from '../../../lib/base/clock.ts'
import { servers } from '../../../routes/backup-servers/schemas.ts'
import { openTestJarvis } from '../../support/test-jarvis.ts'
import { suite } from '../../support/uvu.ts'
import { readOutcome } from '../../support/visitor.ts'

const test = suite('the page and the tools of backup servers')
let pbs: LabPbs
let jarvis: Awaited<ReturnType<typeof openTestJarvis>>

const poll = async () => {
  await jarvis.services.backupServers.find('pbs').refresh()
  jarvis.incidents.check()
  return jarvis.incidents.problems().filter(({ kind }) => kind.startsWith('pbs.'))
}
const asPerson = { as: 'alice', headers: { accept: 'application/json' } } as const
const run = (kind: string, id: string) =>
  jarvis.post('/backup-servers/pbs/run', { ...asPerson, json: { kind, id } })

test.before(async () => {
  pbs = await startPbs({ clock: systemClock, taskMs: 0 })
  jarvis = await openTestJarvis({ backupServers: [pbs.config] })
  await poll()
})
test.after(async () => {
  await jarvis.close()
  await pbs.stop()
})

test('shows datastores as page, text, JSON and metrics, and buttons only to operators', async () => {
  const {
    servers: [server],
  } = servers().parse(await (await jarvis.get('/backup-servers')).json())
  assert.equal(
    server?.datastores?.map(({ groups }) => groups?.length),
    [4, 0],
  )
  const page = async (as: 'view' | 'alice') =>
    (await jarvis.get('/backup-servers', as, 'text/html')).text()
  assert.match(await page('alice'), 'Run: verify job verify-main')
  assert.not.match(await page('view'), '/backup-servers/pbs/run')
  const text = await (await jarvis.get('/backup-servers', 'view', 'text/plain')).text()
  assert.match(text, /office\/vm\/500 .* 7 +verified/)
  const metrics = await (await jarvis.get('/metrics', 'view', 'text/plain')).text()
  assert.match(metrics, 'jarvis_pbs_snapshots{server="pbs",datastore="main"} 28')
})

test('marks a datastore by its threshold', async () => {
  const { thresholds } = jarvis.incidents
  const object = 'backup-server/pbs/main'
  thresholds.set({ object, name: 'storageWarn', value: 0.01, madeBy: 'alice' })
  const page = await (await jarvis.get('/backup-servers', 'view', 'text/html')).text()
  thresholds.reset(object, 'storageWarn')
  assert.match(page, 'filling up')
  assert.match(page, 'class="limit" x1="1%"')
})

test('a failed job is an incident; running it fails with its error until the cause is gone', async () => {
  pbs.scenarios.on('pbs-sync-fails')
  const [problem] = await poll()
  const incident = await (
    await jarvis.get(`/incidents/${problem!.incident}`, 'alice', 'text/html')
  ).text()
  assert.match(incident, 'proxmox-backup-manager sync-job run sync-offsite')
  const failed = await run('sync', 'sync-offsite')
  assert.is(failed.status, 502)
  assert.match(await failed.text(), 'sync failed with some errors')
  pbs.scenarios.off('pbs-sync-fails')
  assert.is((await run('sync', 'sync-offsite')).status, 200)
  assert.equal(await poll(), [])
})

test('no prune job runs while the newest backup of a guest has failed its restore test', async () => {
  const { records, backupServers } = jarvis.services
  const { reading } = await backupServers.find('pbs').refresh()
  const { type, id, snapshots } = reading.datastores
    .find(({ name }) => name === 'main')
    .contents.groups.find(({ type }) => type === 'ct')
  const backup = `pbs:backup/${type}/${id}/${new Date(snapshots.newest.at).toISOString().replace(/\.\d+/, '')}`
  assert.match(backup, /\/20\d\d-/)
  const after = async (outcome) => {
    records.tests.add(undefined, Number(id), { backup, at: 1, outcome, text: '' })
    const args = { server: 'pbs', kind: 'prune', id: 'prune-main' }
    return (await jarvis.tools.dryRun({ tool: 'backup_server_run', args, caller: owner })).whyNot
  }
  assert.match(await after('failed'), 'has failed its restore test')
  assert.match(await after('not-run'), 'has failed its restore test')
  assert.not.ok(await after('passed'))
})

test('a prune names what it deletes, and its approval holds for nothing else', async () => {
  const args = { server: 'pbs', kind: 'prune', id: 'prune-main' }
  const { settings } = pbs.world.jobs.find(({ id }) => id === args.id)!
  const preview = () => jarvis.tools.dryRun({ tool: 'backup_server_run', args, caller: owner })
  settings['keep-daily'] = 5
  assert.match((await preview()).plan.goes, /^8 backups in main: 2 of office\/vm\/500, 2 of /)
  settings['max-depth'] = 0
  assert.match((await preview()).plan.goes, /^No backup/)
  delete settings['max-depth']
  const { approval } = await jarvis.tools.call({ tool: 'backup_server_run', args, caller: owner })
  const { snapshots } = pbs.world.stores[0]!.groups[0]!
  const tasks = pbs.world.tasks.length
  snapshots.push({ time: snapshots.at(-1)!.time - 86_400, state: 'ok' })
  const { nonce } = await jarvis.tools.open(approval.id, { account: 'alice', session: 's' })
  const { hash, typed } = approval
  const by = { caller: owner, session: 's' }
  const confirmed = jarvis.tools.confirm(approval.id, by, { nonce, hash, typed })
  assert.match(await confirmed.catch(String), 'its plan has changed')
  assert.is(pbs.world.tasks.length, tasks)
  snapshots.pop()
  settings['keep-daily'] = 7
})

test('verifies only the failed backups again', async () => {
  pbs.scenarios.on('pbs-verify-fails')
  assert.is((await poll())[0]?.severity, 'crit')
  assert.match(await (await run('prune', 'prune-main')).text(), 'could delete its last good one')
  pbs.scenarios.off('pbs-verify-fails')
  const verify = () =>
    jarvis.post('/backup-servers/pbs/verify', { ...asPerson, json: { datastore: 'main' } })
  assert.is((await verify()).status, 200)
  assert.is(pbs.world.tasks.filter(({ type }) => type === 'verify_snapshot').length, 1)
  assert.equal(await poll(), [])
  assert.is((await verify()).status, 409)
})

test('a button that fails leads back to the page, with the reason', async () => {
  const form = { datastore: 'main' }
  const page = await jarvis.visit().post('/backups', '/backup-servers/pbs/verify', form)
  assert.match(readOutcome(page), 'No backup in main has failed')
  assert.match(page.html, 'Run: verify job verify-main')
})

test('a full datastore is marked, and garbage collection frees it', async () => {
  pbs.scenarios.on('pbs-datastore-full')
  const [{ incident }] = await poll()
  assert.match(
    await (await jarvis.get('/backup-servers', 'view', 'text/html')).text(),
    'nearly full',
  )
  assert.is((await run('gc', 'main')).status, 200)
  assert.equal(await poll(), [])
  assert.match(
    await (await jarvis.get(`/incidents/${incident}`, 'view', 'text/plain')).text(),
    /alice ran the garbage collection/,
  )
  pbs.scenarios.off('pbs-datastore-full')
})

test('what deletes backups waits for an approval, and a token that only reads starts nothing', async () => {
  const before = pbs.world.tasks.length
  pbs.world.jobs.at(-1)!.settings['remove-vanished'] = true
  for (const [kind, id] of [
    ['prune', 'prune-main'],
    ['sync', 'sync-offsite'],
  ] as const)
    assert.match(await (await run(kind, id)).text(), 'needs approval because it deletes backups')
  for (const entry of pbs.world.acl)
    if (entry.path === '/datastore') entry.roleid = 'DatastoreAudit'
  assert.match(await (await run('gc', 'main')).text(), '--roles maintain')
  assert.is((await run('gc', '../main')).status, 422)
  assert.is(pbs.world.tasks.length, before)
})

test.run()
