/** Services through the sandbox of read-only commands, with a real systemd: they can be read, not changed. */
import * as assert from 'uvu/assert'
import { type Stage, stage } from '../lib/cluster/ssh/ssh-client.ts'
import { suiteNeeding } from '../support/requirements.ts'
import { until } from '../support/until.ts'
import { asRoot, isolated, read } from './run-command.ts'
import { noSshd, type Sshd, startSshd } from './servers.ts'
import { noSystemd } from './systemd.ts'

const services = suiteNeeding<{ sshd: Sshd; s: Stage }>(
  'sandbox and systemd',
  noSshd() ?? noSystemd(),
)
services.before(async (t) => {
  t.sshd = await startSshd({ canIsolate: true, systemd: true })
  t.s = await stage({ hosts: { pve: t.sshd }, identity: { keyFile: t.sshd.keyFile } })
})
services.after(async (t) => {
  t.s?.close()
  await t.sshd?.stop()
})

services('systemctl answers as it does for root', async ({ s }) => {
  assert.is((await read(s, 'systemctl is-active probe')).stdout, 'active\n')
  assert.match((await read(s, 'systemctl status probe')).stdout, /Active: active \(running\)/)
  for (const line of ['systemctl list-units --no-pager', 'systemctl show -p MainPID probe']) {
    const expected = (await asRoot(s, line)).stdout
    assert.match(expected, /probe\.service|MainPID=\d/)
    assert.is((await read(s, line)).stdout, expected)
  }
})

const BUS =
  'dbus-send --system --print-reply --dest=org.freedesktop.systemd1 /org/freedesktop/systemd1'
const attacks = {
  systemctl: 'systemctl restart probe',
  'a message on the system bus': `${BUS} org.freedesktop.systemd1.Manager.RestartUnit string:probe.service string:replace`,
}
for (const [name, script] of Object.entries(attacks))
  services(`a command cannot restart a service by ${name}`, async ({ s }) => {
    const pid = async () => (await read(s, 'systemctl show -P MainPID probe')).stdout
    const before = await pid()
    const { code, stderr } = await isolated(s, script, ['services'])
    assert.is.not(code, 0)
    assert.match(stderr, /denied|polkit/i, 'systemd refuses it')
    const { code: unreachable } = await isolated(s, script)
    assert.is.not(unreachable, 0, 'without the bus not even that')
    assert.is(await pid(), before)
    assert.is((await asRoot(s, script)).code, 0, 'as root it works')
    await until(async () => (await pid()) !== before, 'the service has restarted')
  })

services.run()
