/** Backups from one machine to another, by command and by upload, and what Jarvis does for itself. */

import * as fs from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Services, startJarvis } from '../../jarvis.ts'
import type { Lab } from '../../lab/lab.ts'
import { days, hours, systemClock } from '../../lib/base/clock.ts'
import { loadConfig } from '../../lib/base/config/config.ts'
import { demoChoiceFile } from '../../lib/base/config/locate.ts'
import { inCopy } from '../../lib/base/db/attachments.ts'
import { DEMO_ID } from '../../lib/base/db/backup-files.ts'
import { backUpIfDue, NIGHTLY_BACKUP } from '../../lib/base/db/backup-nightly.ts'
import { migrate, readMigrations, schemaVersion } from '../../lib/base/db/migrate.ts'
import { createLog } from '../../lib/base/log.ts'
import { createChannelStore } from '../../lib/incidents/alerts/channel-store.ts'
import { HEARTBEAT, sendHeartbeat } from '../../lib/incidents/alerts/heartbeat.ts'
import type { AlertMessage } from '../../lib/incidents/alerts/types.ts'
import type { OwnFailure } from '../../lib/incidents/problems/types.ts'
import { createRedaction } from '../../lib/startup/setup/doctor/report.ts'
import { scheduleSelfCare } from '../../lib/startup/wiring/self-care.ts'
import { CHEAP } from '../support/auth-site.ts'
import { alice } from '../support/cast.ts'
import { root, run, withFolder } from './driver.ts'
import { startPromptLab } from './servers.ts'

type Context = { lab: Lab; url: string; calls: string[]; answer: [number, string]; close(): void }
const backups = suite<Context>('backups')
const migrations = readMigrations(join(root, 'migrations'))
const HOOK = '/hook/planted-hook-4711'
let shared: Context

backups.before(async (t) => {
  const server = createServer((request, response) => {
    t.calls.push(`${request.method} ${request.url}`)
    response.writeHead(t.answer[0]).end(t.answer[1])
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  t.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  t.close = () => void server.close().closeAllConnections()
  t.lab = await startPromptLab()
  shared = t
})
backups.before.each((t) => void Object.assign(t, { calls: [], answer: [200, 'OK'] }))
backups.after((t) => Promise.all([t.lab.stop(), t.close()]).then(() => {}))

const put = (file: string, text: string | Buffer) => {
  fs.mkdirSync(dirname(file), { recursive: true })
  fs.writeFileSync(file, text)
}
const read = (file: string) => fs.readFileSync(file, 'latin1')

const machine = (folder: string, name: string) => {
  const [file, data] = [join(folder, name, 'etc/jarvis.yaml'), join(folder, name, 'data')]
  const env = { JARVIS_CONFIG: file, JARVIS_DATA: data, JARVIS_PORT: '0', TMPDIR: folder }
  const jarvis = (...argv: string[]) => run(argv, { env, cwd: folder })
  return { file, data, env, jarvis, db: join(data, 'jarvis.db') }
}

const OWN_FILES = [
  'environments/blog.yaml',
  'environments/files/motd.txt',
  'environments/unreviewed/blog.yaml',
  'runbooks/media.yaml',
  'notes/Grüße.txt',
  'tls/settings.json',
]

/** With a webhook, a token beside the configuration, and a token in the data folder. */
const used = async (folder: string) => {
  const { lab, url } = shared
  const it = machine(folder, 'old')
  const { audit, operate } = lab.tokens
  put(join(dirname(it.file), 'ca.pem'), lab.ca)
  put(join(dirname(it.file), 'secrets/audit'), audit.secret)
  put(join(it.data, 'operate-token'), operate.secret)
  put(
    it.file,
    `server: { host: 127.0.0.1, hosts: [planted-host] }
cluster:
  ca: ca.pem
  nodes: ${JSON.stringify(lab.nodes.map(({ name, address }) => ({ name, address })))}
  tokens:
    - { id: "${audit.id}", secretFile: secrets/audit, roles: [audit] }
    - { id: "${operate.id}", secretFile: ${it.data}/operate-token, roles: [operate] }
`,
  )
  for (const path of OWN_FILES) put(join(it.data, path), `{"on":false,"is":"${path}"}`)
  await run(['secret', 'set', 'alert-1'], { env: it.env, piped: url + HOOK })
  await inCopy(it.db, (db) =>
    createChannelStore({ db, clock: systemClock }).add(
      { kind: 'webhook', name: 'Planted Family', settings: {}, topics: ['critical'] },
      'alice',
    ),
  )
  return it
}

backups('a plain backup has the files of the owner, no secret, and names the silent channel', (t) =>
  withFolder(async (folder) => {
    const [old, fresh] = [await used(folder), machine(folder, 'new')]
    assert.match((await old.jarvis('backup', 'plain.db')).out, 'Not included: jarvis.yaml')
    for (const secret of [HOOK, t.lab.tokens.audit.secret, t.lab.tokens.operate.secret])
      assert.not.ok(read(join(folder, 'plain.db')).includes(secret))
    const { out } = await fresh.jarvis('restore', 'plain.db')
    for (const path of OWN_FILES)
      assert.is(read(join(fresh.data, path)), read(join(old.data, path)))
    assert.match(out, 'Not in this backup: jarvis.yaml')
    assert.match(out, 'Planted Family cannot send alerts. Its address is missing.')
    const env = { ...fresh.env, JARVIS_CONFIG: old.file }
    assert.match((await run(['doctor'], { env })).out, /BAD +secrets +The channel Planted Family/)
  }),
)

backups('with secrets, an empty machine gets its configuration; another one is kept', (t) =>
  withFolder(async (folder) => {
    const [old, fresh] = [await used(folder), machine(folder, 'new')]
    await old.jarvis('backup', 'whole.db', '--with-secrets')
    fs.rmSync(join(folder, 'old'), { recursive: true })
    assert.not.match((await fresh.jarvis('restore', 'whole.db')).out, /Not in|cannot|not restored/)
    const { cluster } = loadConfig({ root, env: fresh.env })
    assert.is(cluster!.ca, t.lab.ca)
    assert.is(cluster!.tokens[1]!.secret, t.lab.tokens.operate.secret)
    put(fresh.file, '# mine')
    assert.match((await fresh.jarvis('restore', 'whole.db')).out, '--overwrite-config')
    assert.is(read(fresh.file), '# mine')
    await fresh.jarvis('restore', 'whole.db', '--overwrite-config')
    assert.is(read(`${fresh.file}.replaced`), '# mine')
    assert.match(read(fresh.file), 'cluster:')
  }),
)

backups('a backup is not restored into a demo that was chosen in the set-up', () =>
  withFolder(async (folder) => {
    const [old, fresh] = [await used(folder), machine(folder, 'new')]
    await old.jarvis('backup', 'whole.db', '--with-secrets')
    put(demoChoiceFile(fresh.data), alice.name)
    await fresh.jarvis('restore', 'whole.db')
    assert.equal([fs.existsSync(fresh.db), fs.existsSync(fresh.file)], [true, true])
  }),
)

const markAsDemo = (backup: Buffer): Buffer => {
  const bytes = Buffer.from(backup)
  bytes.writeUInt32BE(DEMO_ID, 68)
  return bytes
}

backups('a backup of the demo never becomes the real database', () =>
  withFolder(async (folder) => {
    await (await used(folder)).jarvis('backup', 'real.db')
    put(join(folder, 'demo.db'), markAsDemo(fs.readFileSync(join(folder, 'real.db'))))
    const restoreOn = async (name: string, env: object) => {
      const it = machine(folder, name)
      Object.assign(it.env, env)
      const { code } = await it.jarvis('restore', 'demo.db')
      assert.not.ok(fs.existsSync(it.db), name)
      return [code, fs.existsSync(join(it.data, 'lab/jarvis.db'))]
    }
    assert.equal(await restoreOn('container', { JARVIS_CONTAINER: '1' }), [0, true])
    assert.equal(await restoreOn('set-up', { JARVIS_SETUP: '1' }), [2, false])
    assert.equal(await restoreOn('configured', {}), [2, false])
    // A failed update of a service that shows the demo goes back in this way.
    put(demoChoiceFile(machine(folder, 'chosen').data), alice.name)
    assert.equal(await restoreOn('chosen', { JARVIS_SETUP: '1' }), [0, true])
  }),
)

backups('the copy that the demo makes before a migration never becomes the real database', () =>
  withFolder(async (folder) => {
    const demo = machine(folder, 'demo')
    Object.assign(demo.env, { JARVIS_LAB: '1', JARVIS_CONFIG: undefined })
    const file = join(demo.data, 'lab/jarvis.db')
    fs.mkdirSync(dirname(file), { recursive: true })
    await inCopy(file, async (db) => void migrate(db, migrations.slice(0, 55)))
    assert.is((await demo.jarvis('token', 'list')).code, 0)
    const real = machine(folder, 'real')
    assert.match((await real.jarvis('restore', `${file}.before-56`)).err, 'a backup of the demo')
    assert.not.ok(fs.existsSync(real.db))
  }),
)

backups('the backup of an update holds no backups, and going back leaves jarvis.yaml alone', () =>
  withFolder(async (folder) => {
    const { jarvis, data, file, env } = await used(folder)
    await backUpIfDue(loadConfig({ root, env }), Date.now())
    await jarvis('backup', join(data, 'by-hand'), '--with-secrets')
    const before = [join(data, 'before-update.db'), '--json']
    const made = JSON.parse((await jarvis('backup', ...before, '--with-secrets')).out)
    assert.equal(made.files.sort(), [...OWN_FILES, 'secrets.json'].sort())
    const yaml = read(file)
    const { config, warnings } = JSON.parse((await jarvis('restore', ...before)).out)
    assert.equal([config, warnings, read(file)], [{ written: [], differing: [] }, [], yaml])
  }),
)

backups('backup never migrates, and the next migration names its copy', () =>
  withFolder(async (folder) => {
    const { jarvis, db } = await used(folder)
    for (const schema of [14, 35]) {
      for (const end of ['', '-wal', '-shm']) fs.rmSync(db + end, { force: true })
      await inCopy(db, (old) => migrate(old, migrations.slice(0, schema)))
      const made = await jarvis('backup', `${schema}.db`)
      assert.is(made.code, 0, made.err)
      assert.is(await inCopy(db, schemaVersion), schema)
      assert.is(await inCopy(join(folder, `${schema}.db`), schemaVersion), schema)
      assert.match((await jarvis('token', 'list')).err, `${db}.before-${schema + 1}`)
    }
  }),
)

backups('a backup of a release restores its secrets, and no backup writes elsewhere', () =>
  withFolder(async (folder) => {
    await inCopy(join(folder, 'release.db'), (db) => {
      migrate(db, migrations.slice(0, 35))
      db.exec('create table attached_files (path text primary key, content blob not null) strict')
      for (const path of ['secrets.json', '../outside', 'lock.db'])
        db.run('insert into attached_files values (?, ?)', [path, Buffer.from('{}')])
    })
    const { jarvis, data } = machine(folder, 'new')
    const { files } = JSON.parse((await jarvis('restore', 'release.db', '--json')).out)
    assert.equal(files, ['secrets.json'])
    assert.equal([read(join(data, files[0])), fs.readdirSync(dirname(data))], ['{}', ['data']])
  }),
)

backups('bad backups change nothing, and an emptied database is refused until a restore', () =>
  withFolder(async (folder) => {
    const { jarvis, db, data } = await used(folder)
    await jarvis('backup', 'good.db')
    const good = fs.readFileSync(join(folder, 'good.db'))
    put(join(folder, 'cut.db'), good.subarray(0, good.length - 100))
    put(join(folder, 'newer.db'), good)
    await inCopy(join(folder, 'newer.db'), (copy) => copy.exec('pragma user_version = 999'))
    assert.match((await jarvis('restore', 'cut.db')).err, /cut\.db is cut off.*Nothing was/s)
    assert.match((await jarvis('restore', 'newer.db')).err, /newer Jarvis.*Update Jarvis/s)
    assert.not.match(fs.readdirSync(data).join(), /incoming|replaced/)
    put(db, '')
    assert.match((await jarvis('doctor')).out, /BAD +database .* is empty/)
    assert.match((await jarvis('serve')).err, /is empty.*jarvis restore/s)
    assert.is((await jarvis('restore', 'good.db')).code, 0)
    assert.is((await jarvis('token', 'list')).code, 0)
  }),
)

backups('nightly backups are made once a day and rotated; other files stay', () =>
  withFolder(async (folder) => {
    const loaded = loadConfig({ root, env: (await used(folder)).env })
    const config = { ...loaded, timeZone: 'UTC', backups: { ...loaded.backups, count: 2 } }
    put(join(config.backups.folder, 'mine.db'), '')
    const night = Date.UTC(2027, 0, 1, 3, 42)
    for (const day of [0, 1, 2]) assert.ok(await backUpIfDue(config, night + days(day)))
    assert.not.ok(await backUpIfDue(config, night + days(2) + hours(23)))
    assert.equal(fs.readdirSync(config.backups.folder), [
      'jarvis-nightly-2027-01-02.db',
      'jarvis-nightly-2027-01-03.db',
      'mine.db',
    ])
  }),
)

backups('the gap is told once, the heartbeat needs polls, and a failed backup is seen', (t) =>
  withFolder(async (folder) => {
    const it = await used(folder)
    fs.appendFileSync(it.file, 'backups: { folder: not/mounted }\n')
    const tasks = new Map<string, () => Promise<void>>()
    const told: AlertMessage[] = []
    const watchers: (() => OwnFailure[])[] = []
    const resources = { at: Date.now(), limit: hours(1), failure: {} as object | undefined }
    await inCopy(it.db, async (db) => {
      const ran = (name: string, result: string) =>
        db.run('insert into schedule values (?, ?, ?, 0)', [name, Date.now() - hours(2.5), result])
      let lastResult = 'ok'
      ran(HEARTBEAT, 'ok')
      scheduleSelfCare({
        ...{ config: loadConfig({ root, env: it.env }), clock: systemClock, db },
        log: createLog(systemClock, { write: () => {} }),
        schedule: {
          every: (name: string, _: unknown, work: () => Promise<void>) => tasks.set(name, work),
          list: () => [{ name: NIGHTLY_BACKUP, lastResult }],
        },
        secrets: { has: () => true, read: () => `${t.url}/ping/abc` },
        cluster: { snapshot: () => ({ parts: { resources } }) },
        alerts: { tell: (message: AlertMessage) => told.push(message), isCutOff: () => false },
        failure: () => undefined,
        incidents: { watchOwn: (watcher: () => OwnFailure[]) => watchers.push(watcher) },
      } as unknown as Services)
      await tasks.get(HEARTBEAT)!()
      assert.equal(t.calls, [])
      resources.failure = undefined
      await tasks.get(HEARTBEAT)!()
      assert.equal(t.calls, ['POST /ping/abc'])
      assert.match(told.map((m) => m.subject).join(), /^Jarvis was down for 2\sh[^,]*$/)
      await tasks.get(NIGHTLY_BACKUP)!().catch((error) => (lastResult = error.message))
      assert.equal(
        watchers.flatMap((watcher) => watcher()).map(({ part }) => part),
        ['backup'],
      )
      ran(NIGHTLY_BACKUP, lastResult)
    })
    assert.match((await it.jarvis('doctor')).out, /BAD +nightly backup .*not\/mounted/)
  }),
)

backups('only a counted heartbeat is a success, and no failure repeats the address', async (t) => {
  const kuma = '/api/push/Planted0Token?status=up&msg=OK&ping='
  t.answer = [200, '{"ok":true}']
  await sendHeartbeat(t.url + kuma)
  assert.equal(t.calls, [`GET ${kuma}`])
  for (const [path, ...answer] of [
    [kuma, 404, '{"ok":false,"msg":"Monitor not found or not active."}'],
    [kuma, 200, '<html>Log in</html>'],
    ['/ping/Planted0Token', 200, 'OK (not found)'],
    ['/ping/Planted0Token', 404, 'Cannot POST /ping/Planted0Token'],
  ] as [string, number, string][]) {
    t.answer = answer
    const failure = await sendHeartbeat(t.url + path).catch((error) => error.message)
    assert.match(failure, `answered ${answer[0]}`)
    assert.not.match(failure, 'Planted')
  }
})

backups('the report has no secret, address or name, even of an invalid configuration', (t) =>
  withFolder(async (folder) => {
    const { jarvis, data, file } = await used(folder)
    const report = async () =>
      read(/\S+report\.txt/.exec((await jarvis('doctor', '--report')).err)![0])
    fs.rmSync(join(data, 'secrets.json'))
    const text = await report()
    assert.match(text, /Jarvis 9\.8\.7.*The channel <name-\d+> cannot.*Proxmox VE \d/s)
    const { id, secret } = t.lab.tokens.audit
    for (const hidden of [
      id,
      secret,
      folder,
      '127.0.0.1',
      'Planted',
      ...t.lab.nodes.map((n) => n.name),
    ])
      assert.not.match(text, new RegExp(`(?<!\\w)${hidden}\\b`, 'i'))
    fs.appendFileSync(file, 'planted secret: 1\n')
    assert.match(await report(), /configuration +It has errors in line 8\.\n/)
    const redact = createRedaction({ secrets: ['hunter22'], names: ['nas'] })
    assert.is(
      redact(
        'hunter22 NAS fd00::1 10.0.0.2 a.example.org bo@example.org https://x/y Sys.Audit',
      ).replace(/-\d/g, ''),
      '*** <name> <address> <address> <host> <user> <url> Sys.Audit',
    )
  }),
)

backups('an admin uploads a backup during the set-up; then an alert arrives', (t) =>
  withFolder(async (folder) => {
    const [old, fresh] = [await used(folder), machine(folder, 'new')]
    await run(['user', 'add', alice.name], { env: old.env, piped: alice.password })
    await old.jarvis('backup', 'whole.db', '--with-secrets')
    fs.rmSync(join(folder, 'old'), { recursive: true })
    const env = { ...fresh.env, JARVIS_SETUP: '1', JARVIS_HOST: '127.0.0.1' }
    const reload = () => loadConfig({ root, env })
    let onRestart = (_line: string) => {}
    const restarted = new Promise<string>((done) => (onRestart = done))
    const write = (line: string) =>
      void (/serve: (restarted|the restore)/.test(line) && onRestart(line))
    const log = createLog(systemClock, { write })
    const jarvis = await startJarvis({
      config: reload(),
      reload,
      log,
      version: '0',
      passwordCost: CHEAP,
    })
    let cookie = ''
    const ask = async (path: string, body?: FormData | URLSearchParams) => {
      const headers = { accept: 'text/html', origin: jarvis.url, cookie, connection: 'close' }
      const method = body ? 'POST' : 'GET'
      const answer = await fetch(jarvis.url + path, { method, headers, body, redirect: 'manual' })
      cookie =
        answer.headers
          .getSetCookie()
          .find((c) => c.startsWith('jv_session='))
          ?.split(';')[0] ?? cookie
      return `${answer.status} ${answer.headers.get('location')} ${await answer.text()}`
    }
    const { name, password } = alice
    const whole = fs.readFileSync(join(folder, 'whole.db'))
    const upload = (content: Buffer, typed = password) => {
      const form = new FormData()
      form.set('backup', new Blob([content]), 'whole.db')
      form.set('password', typed)
      return ask('/setup/restore', form)
    }
    try {
      assert.match(await upload(whole.subarray(0, 200)), /^303 \/login/)
      await ask(
        '/welcome',
        new URLSearchParams({ code: jarvis.welcomeCode!, name, password, again: password }),
      )
      assert.match(await upload(whole, 'wrong'), /^40\d/)
      assert.match(await upload(whole.subarray(0, 9000)), /^422.*whole\.db is cut off/s)
      assert.match(await upload(markAsDemo(whole)), /^422.*whole\.db is a backup of the demo/s)
      assert.match(await upload(whole), /^200.*restarting with the backup/s)
      assert.match(await restarted, /restarted.*real/)
      await ask('/login', new URLSearchParams({ name, password }))
      await ask('/settings/alerts/1/test', new URLSearchParams())
      assert.equal(t.calls, [`POST ${HOOK}`])
      fs.rmSync(join(fresh.data, 'secrets.json'))
      assert.match(
        await ask('/settings/alerts'),
        /delivery fails for Planted Family.*address is missing/s,
      )
    } finally {
      await jarvis.stop()
    }
  }),
)

backups.run()
