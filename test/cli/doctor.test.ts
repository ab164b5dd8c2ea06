import {
  chmodSync,
  chownSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:net'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Io } from '../../cli/io.ts'
import { startJarvis } from '../../jarvis.ts'
import type { Lab } from '../../lab/lab.ts'
import { systemClock } from '../../lib/base/clock.ts'
import { type Config, loadConfig } from '../../lib/base/config/config.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { lockFolder } from '../../lib/base/db/lock.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { silentLog } from '../../lib/base/log.ts'
import { createAuditLog } from '../../lib/safety/audit/audit-log.ts'
import { factsOf } from '../../lib/safety/certificates/inspect.ts'
import { createOwnCertificate } from '../../lib/safety/certificates/own-certificate.ts'
import { levels } from '../../lib/safety/levels.ts'
import { createLimits } from '../../lib/safety/limits.ts'
import { createSettings } from '../../lib/safety/settings.ts'
import type { DoctorFinding } from '../../lib/startup/setup/doctor/finding.ts'
import { checkSafety } from '../../lib/startup/setup/doctor/safety.ts'
import { envOf } from '../routes/setup/visitor.ts'
import { root, run, withFolder } from './driver.ts'
import { startPromptLab } from './servers.ts'

/** `single` is one node, a quarter of the work, for checks that do not concern the cluster. */
const doctor = suite<{ lab: Lab; single: Lab }>('doctor')

doctor.before(async (t) => {
  t.lab = await startPromptLab()
  t.single = await startPromptLab({ nodes: 1 })
})
doctor.after(async (t) => {
  await t.lab.stop()
  await t.single.stop()
})

const examine = async (env: Record<string, string>, given: Partial<Io> = {}) => {
  const { code, out } = await run(['doctor', '--json'], { env, ...given })
  const findings: DoctorFinding[] = JSON.parse(out)
  return {
    code,
    findings,
    of: (name: string) => findings.filter((f) => f.name === name),
    bad: () => findings.filter((f) => f.state === 'bad').map((f) => f.name),
  }
}

/** Writes a configuration for the lab with the lab's own tokens. */
const jarvis = (folder: string, lab: Lab, change: (yaml: string) => string = (y) => y) => {
  const { audit, operate } = lab.tokens
  const ca = lab.ca
    .trim()
    .split('\n')
    .map((line) => `    ${line}`)
    .join('\n')
  const nodes = lab.nodes
    .map((n) => `    - { name: ${n.name}, address: "${n.address}" }`)
    .join('\n')
  const yaml = `
timeZone: Europe/Berlin
server: { host: 127.0.0.1, port: 0 }
cluster:
  ca: |
${ca}
  nodes:
${nodes}
  tokens:
    - { id: "${audit.id}", secret: "${audit.secret}", roles: [audit] }
    - { id: "${operate.id}", secret: "${operate.secret}", roles: [operate] }
`
  const file = join(folder, 'jarvis.yaml')
  writeFileSync(file, change(yaml))
  return { JARVIS_CONFIG: file, JARVIS_DATA: join(folder, 'data') }
}

doctor('the certificate: off, on with the fingerprint to compare, expired, for another name', (t) =>
  withFolder(async (folder) => {
    const told = (finding: DoctorFinding | undefined) => `${finding?.state}: ${finding?.text}`
    const at = (server: string) =>
      jarvis(folder, t.single, (yaml) => yaml.replace('{ host: 127.0.0.1, port: 0 }', server))
    const look = async (server: string, given: Partial<Io> = {}) =>
      (await examine(at(server), given)).of('https')[0]
    assert.equal((await look('{ host: 0.0.0.0 }'))!.state, 'warn')
    assert.equal((await look('{ host: 0.0.0.0, url: "https://jarvis.home" }'))!.state, 'warn')
    const now = systemClock.now()
    const own = createOwnCertificate({
      folder: join(folder, 'data/tls'),
      now: () => now,
      machine: 'x',
    })
    const pair = await own.ensure(['jarvis.home', '127.0.0.1'])
    const { of } = await examine(at('{ https: true }'))
    assert.match(told(of('https')[0]), 'jarvis.home, 127.0.0.1 is valid until')
    assert.match(of('https')[0]!.text, factsOf(pair.cert).fingerprint)
    assert.match(of('authority')[0]!.text, factsOf(own.authority()!.cert).fingerprint)
    writeFileSync(join(folder, 'c.pem'), pair.cert)
    writeFileSync(join(folder, 'k.pem'), pair.key)
    const files = (hosts: string) => `{ hosts: [${hosts}], tls: { cert: c.pem, key: k.pem } }`
    assert.equal((await look(files('jarvis.home')))!.state, 'ok')
    assert.match(told(await look(files('jarvis.lan'))), 'bad: It is not valid for jarvis.lan.')
    const afterExpiry = (days: number) => ({
      clock: { ...systemClock, now: () => factsOf(pair.cert).validTo + days * 86_400_000 },
    })
    assert.is((await look(files('jarvis.home'), afterExpiry(-10)))!.state, 'warn')
    assert.match(told(await look(files('jarvis.home'), afterExpiry(10))), 'bad: It expired on')
  }),
)

doctor('a key that is needed and missing, and a damaged secret store, are named', (t) =>
  withFolder(async (folder) => {
    const env = jarvis(folder, t.single, (yaml) => `${yaml}\nllm: { claude: {} }\n`)
    const [missing] = (await examine(env)).of('secrets')
    assert.equal([missing!.state, missing!.mend], ['warn', 'jarvis secret set claude-key'])
    mkdirSync(env.JARVIS_DATA, { recursive: true })
    writeFileSync(join(env.JARVIS_DATA, 'secrets.json'), '{ "planted')
    const [damaged] = (await examine(env)).of('secrets')
    assert.is(damaged!.state, 'bad')
    assert.match(damaged!.text, /secrets\.json is damaged/)
    assert.not.match(JSON.stringify(damaged), 'planted')
  }),
)

doctor('a healthy installation: every check runs, and none fails', (t) =>
  withFolder(async (folder) => {
    const { code, findings, bad } = await examine(jarvis(folder, t.lab))
    assert.equal(bad(), [], JSON.stringify(findings))
    assert.is(code, 0)
    const names = findings.map((f) => f.name)
    for (const name of [
      'runtime',
      'configuration',
      'data folder',
      'disk',
      'server',
      'database',
      'port',
      'Home',
      'Home clock',
      'quorum',
      'storages',
      'time zone',
    ])
      assert.ok(names.includes(name), name)
    const text = (await run(['doctor'], { env: jarvis(folder, t.lab) })).out
    assert.match(text, /^ok {4}quorum +The cluster of 4 nodes is quorate\.$/m)
  }),
)

doctor('a missing configuration is a warning, a broken one an error that lists every mistake', () =>
  withFolder(async (folder) => {
    const lab = await examine({ JARVIS_LAB: '1', JARVIS_DATA: folder, JARVIS_PORT: '0' })
    assert.is(lab.code, 0)
    assert.is(lab.of('configuration')[0]!.mend, 'jarvis setup')
    const file = join(folder, 'broken.yaml')
    writeFileSync(file, 'server: { port: no }\ncluster: 5\n')
    const broken = await examine({ JARVIS_CONFIG: file, JARVIS_DATA: folder })
    assert.is(broken.code, 1)
    assert.match(broken.of('configuration')[0]!.text, 'server.port')
    assert.match(broken.of('configuration')[0]!.text, 'cluster')
  }),
)

doctor('a refused token and missing rights are reported with the command that helps', (t) =>
  withFolder(async (folder) => {
    const { operate, narrow, audit } = t.lab.tokens
    const env = jarvis(folder, t.lab, (yaml) =>
      yaml.replace(operate.id, narrow.id).replace(operate.secret, narrow.secret),
    )
    const poor = await examine(env)
    assert.is(poor.code, 0)
    const rights = poor.of(`token ${narrow.id}`)
    assert.ok(rights.some((f) => f.state === 'warn' && f.text.includes('Sys.PowerMgmt on /nodes')))
    assert.ok(rights.every((f) => f.mend?.includes('pveum acl modify / ')))
    const wrong = await examine(jarvis(folder, t.lab, (y) => y.replace(audit.secret, 'wrong')))
    assert.is(wrong.code, 1)
    assert.match(wrong.of('Home')[0]!.text, audit.id)
    assert.not.match(JSON.stringify(wrong.findings), operate.secret)
  }),
)

doctor('a token with hardly any rights: the nodes answer, and the missing rights are listed', (t) =>
  withFolder(async (folder) => {
    const { audit, narrow } = t.lab.tokens
    const env = jarvis(folder, t.lab, (yaml) =>
      yaml.replace(audit.id, narrow.id).replace(audit.secret, narrow.secret),
    )
    const { code, of, findings } = await examine(env)
    assert.is(code, 1)
    for (const { name } of t.lab.nodes) {
      assert.is(of(name)[0]?.state, 'ok', name)
      assert.is(of(`${name} clock`)[0]?.state, 'warn', name)
    }
    const lacks = of(`token ${narrow.id}`)
    assert.ok(lacks.some((f) => f.state === 'bad' && /Sys\.Audit on \//.test(f.text)))
    assert.ok(lacks.every((f) => f.mend?.includes(`--tokens '${narrow.id}'`)))
    assert.is(of('quorum')[0]?.state, 'warn')
    // A new set-up grants no right; only the missing SSH key refers to it.
    const others = findings.filter((f) => !/ssh/i.test(f.name))
    assert.not.match(JSON.stringify(others), /jarvis setup(?! --add)/)
  }),
)

/** Every file below the folder with its owner, size and time. */
const treeOf = (folder: string) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .sort()
    .map((name) => {
      const { uid, size, mtimeMs } = statSync(join(folder, name))
      return [name, uid, size, mtimeMs]
    })

doctor('it changes nothing, neither in a missing folder nor in one of another user', (t) =>
  withFolder(async (folder) => {
    const env = jarvis(folder, t.single)
    const { data } = { data: env.JARVIS_DATA }
    const before = treeOf(folder)
    const first = await examine(env)
    assert.match(first.of('data folder')[0]!.text, 'the first start creates it')
    assert.equal(treeOf(folder), before)

    mkdirSync(data, { mode: 0o700 })
    if (process.getuid?.() === 0) chownSync(data, 1000, 1000)
    const empty = treeOf(folder)
    await examine(env)
    assert.equal(treeOf(folder), empty)

    const lock = await lockFolder(data, 'serve')
    const held = treeOf(folder)
    assert.match((await examine(env)).of('server')[0]!.text, `in use by process ${process.pid} on`)
    assert.equal(treeOf(folder), held)
    lock.release()
    const released = treeOf(folder)
    assert.is((await examine(env)).of('server')[0]!.state, 'ok')
    assert.equal(treeOf(folder), released)

    const db = await openDb(join(data, 'jarvis.db'))
    db.close()
    for (const name of readdirSync(data))
      if (process.getuid?.() === 0) chownSync(join(data, name), 1000, 1000)
    await examine(env)
    const owner = statSync(data).uid
    for (const name of readdirSync(data)) assert.is(statSync(join(data, name)).uid, owner, name)
  }),
)

doctor('a lock that cannot be opened is reported with the owner of the folder', () =>
  withFolder(async (folder) => {
    const env = { JARVIS_LAB: '1', JARVIS_DATA: folder, JARVIS_PORT: '0' }
    const { username, uid } = userInfo()
    mkdirSync(join(folder, 'lab'), { mode: 0o700 })
    // A folder in place of the file: nobody can open it, not even root.
    mkdirSync(join(folder, 'lab', 'lock.db'))
    const { code, err } = await run(['serve'], { env })
    assert.is(code, 1)
    assert.match(
      err,
      new RegExp(
        `The data folder .*lab cannot be used by ${username} .*lab belongs to user ${uid}`,
      ),
    )
    assert.match(err, `chown -R ${username}`)
  }),
)

doctor('an unknown certificate is reported for each node', (t) =>
  withFolder(async (folder) => {
    const other = await startPromptLab({ certificate: 'other-ca', nodes: 1 })
    try {
      const { code, of } = await examine(
        jarvis(folder, t.lab, (y) => y.replace(t.lab.nodes[0]!.address, other.nodes[0]!.address)),
      )
      assert.is(code, 1)
      assert.is(of('Home')[0]!.state, 'bad')
      assert.is(of('pve')[0]!.state, 'ok')
    } finally {
      await other.stop()
    }
  }),
)

doctor('a wrong clock is reported with its difference', (t) =>
  withFolder(async (folder) => {
    const clock = { ...systemClock, now: () => Date.now() + 90_000 }
    const { code, of } = await examine(jarvis(folder, t.lab), { clock })
    assert.is(code, 1)
    assert.match(of('pve clock')[0]!.text, /1.min behind/)
    assert.match(of('pve clock')[0]!.mend!, 'timedatectl')
  }),
)

doctor('lost quorum is an error', async (t) => {
  t.lab.scenarios.on('no-quorum', undefined, { settled: true })
  try {
    await withFolder(async (folder) => {
      const { of, code } = await examine(jarvis(folder, t.lab))
      assert.is(of('quorum')[0]!.state, 'bad')
      assert.is(code, 1)
    })
  } finally {
    t.lab.scenarios.off('no-quorum')
  }
})

doctor('a damaged database and a changed audit row are errors; an old backup is a warning', (t) =>
  withFolder(async (folder) => {
    const env = jarvis(folder, t.single)
    await run(['user', 'add', 'alice'], { env, piped: 'slow lanterns over Kyoto 7' })
    await run(['backup', join(folder, 'copy.db')], { env })
    assert.is((await examine(env)).of('backup')[0]!.state, 'ok')
    const clock = { ...systemClock, now: () => Date.now() + 40 * 86_400_000 }
    assert.is((await examine(env, { clock })).of('backup')[0]!.state, 'warn')

    const file = join(folder, 'data/jarvis.db')
    const db = await openDb(file)
    db.exec('drop trigger audit_no_update')
    db.run("update audit set entry = replace(entry, 'alice', 'mallory') where id = 1")
    db.close()
    const changed = await examine(env)
    assert.is(changed.code, 1)
    assert.match(
      changed.of('audit log')[0]!.text,
      /^Row 1 from \d{4}-\d\d-\d\d \d\d:\d\d:\d\d does not match/,
    )

    for (const end of ['-wal', '-shm']) rmSync(file + end, { force: true })
    writeFileSync(file, 'this is no database, whatever its name says. '.repeat(200))
    const damaged = await examine(env)
    assert.is(damaged.code, 1)
    assert.match(damaged.of('database')[0]!.mend!, 'restore')
  }),
)

doctor('rows removed by retention are reported, and so is a row that somebody else removed', (t) =>
  withFolder(async (folder) => {
    const env = jarvis(folder, t.single)
    for (const name of ['alice', 'bob', 'charlie'])
      await run(['user', 'add', name], { env, piped: 'slow lanterns over Kyoto 7' })
    const db = await openDb(join(folder, 'data/jarvis.db'))
    const clock = { now: () => Date.now() + 1000 * 86_400_000 }
    await createAuditLog({ db, clock, keep: { auditDays: 730 } }).sweep()
    db.close()
    const kept = await examine(env)
    assert.match(
      kept.of('audit log')[0]!.text,
      /^1 rows, intact\. Rows before 4 were deleted by retention on 20/,
    )
    assert.is(kept.of('audit log')[0]!.state, 'ok')
    await run(['user', 'add', 'dora'], { env, piped: 'slow lanterns over Kyoto 7' })
    const again = await openDb(join(folder, 'data/jarvis.db'))
    again.exec('drop trigger audit_no_delete')
    again.run('delete from audit where id = 4')
    again.close()
    const { code, of } = await examine(env)
    assert.is(code, 1)
    assert.match(of('audit log')[0]!.text, /^Row 4 is missing/)
    assert.is((await run(['doctor', '--full'], { env })).code, 1)
  }),
)

doctor('a port that is in use and a folder that others may read are reported', (t) =>
  withFolder(async (folder) => {
    const other = createServer()
    await new Promise<void>((done) => other.listen(0, '127.0.0.1', done))
    const { port } = other.address() as { port: number }
    const env = jarvis(folder, t.single, (y) => y.replace('port: 0', `port: ${port}`))
    mkdirSync(env.JARVIS_DATA)
    chmodSync(env.JARVIS_DATA, 0o755)
    const { code, of } = await examine(env)
    other.close()
    assert.is(code, 1)
    assert.match(of('port')[0]!.text, `Port ${port} is used`)
    assert.match(of('data folder')[0]!.mend!, 'chmod 700')
  }),
)

doctor(
  'without a running server, the level and a tripped breaker are read from the database',
  (t) =>
    withFolder(async (folder) => {
      const env = jarvis(folder, t.single, (y) => `${y}safety: { runsIn: guest/103 }\n`)
      mkdirSync(env.JARVIS_DATA, { mode: 0o700 })
      const db = await openDb(join(env.JARVIS_DATA, 'jarvis.db'))
      migrate(db, readMigrations(join(root, 'migrations')))
      createSettings({ db, clock: systemClock }).set({ level: 5 }, 'alice')
      const first = await examine(env)
      assert.is(first.of('level')[0]!.text, 'Automation is at level 5 (Manage at night too).')
      assert.is(first.of('breaker')[0]!.state, 'ok')
      assert.is(
        first.of('self')[0]!.text,
        'Jarvis runs in guest/103, according to the configuration.',
      )
      const limits = createLimits({ db, clock: systemClock })
      for (const _ of [1, 2]) limits.triedForbidden('a script', 'service_restart')
      db.close()
      const { of } = await examine(env)
      assert.is(of('level')[0]!.text, 'Automation is at level 1 (Watch); 5 is set.')
      assert.is(of('breaker')[0]!.state, 'warn')
      assert.match(of('breaker')[0]!.text, 'a script tried 2 forbidden actions')
      assert.is(of('breaker')[0]!.mend, 'In the browser: Settings, Automation, Reset')
    }),
)

doctor('a server that waits for its set-up has no problem', () =>
  withFolder(async (folder) => {
    const env = envOf(folder)
    const config = loadConfig({ root, env })
    const server = await startJarvis({ config, log: silentLog, version: '0' })
    try {
      const { bad, of } = await examine(env)
      assert.equal(bad(), [])
      assert.match(of('port')[0]!.text, 'The server is running')
    } finally {
      await server.stop()
    }
  }),
)

doctor("protection and Jarvis' own location are reported only by a running server", async () => {
  const config = { mode: 'real', safety: {} } as Config
  const seen = { level: 3, name: 'assist', set: 3, breaker: null, protectionKnown: true }
  const look = async (more: object) =>
    checkSafety(
      config,
      { safety: { ...seen, self: { told: null, found: null }, ...more } },
      { safety: async () => undefined, levels },
    )
  const of = async (name: string, more: object) => (await look(more)).find((f) => f.name === name)!
  assert.is((await of('protection', {})).state, 'ok')
  assert.is((await of('protection', { protectionKnown: false })).state, 'bad')
  assert.is((await of('self', {})).state, 'warn')
  assert.match((await of('self', {})).mend!, 'JARVIS_RUNS_IN')
  assert.is((await of('self', { self: { told: null, found: 'guest/103' } })).state, 'ok')
  const both = await of('self', { self: { told: 'guest/103', found: 'guest/105' } })
  assert.is(both.state, 'warn')
  assert.match(both.text, 'Both are protected.')
})

doctor.run()
