/** Keys, passphrases, agents and host keys on real OpenSSH servers. */

import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { createIdentity } from '../../../../lib/cluster/ssh/identity.ts'
import { makeKey, noSshd, type Sshd, startSshd } from '../../../sshd/servers.ts'
import { missing, skipping, suiteNeeding } from '../../../support/requirements.ts'
import { until } from '../../../support/until.ts'
import { errorOf, stage } from './ssh-client.ts'

const noServer = noSshd()
type Scene = { sshd: Sshd; dir: string; undo: (() => unknown)[] }
const trust = suiteNeeding<Scene>('ssh trust', missing('ssh-keygen'))
trust.before(async (t) => {
  t.dir = mkdtempSync(join(tmpdir(), 'jarvis-keys-'))
  t.undo = []
  if (!noServer) t.sshd = await startSshd()
})
trust.after.each(async (t) => {
  for (const step of t.undo.splice(0).reverse()) await step()
})
trust.after(async (t) => {
  rmSync(t.dir, { recursive: true, force: true })
  if (!noServer) await t.sshd.stop()
})
const onServer = noServer ? skipping(trust, 'keys on a real sshd', noServer) : trust

const staged = async (t: Scene, options: Parameters<typeof stage>[0]) => {
  const s = await stage(options)
  t.undo.push(() => s.close())
  return s.ssh
}

trust('a passphrase that does not open the key is told by the names of both files', async (t) => {
  const keyFile = makeKey(t.dir, 'locked', '-N', 'right words')
  const passphraseFile = join(t.dir, 'passphrase')
  const tell = async (passphrase?: string) => {
    if (passphrase !== undefined) writeFileSync(passphraseFile, passphrase)
    const config = passphrase === undefined ? { keyFile } : { keyFile, passphraseFile }
    return errorOf(createIdentity(config).credentials())
  }
  assert.match((await tell()).message, /locked is encrypted/)
  const wrong = await tell('wrong words\n')
  assert.is(wrong.kind, 'unauthorized')
  assert.match(wrong.message, /passphrase in .*passphrase is wrong for .*locked/)
  assert.not.match(`${wrong.message} ${wrong.next}`, /wrong words/)
  writeFileSync(passphraseFile, 'right words\n')
  assert.ok('privateKey' in (await createIdentity({ keyFile, passphraseFile }).credentials()))
})

trust('a key file that is invalid, missing, or the public half is reported', async (t) => {
  const keyFile = join(t.dir, 'nonsense')
  assert.match((await errorOf(createIdentity({ keyFile }).credentials())).message, /ENOENT/)
  writeFileSync(keyFile, 'hello')
  assert.match(
    (await errorOf(createIdentity({ keyFile }).credentials())).message,
    /not a usable SSH key/,
  )
  assert.match((await errorOf(createIdentity({}).credentials())).message, /need an SSH key/)
  const half = `${makeKey(t.dir, 'halves')}.pub`
  const p = await errorOf(createIdentity({ keyFile: half }).credentials())
  assert.match(p.message, /is a public key/)
})

onServer('an encrypted key logs in with the passphrase of its file', async (t) => {
  const keyFile = join(t.dir, 'sealed')
  const passphraseFile = join(t.dir, 'sealed-passphrase')
  spawnSync('cp', [t.sshd.keyFile, keyFile])
  spawnSync('ssh-keygen', ['-q', '-p', '-P', '', '-N', 'some words', '-f', keyFile])
  writeFileSync(passphraseFile, 'some words\n')
  const ssh = await staged(t, { hosts: { pve: t.sshd }, identity: { keyFile, passphraseFile } })
  assert.is((await ssh.exec('pve', ['true'])).code, 0)
})

onServer('an agent logs in', async (t) => {
  const agent = join(t.dir, 'agent')
  const child: ChildProcess = spawn('ssh-agent', ['-D', '-a', agent], { stdio: 'ignore' })
  t.undo.push(() => void child.kill())
  await until(() => existsSync(agent), 'the agent is there')
  const added = spawnSync('ssh-add', ['-q', t.sshd.keyFile], { env: { SSH_AUTH_SOCK: agent } })
  assert.is(added.status, 0)
  const ssh = await staged(t, { hosts: { pve: t.sshd }, identity: { agent } })
  assert.is((await ssh.exec('pve', ['true'])).code, 0)
})

onServer(
  'a key that the host does not know is told with the user, and how to mend it',
  async (t) => {
    const keyFile = makeKey(t.dir, 'stranger')
    const ssh = await staged(t, { hosts: { pve: t.sshd }, identity: { keyFile } })
    const p = await errorOf(ssh.exec('pve', ['true']))
    assert.is(p.kind, 'unauthorized')
    assert.match(p.message, /refuses the login of root with the key .*stranger/)
    assert.match(p.next!, /ssh-copy-id/)
  },
)

onServer('an agent that is not there is told', async (t) => {
  const ssh = await staged(t, { hosts: { pve: t.sshd }, identity: { agent: join(t.dir, 'gone') } })
  assert.is((await errorOf(ssh.exec('pve', ['true']))).kind, 'unauthorized')
})

onServer('reading the key of a host does not make the host trusted', async (t) => {
  const { fingerprint, ...stranger } = t.sshd
  const ssh = await staged(t, { hosts: { pve: stranger }, identity: { keyFile: t.sshd.keyFile } })
  const p = await errorOf(ssh.exec('pve', ['true']))
  assert.is(p.kind, 'untrusted')
  assert.match(p.message, new RegExp(`not been accepted yet: ${escaped(fingerprint)}`))
  const { shown, accepted } = await ssh.readHostKey('pve')
  assert.equal([shown, accepted], [{ fingerprint, algorithm: 'ssh-ed25519' }, undefined])
  assert.is(ssh.state()[0]!.accepted, undefined)
  assert.throws(() => ssh.accept('pve', { fingerprint: 'SHA256:short', algorithm: '' }, 'alice'))
  ssh.accept('pve', shown, 'alice')
  assert.is((await ssh.exec('pve', ['true'])).code, 0, 'consent ends the rest at once')
})

onServer('another host key is refused with both fingerprints until it is accepted', async (t) => {
  const first = await startSshd({ address: '127.0.0.13' })
  const { port, address } = first
  const ssh = await staged(t, { hosts: { pve: first }, identity: { keyFile: t.sshd.keyFile } })
  await first.stop()
  const second = await startSshd({ address, port })
  t.undo.push(() => second.stop())
  const p = await errorOf(ssh.exec('pve', ['true']))
  assert.is(p.kind, 'untrusted')
  assert.ok(p.message.includes(first.fingerprint) && p.message.includes(second.fingerprint))
  assert.match(p.next!, /jarvis doctor --accept-host-key pve/)
  assert.not.match(second.log(), /Accepted|Failed/, 'no login was tried')
  const { shown, accepted } = await ssh.readHostKey('pve')
  assert.is(accepted?.fingerprint, first.fingerprint)
  ssh.accept('pve', shown, 'alice')
  assert.is((await errorOf(ssh.exec('pve', ['true']))).kind, 'unauthorized', 'it is believed now')
})

onServer('a server with several keys shows the one that was accepted', async (t) => {
  const sshd = await startSshd({ address: '127.0.0.14', rsaToo: true })
  t.undo.push(() => sshd.stop())
  const ssh = await staged(t, { hosts: { pve: sshd }, identity: { keyFile: sshd.keyFile } })
  assert.is((await ssh.readHostKey('pve')).shown.algorithm, 'ssh-ed25519')
  ssh.accept('pve', { fingerprint: sshd.rsaFingerprint!, algorithm: 'ssh-rsa' }, 'alice')
  assert.is((await ssh.readHostKey('pve')).shown.algorithm, 'ssh-rsa')
  assert.is((await ssh.exec('pve', ['true'])).code, 0)
})

const escaped = (text: string) => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')

trust.run()
