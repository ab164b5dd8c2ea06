/** `jarvis setup` with several sites: two simulated clusters whose nodes have the same names. */
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parse } from 'yaml'
import type { Lab } from '../../lab/lab.ts'
import { LAB_PASSWORD } from '../../lab/proxmox/access.ts'
import { systemClock } from '../../lib/base/clock.ts'
import { loadConfig } from '../../lib/base/config/config.ts'
import { configFilesOf, planConfig } from '../../lib/base/db/backup-config.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { createHostKeys } from '../../lib/cluster/ssh/host-keys.ts'
import { createCopyStore } from '../../lib/jobs/backups/copies/store.ts'
import { createJobStore } from '../../lib/jobs/store.ts'
import { findAnsweringNode } from '../../lib/startup/setup/configured-nodes.ts'
import { createWizard } from '../../lib/startup/setup/wizard/wizard.ts'
import { root, run, withFolder } from './driver.ts'
import { startPromptLab } from './servers.ts'

const sites = suite('set-up of several sites')
let home: Lab
let berlin: Lab
sites.before(async () => {
  home = await startPromptLab({ nodes: 2 })
  berlin = await startPromptLab({ nodes: 2, ssh: true })
})
sites.after(() => Promise.all([home.stop(), berlin.stop()]).then(() => undefined))

const at = ({ nodes, fingerprints }: Lab, n = 0) =>
  `--address ${nodes[n]!.address} --fingerprint ${fingerprints[nodes[n]!.name]} --yes`

const installation = (folder: string, variables = {}) => {
  const file = join(folder, 'jarvis.yaml')
  const env = {
    JARVIS_CONFIG: file,
    JARVIS_DATA: join(folder, 'data'),
    TMPDIR: folder,
    JARVIS_PORT: '0',
    ...variables,
  }
  const jarvis = (line: string) => run(line.split(' '), { piped: LAB_PASSWORD, env })
  const config = () => loadConfig({ root, env })
  const text = () => readFileSync(file, 'utf8')
  return {
    file,
    jarvis,
    config,
    text,
    edit: (change: (text: string) => string) => writeFileSync(file, change(text())),
    ids: () => config().clusters.map(({ id }) => id),
    async setup(line: string) {
      const told = await jarvis(`setup ${line}`)
      assert.is(told.code, 0, told.err)
      return told
    },
    async refused(line: string, why: string) {
      const before = text()
      const told = await jarvis(`setup ${line}`)
      assert.is.not(told.code, 0)
      assert.match(told.err, why)
      assert.is(text(), before)
    },
    /** Throws if a site refuses its token. */
    useTokens: () => Promise.all(config().clusters.map((s) => findAnsweringNode(s, systemClock))),
    async hostKeys() {
      const db = await openDb(join(env.JARVIS_DATA, 'jarvis.db'))
      const all = createHostKeys({ db, clock: systemClock }).list()
      db.close()
      return all.map(({ host }) => host)
    },
  }
}

sites('a site is added, checked, backed up and removed; the rest of the file stays', () =>
  withFolder(async (folder) => {
    const it = installation(folder)
    await it.setup(at(home))
    const key = join(folder, 'id')
    writeFileSync(key, berlin.ssh!.key, { mode: 0o600 })
    it.edit((text) => `${text}# my key\nssh:\n  keyFile: id\n`)
    const before = it.text()

    const { name, port, fingerprint } = berlin.ssh!.hosts[0]!
    const ssh = `--ssh-port ${port} --ssh-fingerprint ${name}=${fingerprint}`
    await it.refused(`--site berlin ${at(berlin)} --ssh-key other`, 'for all sites')
    const added = await it.setup(`--site berlin --site-name Spree ${at(berlin)} ${ssh}`)
    assert.match(added.err, 'login as root works')
    assert.ok(it.text().startsWith(before), it.text())
    assert.equal(await it.hostKeys(), [`berlin:${name}`])
    const portOf = (host: string) => it.config().ssh.hosts.find((h) => h.name === host)?.port
    assert.equal([portOf(name), portOf(`berlin:${name}`)], [22, port])
    await it.setup('--site berlin --add manage --yes')
    const secrets = join(folder, 'secrets')
    assert.equal(readdirSync(secrets), ['berlin-audit', 'berlin-manage', 'berlin-operate'])
    assert.is(statSync(join(secrets, 'berlin-audit')).mode & 0o777, 0o600)
    await it.useTokens()

    const elsewhere = join(folder, 'restored')
    const { writes } = planConfig(
      configFilesOf(it.config()).files,
      join(elsewhere, 'jarvis.yaml'),
      false,
    )
    mkdirSync(join(elsewhere, 'secrets'), { recursive: true })
    for (const { path, content } of writes) writeFileSync(path, content)
    assert.equal(installation(elsewhere).config().clusters, it.config().clusters)

    await it.refused('--remove-site berlin', 'add --yes')
    await it.refused('--remove-site berlim --yes', 'did you mean berlin?')
    const whole = it.text()
    it.edit((text) => `${text}safety: { runsIn: "guest/berlin:303" }\n`)
    await it.refused('--remove-site berlin --yes', 'still refer to berlin: safety.runsIn (line')
    it.edit(() => whole)
    const db = await openDb(join(it.config().data, 'jarvis.db'))
    const [jobs, copies] = [createJobStore(db), createCopyStore(db)]
    const fields = {
      kind: 'restore-over',
      title: 'Restore over berlin:302',
      input: {},
      by: {},
      steps: [],
    }
    for (const target of ['guest/berlin:302', 'updates/berlin']) {
      const job = jobs.insert({ ...fields, target }, 0)
      await it.refused(
        '--remove-site berlin --yes',
        'Restore over berlin:302 is still running there',
      )
      jobs.end(job.id, { state: 'done', text: '' }, 0)
    }
    const copy = {
      site: 'berlin',
      vmid: 980003,
      node: 'pve',
      kind: 'lxc',
      job: 1,
      slot: '',
      marker: 'm',
      asRoot: false,
    }
    copies.add(copy)
    await it.refused('--remove-site berlin --yes', 'guest 980003 on pve, a copy that job 1 made')
    copies.setRemoved(copy, 1)
    jobs.insert({ ...fields, target: 'guest/302' }, 0)
    db.close()
    const removed = await it.setup('--remove-site berlin --yes')
    assert.match(
      removed.out,
      'users remain: jarvis-audit@pve, jarvis-operate@pve, jarvis-manage@pve',
    )
    assert.is(it.text(), before)
    assert.equal([readdirSync(secrets), await it.hostKeys()], [[], []])
    await it.refused('--remove-site default --yes', 'the last site')
  }),
)

sites('the id of a removed site goes only to the same cluster again', () =>
  withFolder(async (folder) => {
    const it = installation(folder)
    const third = await startPromptLab({ nodes: 1 })
    const db = await openDb(':memory:')
    const env = { JARVIS_DATA: join(folder, 'data') }
    const wizard = createWizard({ file: it.file, root, env, port: 0, clock: systemClock, db })
    try {
      await it.setup(at(home))
      await it.setup(`--site berlin ${at(berlin)}`)
      await it.setup('--remove-site berlin --yes')
      const why = 'The id berlin belonged to another cluster'
      await it.refused(`--site berlin ${at(third)}`, why)
      const { name, address } = third.nodes[0]!
      await wizard.readCertificate(address, { id: 'berlin', isNew: true })
      wizard.confirmCertificate(third.fingerprints[name]!)
      const places = { pool: 'jarvis', storages: [] }
      const login = { user: 'root@pam', password: LAB_PASSWORD }
      assert.match(await wizard.logIn(login, { roles: ['audit'], places }).catch(String), why)
      await it.setup(`--site berlin ${at(berlin)}`)
    } finally {
      wizard.close()
      db.close()
      await third.stop()
    }
  }),
)

sites('the doctor heads each site, and its report names none', () =>
  withFolder(async (folder) => {
    const it = installation(folder)
    await it.setup(at(home))
    await it.setup(`--site berlin ${at(berlin)}`)
    const { out, err } = await it.jarvis('doctor --report')
    assert.match(
      out,
      /\nSite default\n.*quorate.*\nSite berlin\n.*quorate.*setup --site berlin --add/s,
    )
    const report = readFileSync(/bug report: (\S+)/.exec(err)![1]!, 'utf8')
    assert.match(report, /\nSite <name-\d+>\n/)
    assert.not.match(report, new RegExp(`berlin|\\b${berlin.nodes[0]!.name}\\b`))
  }),
)

sites('a connected cluster is refused by name, and its tokens keep working', () =>
  withFolder(async (folder) => {
    const it = installation(folder)
    await it.setup(`--site berlin ${at(berlin)}`)
    assert.equal(it.ids(), ['berlin'])
    const known = 'already connected as the site berlin'
    await it.refused(`--site again ${at(berlin)}`, known)
    await it.refused(`--site again ${at(berlin, 1)}`, known)
    await it.refused(`--overwrite ${at(berlin, 1)}`, known)
    await it.refused(`--site berlin ${at(home)}`, 'another cluster than the site berlin')
    await it.refused(`--site Berlin ${at(home)}`, 'small letters')

    // Only one node, pinned: nothing on the other one's certificate gives it away before the login.
    const [site] = parse(it.text()).clusters
    const nodes = [{ ...site.nodes[0], fingerprint: berlin.fingerprints[site.nodes[0].name] }]
    it.edit(() => JSON.stringify({ clusters: [{ ...site, ca: undefined, nodes }] }))
    await it.refused(`--site again ${at(berlin, 1)}`, known)
    await it.useTokens()
    assert.not.ok(existsSync(join(folder, 'secrets/again-audit')))
  }),
)

sites('renewing one site keeps the others, also those whose secret is in a variable', () =>
  withFolder(async (folder) => {
    const first = installation(folder)
    await first.setup(`--site berlin --site-name Spree ${at(berlin)}`)
    await first.refused(at(home), 'Add or renew one with --site ID')
    await first.setup(`--overwrite ${at(home)}`)
    assert.equal(first.ids(), [undefined, 'berlin'])

    const { secret } = first.config().cluster!.tokens[0]!
    first.edit((text) =>
      text
        .replace(`      secret: ${secret}\n`, '')
        .replace('name: Spree\n', '$&    poll: { seconds: 15 } # thin line\n'),
    )
    await first.refused(`--overwrite ${at(home)}`, 'has no secret')
    const it = installation(folder, { JARVIS_TOKEN_AUDIT: secret })
    await it.setup(`--site berlin ${at(berlin, 1)}`)
    assert.match(it.text(), /name: Spree\n.*# thin line/)
    assert.equal(readdirSync(join(folder, 'secrets')), ['berlin-audit', 'berlin-operate'])
    await it.useTokens()

    await it.setup('--remove-site default --yes')
    assert.equal(it.ids(), ['berlin'])
    await it.refused('--add manage --yes', 'Name one with --site: berlin')
  }),
)

sites('the wizard adds a site with the key in use, and renews it only from its own cluster', () =>
  withFolder(async (folder) => {
    const it = installation(folder)
    await it.setup(at(home))
    writeFileSync(join(folder, 'id'), berlin.ssh!.key, { mode: 0o600 })
    it.edit((text) => `${text}ssh: { keyFile: id }\n`)
    const db = await openDb(':memory:')
    migrate(db, readMigrations(join(root, 'migrations')))
    const env = { JARVIS_DATA: join(folder, 'data') }
    const wizard = createWizard({ file: it.file, root, env, port: 0, clock: systemClock, db })
    const reach = async ({ nodes: [node], fingerprints }: Lab, id: string, isNew: boolean) => {
      await wizard.readCertificate(node!.address, { id, isNew })
      wizard.confirmCertificate(fingerprints[node!.name]!)
      const places = { pool: 'jarvis', storages: [] }
      await wizard.logIn({ user: 'root@pam', password: LAB_PASSWORD }, { roles: ['audit'], places })
      await wizard.applyPlan()
      await wizard.findNodes()
    }
    const { name, port, fingerprint } = berlin.ssh!.hosts[0]!
    try {
      await reach(berlin, 'berlin', true)
      const { address } = berlin.nodes[0]!
      await wizard.editNodes(new Map([[name, { address, aliases: ['boss'], mac: '' }]]))
      await wizard.chooseSshKey(undefined, { user: 'root', port })
      await wizard.confirmHostKeys(new Map([[name, fingerprint]]))
      assert.is(wizard.values().ssh?.loginErrors.get(name), '')
      wizard.write({ overwrite: false, by: 'alice' })
      assert.ok(createHostKeys({ db, clock: systemClock }).find(`berlin:${name}`))
      assert.match(await reach(berlin, 'berlin', true).catch(String), 'already a site berlin')
      assert.match(await reach(home, 'berlin', false).catch(String), 'as the site default')

      await reach(berlin, 'berlin', false)
      await wizard.editNodes(new Map())
      wizard.withoutSsh()
      wizard.write({ overwrite: true, by: 'alice' })
      const host = it.config().ssh.hosts.find((one) => one.name === `berlin:${name}`)
      assert.equal([host?.aliases, host?.port], [['berlin:boss'], port])
      await it.useTokens()
    } finally {
      wizard.close()
      db.close()
    }
  }),
)

sites.run()
