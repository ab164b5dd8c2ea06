/** The doctor and SSH: a missing key, a host key that needs consent, and a changed host key. */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Lab } from '../../lab/lab.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { smart } from '../../lib/cluster/probes/commands/smart.ts'
import type { DoctorFinding } from '../../lib/startup/setup/doctor/finding.ts'
import { checkCommandProbes } from '../../lib/startup/setup/doctor/probes.ts'
import { root, run, withFolder } from './driver.ts'
import { startPromptLab } from './servers.ts'

const doctor = suite<{ lab: Lab }>('doctor and SSH')
doctor.before(async (t) => {
  t.lab = await startPromptLab({ ssh: true })
})
doctor.after((t) => t.lab.stop())

/** A configuration for the lab, with its database. */
const jarvis = async (folder: string, lab: Lab, { key = true, port = 0 } = {}) => {
  const { audit } = lab.tokens
  const file = join(folder, 'jarvis.yaml')
  writeFileSync(join(folder, 'ca.pem'), lab.ca)
  writeFileSync(join(folder, 'key'), lab.ssh!.key)
  const nodes = lab.nodes.map(({ name, address: api }) => {
    const { address, port: own } = lab.ssh!.hosts.find((h) => h.name === name)!
    return `    - { name: ${name}, address: "${api}", ssh: { address: ${address}, port: ${port || own} } }`
  })
  const yaml = `cluster:
  ca: ca.pem
  nodes:
${nodes.join('\n')}
  tokens:
    - { id: "${audit.id}", secret: "${audit.secret}", roles: [audit] }
${key ? 'ssh: { keyFile: key }\n' : ''}`
  writeFileSync(file, yaml)
  const db = await openDb(join(folder, 'jarvis.db'))
  migrate(db, readMigrations(join(root, 'migrations')))
  db.close()
  return { JARVIS_CONFIG: file, JARVIS_DATA: folder, JARVIS_PORT: '0' }
}

const findings = async (env: Record<string, string>): Promise<DoctorFinding[]> =>
  JSON.parse((await run(['doctor', '--json'], { env })).out)

doctor('without a key it says what is missing, and how to create one', (t) =>
  withFolder(async (folder) => {
    const all = await findings(await jarvis(folder, t.lab, { key: false }))
    const [found] = all.filter((f) => f.name === 'ssh')
    assert.is(found?.state, 'warn')
    assert.match(found!.mend!, /ssh-keygen -t ed25519/)
  }),
)

doctor('a host key is shown, and stored after consent', (t) =>
  withFolder(async (folder) => {
    const env = await jarvis(folder, t.lab)
    const pve = t.lab.ssh!.hosts.find((h) => h.name === 'pve')!
    const of = async () => (await findings(env)).find((f) => f.name === 'pve ssh')!
    const before = await of()
    assert.is(before.state, 'warn')
    assert.ok(before.text.includes(`not been accepted yet: ${pve.fingerprint}`))
    assert.match(before.mend!, /doctor --accept-host-key pve/)

    const ask = (argv: string[], answers: string[]) =>
      run(['doctor', '--accept-host-key', ...argv], { env, answers })
    const no = await ask(['pve'], ['no'])
    assert.equal([no.code, (await of()).state], [1, 'warn'])
    assert.ok(no.err.includes(pve.fingerprint))
    assert.is((await ask(['PVE', '--fingerprint', `SHA256:${'x'.repeat(43)}`], [])).code, 1)
    const yes = await ask(['PVE'], ['yes'])
    assert.equal(
      [yes.code, yes.out],
      [0, `The SSH key of pve is now accepted: ${pve.fingerprint}.`],
    )
    assert.equal(await of(), {
      name: 'pve ssh',
      state: 'ok',
      text: 'Login as root works. Read-only commands run isolated.',
    })
    assert.equal(
      (await findings(env)).filter((f) => f.name === 'pve probes').map((f) => f.text),
      ['No probe through the API has failed.', 'No probe over SSH has failed.'],
    )
    assert.match((await ask(['pve'], [])).out, /already/)
  }),
)

doctor('a program that is missing or fails is named', () =>
  withFolder(async (folder) => {
    const exec = async (_: string, script: string) => {
      const options = { env: { PATH: folder }, encoding: 'utf8' } as const
      const ran =
        script === smart.script ? spawnSync('/bin/sh', ['-c', script], options) : undefined
      return { stdout: ran?.stdout ?? '', code: ran?.status ?? 0, lost: false, timedOut: false }
    }
    const told = async () =>
      (await checkCommandProbes({ exec }, 'pve', { isNode: true, hasContainers: false }))
        .map(({ text }) => text)
        .join('\n')
    assert.match(await told(), 'smartctl is not installed on pve.')
    for (const name of ['smartctl', 'lsblk'])
      writeFileSync(join(folder, name), '#!/bin/sh\nexit 1', { mode: 0o755 })
    assert.match(await told(), 'lsblk failed on pve.')
  }),
)

doctor('a probe whose output is unknown is a warning that names it', async () => {
  const exec = async () => ({
    stdout: 'Usage: docker [OPTIONS]\n== end\n',
    code: 0,
    lost: false,
    timedOut: false,
  })
  const [found] = await checkCommandProbes({ exec }, 'nas', { isNode: false, hasContainers: true })
  assert.equal([found?.name, found?.state], ['nas probes', 'warn'])
  assert.match(found!.text, 'Could not read "unhealthy containers" over SSH')
})

doctor('a changed host key is an error that shows both keys', (t) =>
  withFolder(async (folder) => {
    const env = await jarvis(folder, t.lab)
    const old = `SHA256:${'A'.repeat(43)}`
    const db = await openDb(join(folder, 'jarvis.db'))
    db.run("insert into ssh_host_keys values ('pve', 'ssh-ed25519', ?, 0, 'alice')", [old])
    db.close()
    const found = (await findings(env)).find((f) => f.name === 'pve ssh')!
    assert.is(found.state, 'bad')
    assert.ok(found.text.includes(old))
    const { fingerprint } = t.lab.ssh!.hosts.find((h) => h.name === 'pve')!
    const told = await run(['doctor', '--accept-host-key', 'pve', '--fingerprint', fingerprint], {
      env,
    })
    assert.is(told.code, 0)
    assert.is((await findings(env)).find((f) => f.name === 'pve ssh')!.state, 'ok')
  }),
)

doctor('a host that cannot isolate commands is a warning, with what to install', (t) =>
  withFolder(async (folder) => {
    const env = await jarvis(folder, t.lab)
    const { address, port, fingerprint } = t.lab.ssh!.hosts.find((h) => h.name === 'docker')!
    const host = `{ name: docker, address: ${address}, port: ${port} }`
    const yaml = readFileSync(env.JARVIS_CONFIG, 'utf8')
    writeFileSync(
      env.JARVIS_CONFIG,
      yaml.replace('{ keyFile: key }', `{ keyFile: key, hosts: [${host}] }`),
    )
    await run(['doctor', '--accept-host-key', 'docker', '--fingerprint', fingerprint], { env })
    const of = async () => (await findings(env)).find((f) => f.name === 'docker ssh')!
    assert.is((await of()).state, 'ok')
    t.lab.world.guest(103)!.busybox = true
    const found = await of()
    t.lab.world.guest(103)!.busybox = false
    assert.is(found.state, 'warn')
    assert.match(found.text, /cannot isolate read-only commands, because unshare is missing there/)
    assert.match(found.mend!, /Install util-linux and perl/)
  }),
)

doctor('an unknown host name is answered with the known ones', (t) =>
  withFolder(async (folder) => {
    const env = await jarvis(folder, t.lab)
    const told = await run(['doctor', '--accept-host-key', 'nobody'], { env })
    assert.is(told.code, 1)
    assert.match(told.err, /There is no host nobody\..*Home, pve, agent1, agent/s)
  }),
)

doctor.run()
