/** SIGTERM ends the real server while a terminal is open: tmux on the host continues. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import type { Lab } from '../../lab/lab.ts'
import { type Sshd, startSshd } from '../sshd/servers.ts'
import { suiteNeeding } from '../support/requirements.ts'
import { becomeAlice, loggedIn, type ServedJarvis, trust } from '../support/served-jarvis.ts'
import { connect, noTerminals, open } from '../support/terminals.ts'
import { launch, withFolder } from './driver.ts'
import { startPromptLab } from './servers.ts'

const ends = suiteNeeding<{ lab: Lab; sshd: Sshd }>(
  'server that ends with open terminals',
  noTerminals(),
)
ends.before(async (t) => {
  Object.assign(t, { lab: await startPromptLab(), sshd: await startSshd() })
})
ends.after(async ({ lab, sshd }) => {
  await sshd?.stop()
  await lab?.stop()
})

const writeConfig = (folder: string, lab: Lab, { address, port, keyFile }: Sshd): string => {
  const file = join(folder, 'jarvis.yaml')
  const { id, secret } = lab.tokens.audit
  const pve = lab.nodes.find((n) => n.name === 'pve')!
  writeFileSync(join(folder, 'ca.pem'), lab.ca)
  writeFileSync(
    file,
    `cluster:
  ca: ca.pem
  nodes: [{ name: pve, address: "${pve.address}" }]
  tokens: [{ id: "${id}", secret: "${secret}", roles: [audit] }]
ssh:
  keyFile: ${keyFile}
  hosts: [{ name: nas, address: ${address}, port: ${port} }]
`,
    { mode: 0o600 },
  )
  return file
}

ends('SIGTERM: the socket gets a reason, the exit code is 0, and the shell survives', (t) =>
  withFolder(async (folder) => {
    const data = join(folder, 'data')
    const env = {
      JARVIS_CONFIG: writeConfig(folder, t.lab, t.sshd),
      JARVIS_DATA: data,
      JARVIS_HOST: '127.0.0.1',
      JARVIS_PORT: '0',
    }
    // The first start creates the folder and its database.
    const bare = launch(['serve'], env)
    const code = /code=([\w-]+)/.exec(await bare.said(/^Jarvis is ready.*(?:\n {2}.*)*/m))![1]!
    const at = async (child: typeof bare) =>
      /http:\/\/[\w.]+:\d+/
        .exec(await child.said(/^Jarvis is ready.*$/m))![0]
        .replace('localhost', '127.0.0.1')
    const url = await at(bare)
    const jarvisAt = (base: string, value: string) =>
      ({ url: base, cookie: { name: 'jv_session', value, url: base } }) as ServedJarvis
    await trust(data, { nas: t.sshd.fingerprint })
    const first = jarvisAt(url, await becomeAlice(url, code))
    const id = await open(first, 'host/nas')
    const desk = await connect(first, id)
    await desk.isOpen()
    desk.type('MARK=kept-$((6*7)); echo is-$MARK\r')
    await desk.says('is-kept-42')
    bare.process.kill('SIGTERM')
    await desk.ends()
    assert.is(desk.end()?.code, 1001)
    assert.equal(await bare.ended, { code: 0, signal: null })
    const next = launch(['serve'], env)
    const again = await at(next)
    const phone = await connect(jarvisAt(again, await loggedIn(again)), id)
    await phone.isOpen()
    phone.type('echo still-$MARK\r')
    await phone.says('still-kept-42')
    await phone.close()
    next.process.kill('SIGTERM')
    await next.ended
  }),
)
ends.run()
