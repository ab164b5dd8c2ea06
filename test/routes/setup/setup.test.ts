/** The set-up as a script posts it, step by step. screens.test.ts goes through its screens. */

import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { callServer } from '../../../cli/socket.ts'
import type { Lab } from '../../../lab/lab.ts'
import { LAB_PASSWORD } from '../../../lab/proxmox/access.ts'
import { openDb } from '../../../lib/base/db/db.ts'
import { demandNode } from '../../../lib/startup/setup/address.ts'
import { launch, withFolder } from '../../cli/driver.ts'
import { closedAddress, startPromptLab } from '../../cli/servers.ts'
import { alice, bob } from '../../support/cast.ts'
import { openSite } from '../../support/site.ts'
import { until } from '../../support/until.ts'
import { type Browser, browser, envOf, pageWith, welcome, withSetup } from './visitor.ts'

const setup = suite<{ lab: Lab }>('setup in the browser')
setup.before(async (t) => {
  t.lab = await startPromptLab()
})
setup.after((t) => t.lab.stop())

const at = ({ nodes }: Lab, name = 'pve') => nodes.find((n) => n.name === name)!.address

const meet = async ({ ask }: Browser, lab: Lab, name = 'pve') => {
  const met = await ask('/setup/address', { address: at(lab, name) })
  assert.is(met.to, '/setup/certificate', met.text)
  const fingerprint = lab.fingerprints[name]!
  const agreed = await ask('/setup/certificate', { fingerprint, agree: 'yes' })
  assert.is(agreed.to, '/setup/access', agreed.text)
}

const usual = { 'role.operate': 'yes', user: 'root@pam', way: 'password' }

/** The steps from the plan to the file, which are the same for every kind of access. */
const nodesAndFile = async ({ ask }: Browser, lab: Lab, change: Record<string, string> = {}) => {
  const found = await ask('/setup/check', { way: 'on' })
  assert.is(found.to, '/setup/nodes', found.text)
  const fields: Record<string, string> = {}
  for (const { name, address } of lab.nodes) fields[`address.${name}`] = address
  const reviewed = await ask('/setup/nodes', { ...fields, ...change })
  assert.is(reviewed.to, '/setup/ssh', reviewed.text)
  const without = await ask('/setup/ssh', { way: 'none' })
  assert.is(without.to, '/setup/write', without.text)
}

setup('during the set-up every page except the login redirects to it', () =>
  withSetup(async ({ ask, url }) => {
    for (const path of ['/', '/f/guests', '/settings', '/api/state', '/nonsense'])
      assert.equal([(await ask(path)).status, (await ask(path)).to], [303, '/setup'], path)
    assert.is((await ask('/setup')).to, '/setup/address')
    assert.is((await ask('/healthz')).status, 200)
    assert.is((await ask('/guests/303/start', {})).status, 409)
    assert.is((await ask('/stop', {})).status, 303)
    const stranger = await browser(url).ask('/setup/address')
    assert.is(stranger.to, '/login?next=%2Fsetup%2Faddress')
    // A form on another site cannot take a step.
    const forged = await ask('/setup/address', { address: 'x' }, { origin: 'https://evil.example' })
    assert.is(forged.status, 403)
  }),
)

setup('with the root password: the file is written, and the server restarts in place', (t) =>
  withSetup(async ({ ask, file, log, folder }) => {
    const me = { ask }
    await ask('/setup/address', { address: at(t.lab) })
    const unsaid = await ask('/setup/certificate', { fingerprint: t.lab.fingerprints.pve! })
    assert.is(unsaid.status, 422)
    assert.match(unsaid.text, 'only after you have confirmed')
    await meet(me, t.lab)

    const planned = await ask('/setup/access', { ...usual, password: LAB_PASSWORD })
    assert.is(planned.to, '/setup/plan', planned.text)
    assert.is((await ask('/setup/plan', { way: 'do' })).to, '/setup/check')
    await nodesAndFile(me, t.lab, {
      'aliases.pve': 'master, boss',
      'mac.pve': 'bc:24:11:2e:5f:01',
    })
    assert.not.ok(existsSync(file))
    const done = await ask('/setup/write', {})
    assert.is(done.status, 200, done.text)
    assert.match(done.text, 'The configuration is saved.')
    assert.match(done.head.get('refresh')!, 'url=/')

    const text = readFileSync(file, 'utf8')
    assert.is(statSync(file).mode & 0o777, 0o600)
    assert.match(text, 'BEGIN CERTIFICATE')
    assert.match(text, '- boss')
    await pageWith(me, '/', /agent1/)
    const settled = await ask('/setup')
    assert.match(settled.text, 'jarvis-operate@pve!jarvis')
    assert.match(settled.text, 'master, boss')
    const checks = await ask('/setup/checks')
    assert.match(checks.text, 'is quorate')
    assert.not.match(checks.text, 'data-severity="crit"')

    // Passwords and token secrets are only in the file.
    const secrets = [LAB_PASSWORD, ...text.match(/[0-9a-f]{8}-[0-9a-f-]{27}/g)!]
    assert.is(secrets.length, 3)
    const db = readdirSync(join(folder, 'data')).map((f) => join(folder, 'data', f))
    const stored = db.filter((f) => statSync(f).isFile()).map((f) => readFileSync(f, 'latin1'))
    const pages = [done, settled, checks].map((p) => p.text)
    for (const secret of secrets)
      for (const place of [...pages, log.join('\n'), ...stored]) assert.not.match(place, secret)
  }),
)

setup('pasted tokens are checked, and mistakes returned', (t) =>
  withSetup(async ({ ask, file }) => {
    const me = { ask }
    await meet(me, t.lab)
    await ask('/setup/access', { 'role.operate': 'yes', way: 'hand', release: '8' })
    const { audit, operate } = t.lab.tokens
    const tokens = { way: 'tokens', 'id.audit': audit.id, 'id.operate': operate.id }
    const none = await ask('/setup/plan', { ...tokens, 'secret.audit': '' })
    assert.is(none.status, 422)
    assert.match(none.text, 'secret of the audit token is missing')
    const wrong = await ask('/setup/plan', { ...tokens, 'secret.audit': '0-0-0' })
    assert.is(wrong.status, 401)
    assert.not.match(wrong.text, '0-0-0')
    const given = { 'secret.audit': audit.secret, 'secret.operate': operate.secret }
    assert.is((await ask('/setup/plan', { ...tokens, ...given })).to, '/setup/check')
    await nodesAndFile(me, t.lab)
    assert.is((await ask('/setup/write', {})).status, 200)
    assert.match(readFileSync(file, 'utf8'), operate.id)
  }),
)

setup('a token that may not read finds no nodes', (t) =>
  withSetup(async ({ ask }) => {
    await meet({ ask }, t.lab)
    await ask('/setup/access', { way: 'hand' })
    const { id, secret } = t.lab.tokens.narrow
    await ask('/setup/plan', { way: 'tokens', 'id.audit': id, 'secret.audit': secret })
    const blind = await ask('/setup/check', { way: 'on' })
    assert.is(blind.status, 403, blind.text)
    assert.match(blind.text, 'Sys.Audit')
  }),
)

setup('an empty form names everything that is missing', () =>
  withSetup(async ({ ask }) => {
    const send = async (fields: object) =>
      (await ask('/setup/address', { way: 'password', address: ' ', ...fields })).text
    assert.match(await send({}), 'The address and the password are missing.')
    assert.match(await send({ password: 'x' }), 'The address is missing.')
    assert.match(await send({ way: 'hand' }), 'The address is missing.')
  }),
)

setup('a wrong password is reported, and is not put back into the form', (t) =>
  withSetup(async ({ ask, log }) => {
    await meet({ ask }, t.lab)
    const wrong = await ask('/setup/access', { ...usual, password: 'hunter2hunter2' })
    assert.is(wrong.status, 401)
    assert.match(wrong.text, 'role="alert"')
    assert.not.match(wrong.text + log.join(), 'hunter2')
    const none = await ask('/setup/access', { ...usual, password: '' })
    assert.match(none.text, 'The password is missing.')
    const odd = { ...usual, 'role.environments': 'yes', storages: 'a;reboot', password: 'x' }
    assert.is((await ask('/setup/access', odd)).status, 422)
  }),
)

setup('a certificate other than the accepted one ends the set-up before a password is sent', () =>
  withSetup(async ({ ask }) => {
    const place = { nodes: 1, host: '127.0.0.71' }
    const first = await startPromptLab(place)
    const port = Number(first.nodes[0]!.address.split(':')[1])
    const { name } = first.nodes[0]!
    await meet({ ask }, first, name)
    await first.stop()
    const second = await startPromptLab({ ...place, port })
    const refused = await ask('/setup/access', { ...usual, password: LAB_PASSWORD })
    assert.is(refused.status, 502)
    assert.match(refused.text, 'another certificate than the accepted one')
    // A page with the first certificate cannot accept the second.
    await ask('/setup/address', { address: second.nodes[0]!.address })
    const fingerprint = first.fingerprints[name]!
    const stale = await ask('/setup/certificate', { fingerprint, agree: 'yes' })
    assert.is(stale.status, 502)
    await second.stop()
  }),
)

setup('an address that does not answer or is not allowed is reported in a sentence', (t) =>
  withSetup(async ({ ask }) => {
    const tried = async (address: string) => {
      const r = await ask('/setup/address', { address })
      assert.match(r.text, 'role="alert"', address)
      return r.status
    }
    const own = at(t.lab)
    assert.is(await tried(await closedAddress()), 503)
    assert.is(await tried(`http://${own}`), 422)
    assert.is(await tried(`root@${own}`), 422)
    assert.is(await tried(`0.0.0.0:${own.split(':')[1]}`), 403)
    assert.is((await ask('/setup/certificate')).to, '/setup/address')
  }),
)

// Not through the form: if the check failed there, the server would connect to them.
setup('low ports, and link-local and metadata addresses are refused', async () => {
  for (const bad of ['127.0.0.1:22', '169.254.169.254', '[fe80::1]', '[::ffff:a9fe:a9fe]'])
    await demandNode(bad, async () => []).then(
      () => assert.unreachable(bad),
      (e) => assert.is(e.kind, 'forbidden', bad),
    )
})

setup('a host name is refused if any of its addresses is not allowed', async () => {
  const behind = (...found: string[]) => demandNode('pve.lan', async () => found)
  assert.equal(await behind('192.168.1.5'), { host: 'pve.lan', port: 8006 })
  for (const bad of ['169.254.169.254', 'fe80::1%eth0', '::', 'fd00:ec2::254', '239.1.1.1'])
    await behind('192.168.1.5', bad).then(
      () => assert.unreachable(bad),
      (e) => assert.is(e.kind, 'forbidden', bad),
    )
})

setup('a changed node address is accepted only if the certificate there matches', (t) =>
  withSetup(async ({ ask }) => {
    const me = { ask }
    await meet(me, t.lab)
    await ask('/setup/access', { way: 'hand' })
    const { id, secret } = t.lab.tokens.audit
    await ask('/setup/plan', { way: 'tokens', 'id.audit': id, 'secret.audit': secret })
    await ask('/setup/check', { way: 'on' })
    const swapped = await ask('/setup/nodes', { 'address.pve': at(t.lab, 'agent') })
    assert.is(swapped.status, 502)
    assert.match(swapped.text, 'is not pve: its certificate differs')
  }),
)

setup('only one person at a time can use the set-up; tokens cannot', (t) =>
  withSetup(async ({ ask, folder, url }) => {
    await meet({ ask }, t.lab)
    const data = join(folder, 'data')
    const proof = alice
    await callServer(data, 'POST', '/local/accounts', { ...bob, proof })
    const bobs = browser(url)
    const { name, password } = bob
    assert.is((await bobs.ask('/login', { name, password })).status, 303)
    const taken = await bobs.ask('/setup/access')
    assert.is(taken.status, 409)
    assert.match(taken.text, 'alice has been using the set-up')
    const pushed = await bobs.ask('/setup/access', { way: 'hand' })
    assert.is(pushed.status, 409)
    for (const [scope, status] of [
      ['view', 403],
      ['operate', 403],
      ['admin', 403],
    ] as const) {
      const made = await callServer<{ secret: string }>(data, 'POST', '/local/tokens', {
        name: scope,
        scope,
        proof,
      })
      const headers = { authorization: `Bearer ${made!.secret}`, cookie: '' }
      assert.is((await bobs.ask('/setup/access', undefined, headers)).status, status, scope)
      assert.is((await bobs.ask('/setup/access', { way: 'hand' }, headers)).status, status, scope)
    }
    // Alice continues in another browser at the same step.
    const phone = browser(url)
    await phone.ask('/login', { name: alice.name, password: alice.password })
    assert.is((await phone.ask('/setup/access', { way: 'hand' })).to, '/setup/plan')
  }),
)

setup('an existing file is replaced only after consent, and is backed up', (t) =>
  withSetup(async ({ ask, file, log }) => {
    const me = { ask }
    const old = 'poll:\n  seconds: 7 # slowly\n'
    writeFileSync(file, old)
    assert.match((await ask('/setup/address')).text, 'it is invalid')
    await meet(me, t.lab)
    await ask('/setup/access', { way: 'hand' })
    const { id, secret } = t.lab.tokens.audit
    await ask('/setup/plan', { way: 'tokens', 'id.audit': id, 'secret.audit': secret })
    await nodesAndFile(me, t.lab)
    const refused = await ask('/setup/write', {})
    assert.is(refused.status, 409)
    assert.is(readFileSync(file, 'utf8'), old)
    assert.is((await ask('/setup/write', { overwrite: 'yes' })).status, 200)
    assert.match(readFileSync(file, 'utf8'), 'seconds: 7 # slowly')
    assert.is(readFileSync(`${file}.before`, 'utf8'), old)
    // The same wizard changes the file once more, in the running server.
    await pageWith(me, '/setup', /Run the wizard/)
    await meet(me, t.lab, 'agent')
    assert.match((await ask('/setup/address')).text, 'It does not change until you accept the plan')
    await ask('/setup/access', { way: 'hand' })
    await ask('/setup/plan', { way: 'tokens', 'id.audit': id, 'secret.audit': secret })
    await nodesAndFile(me, t.lab)
    assert.is((await ask('/setup/write', { overwrite: 'yes' })).status, 200)
    const restarts = () => log.filter((line) => line.includes('serve: restarted')).length
    await until(() => restarts() >= 2)
    assert.is(restarts(), 2)
    await pageWith(me, '/', /agent1/)
    assert.match(readFileSync(file, 'utf8'), 'seconds: 7 # slowly')
  }),
)

setup('in the lab the page explains how to connect a cluster', async () => {
  const site = await openSite()
  const page = await site.ask('/setup', { as: 'admin', headers: { accept: 'text/html' } })
  assert.match(await page.text(), 'jarvis setup')
  assert.is((await site.ask('/setup', { as: 'view' })).status, 403)
  await site.close()
})

setup('the real program: JARVIS_SETUP=1, forms, and the overview shows the nodes', (t) =>
  withFolder(async (folder) => {
    const env = envOf(folder)
    const child = launch(['serve'], env)
    const line = await child.said(/^Jarvis is ready.*(?:\n {2}.*)*/m)
    assert.match(line, 'to be set up')
    const url = /(http:\/\/[^\s]+)/.exec(line)![1]!
    const me = browser(url)
    await welcome(me, new URL(/first visit: (\S+)/.exec(line)![1]!).searchParams.get('code')!)
    await meet(me, t.lab)
    await me.ask('/setup/access', { ...usual, password: LAB_PASSWORD })
    await me.ask('/setup/plan', { way: 'do' })
    await nodesAndFile(me, t.lab)
    assert.is((await me.ask('/setup/write', {})).status, 200)
    const page = await pageWith(me, '/', /agent1/)
    for (const { name } of t.lab.nodes) assert.match(page, name)
    assert.not.match(page, '>DEMO<')
    assert.is(child.process.exitCode, null)
    child.process.kill('SIGTERM')
    assert.equal(await child.ended, { code: 0, signal: null })
    // A container restarts with the same variables: now the server starts normally.
    const again = launch(['serve'], env)
    assert.not.match(await again.said(/^Jarvis is ready.*$/m), 'set up')
    again.process.kill('SIGTERM')
    await again.ended
  }),
)

setup('SSH: a key is created or reused; host keys are stored only after consent', () =>
  withSetup(async (me) => {
    const { ask, file, folder } = me
    const lab = await startPromptLab({ ssh: true })
    try {
      await meet(me, lab)
      await ask('/setup/access', { ...usual, password: LAB_PASSWORD })
      await ask('/setup/plan', { way: 'do' })
      await ask('/setup/check', { way: 'on' })
      const fields = lab.nodes.map(({ name, address }) => [`address.${name}`, address])
      await ask('/setup/nodes', Object.fromEntries(fields))
      const { port, fingerprint } = lab.ssh!.hosts.find((h) => h.name === 'pve')!
      const access = { user: 'root', port: String(port) }
      assert.is((await ask('/setup/ssh', { ...access, way: 'make' })).to, '/setup/ssh')
      assert.is(statSync(join(folder, 'secrets', 'ssh_key')).mode & 0o777, 0o600)
      const forged = { way: 'agree', 'agree.pve': `SHA256:${'A'.repeat(43)}` }
      const refused = await ask('/setup/ssh', forged)
      assert.match(refused.text, 'The confirmed host key of pve is not the one that it showed')
      assert.is((await ask('/setup/ssh', { ...access, port: '0', way: 'make' })).status, 422)
      const stranger = await ask('/setup/ssh', { way: 'agree', 'agree.pve': fingerprint })
      assert.is(stranger.to, '/setup/write')
      writeFileSync(join(folder, 'id'), lab.ssh!.key, { mode: 0o600 })
      await ask('/setup/ssh', { ...access, way: 'file', keyFile: 'id' })
      await ask('/setup/ssh', { way: 'agree', 'agree.pve': fingerprint })
      const db = () => openDb(join(folder, 'data', 'jarvis.db'))
      const pins = async () => {
        const open = await db()
        const all = open.all('select host, fingerprint, accepted_by from ssh_host_keys')
        await open.close()
        return all
      }
      assert.equal(await pins(), [], 'before the last step nothing is kept')
      assert.is((await ask('/setup/write', {})).status, 200)
      assert.equal(await pins(), [{ host: 'pve', fingerprint, accepted_by: 'alice' }])
      assert.match(
        readFileSync(file, 'utf8'),
        `ssh:\n  keyFile: id\n  user: root\n  port: ${port}\n`,
      )
      await pageWith(me, '/setup', /is connected/)
    } finally {
      await lab.stop()
    }
  }),
)

setup.run()
