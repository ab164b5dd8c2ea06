import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { startPbs } from '../../lab/pbs/server.ts'
import { systemClock as clock } from '../../lib/base/clock.ts'
import { loadConfig } from '../../lib/base/config/config.ts'
import { configFilesOf } from '../../lib/base/db/backup-config.ts'
import { checkBackupServer } from '../../lib/startup/setup/doctor/backup-servers.ts'
import { suite } from '../support/uvu.ts'
import { launch, root, run, withFolder } from './driver.ts'

const test = suite('jarvis setup --add backup-server')
const OTHER = Array(32).fill('AB').join(':')
const CLUSTER = `# mine
cluster:
  nodes: [{ name: pve, address: 127.0.0.1, fingerprint: "${OTHER}" }]
  tokens: [{ id: a@pve!a, secret: x, roles: [audit] }]
`

test('confirms the certificate, creates a token that only reads, and changes its role', () =>
  withFolder(async (folder) => {
    const pbs = await startPbs({ clock })
    const file = join(folder, 'jarvis.yaml')
    const env = { JARVIS_CONFIG: file, JARVIS_DATA: folder }
    const calls: string[] = []
    pbs.onCall((call) => calls.push(call))
    const add = (...more: string[]) =>
      run(['setup', '--add', 'backup-server', '--yes', ...more], { env, piped: pbs.password })
    const at = (fingerprint = pbs.config.fingerprint!) => [
      '--address',
      `127.0.0.1:${pbs.config.place.port}`,
      '--fingerprint',
      fingerprint,
    ]
    const doctor = async () =>
      (await checkBackupServer(loadConfig({ root, env }).backupServers[0]!, clock))[0]!.text
    try {
      writeFileSync(file, CLUSTER)
      assert.match((await add(...at(OTHER))).err, 'proxmox-backup-manager cert info')
      assert.equal(calls, [])
      assert.is((await add(...at())).code, 0)
      assert.match(await doctor(), 'sees 2 datastores and only reads')
      assert.is((await add('--roles', 'maintain')).code, 0)
      assert.match(await doctor(), 'may run jobs')
      assert.is((await add()).code, 0)
      assert.match(await doctor(), 'only reads')
      assert.match((await add(...at(), '--name', 'second')).err, 'another Jarvis may be using it')
      assert.is((await add(...at(), '--name', 'second', '--token-name', 'two', '--sleeps')).code, 0)
      assert.equal(
        loadConfig({ root, env }).backupServers.map(({ sleeps }) => sleeps),
        [false, true],
      )
      assert.match(readFileSync(file, 'utf8'), /^# mine/)
      assert.not.match(readFileSync(file, 'utf8'), pbs.password)
    } finally {
      await pbs.stop()
    }
  }))

test('a certificate of a trusted authority is not pinned, because it will be renewed', () =>
  withFolder(async (folder) => {
    const pbs = await startPbs({ clock })
    const [file, ca, secret] = ['jarvis.yaml', 'ca.pem', 'token'].map((name) => join(folder, name))
    const { place, token } = pbs.config
    writeFileSync(file, CLUSTER)
    writeFileSync(ca, pbs.ca)
    writeFileSync(secret, token.secret)
    const env = { JARVIS_CONFIG: file, JARVIS_DATA: folder }
    const words = ['setup', '--add', 'backup-server', '--address', `127.0.0.1:${place.port}`]
    words.push('--token-id', token.id, '--token-file', secret)
    try {
      assert.is.not((await run(words, { env })).code, 0, 'an unknown authority needs a fingerprint')
      // Node reads this variable only at its start.
      const child = launch(words, { ...env, NODE_EXTRA_CA_CERTS: ca })
      assert.is((await child.ended).code, 0, child.err())
      const [{ name, fingerprint }] = loadConfig({ root, env }).backupServers
      assert.equal([name, fingerprint], ['pbs', undefined])
    } finally {
      await pbs.stop()
    }
  }))

test('the port is 8007, and the secret comes from a file or a variable and goes into backups', () =>
  withFolder((folder) => {
    const file = join(folder, 'jarvis.yaml')
    const load = (token: string, more = {}) => {
      writeFileSync(
        file,
        `${CLUSTER}backupServers: [{ name: Attic, address: pbs.home, token: { id: j@pbs!j${token} } }]`,
      )
      return loadConfig({ root, env: { JARVIS_CONFIG: file, JARVIS_DATA: folder, ...more } })
    }
    assert.throws(() => load(''), /JARVIS_PBS_TOKEN_ATTIC_FILE/)
    const { place, token } = load('', { JARVIS_PBS_TOKEN_ATTIC: 'one' }).backupServers[0]!
    assert.equal([place.port, token.secret], [8007, 'one'])
    writeFileSync(join(folder, 'pbs'), 'two\n')
    assert.is(String(configFilesOf(load(', secretFile: pbs')).files.at(-1)?.content), 'two\n')
  }))

test.run()
