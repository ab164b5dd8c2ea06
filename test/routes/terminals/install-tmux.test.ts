/** Installing tmux on a node by a click: a stub of apt-get, on a real sshd, with a real tmux. */

import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import { type Stage, stage } from '../../lib/cluster/ssh/ssh-client.ts'
import type { Sshd } from '../../sshd/servers.ts'
import { suiteNeeding } from '../../support/requirements.ts'
import type { ServedJarvis } from '../../support/served-jarvis.ts'
import { ask, connect, noTerminals, open, openTerminals } from '../../support/terminals.ts'
import { until } from '../../support/until.ts'

/** Waits while /tmp/slow-fetch or /tmp/slow-put exists, and writes its arguments to /tmp/asked. */
const APT_GET = `echo "$DEBIAN_FRONTEND $*" >>/tmp/asked
wait_while() { echo $$ >/tmp/at-$1; while [ -e /tmp/slow-$1 ]; do sleep 0.1; done; }
case "$*" in
  'install -y --download-only tmux') wait_while fetch ;;
  'install -y tmux')
    [ ! -e /tmp/refuse ] || { echo 'E: dpkg was interrupted'; exit 100; }
    wait_while put
    mkdir -p /run/come && ln -s /usr/bin/tmux /run/come/tmux ;;
  *) echo "E: not this: $*"; exit 100 ;;
esac`

type World = { jarvis: ServedJarvis; sshd: Sshd; s: Stage }
const arrival = suiteNeeding<World>('tmux put on a node', noTerminals())
arrival.before(async (t) => {
  Object.assign(t, await openTerminals({ tmux: false, programs: { 'apt-get': APT_GET } }))
  t.s = await stage({ hosts: { pve: t.sshd }, identity: { keyFile: t.sshd.keyFile } })
})
arrival.after(async ({ jarvis, sshd, s }) => {
  s?.close()
  await jarvis?.close()
  await sshd?.stop()
})
const said = async ({ ssh }: Stage, script: string) => (await ssh.exec('pve', script)).stdout
const install = async (jarvis: ServedJarvis) => {
  const answer = await ask(jarvis, paths.tmuxInstall(), { node: 'pve' })
  return { status: answer.status, text: await answer.text() }
}

arrival('STOP during the download ends apt-get, and nothing is installed', async (t) => {
  const { jarvis, s } = t
  await said(s, 'touch /tmp/slow-fetch')
  const action = install(jarvis)
  await until(async () => (await said(s, 'cat /tmp/at-fetch 2>&1')).length < 9, 'it fetches')
  await ask(jarvis, paths.stop())
  const { status, text } = await action
  assert.is(status, 503, text)
  assert.match(text, /cancelled by STOP\. tmux on pve is not installed/)
  const left = 'kill -0 $(cat /tmp/at-fetch) 2>/dev/null && echo lives || echo gone'
  assert.is(await said(s, left), 'gone\n')
  assert.is(await said(s, 'cat /tmp/asked'), 'noninteractive install -y --download-only tmux\n')
  await ask(jarvis, paths.stopRelease())
  await said(s, 'rm /tmp/slow-fetch')
})
arrival('an error of apt-get is reported, and no success', async ({ jarvis, s }) => {
  await said(s, 'touch /tmp/refuse')
  const { status, text } = await install(jarvis)
  assert.is(status, 502, text)
  assert.match(text, /E: dpkg was interrupted\. tmux on pve is not installed/)
  await said(s, 'rm /tmp/refuse')
})
arrival('STOP during the installation lets it finish; terminals survive the server', async (t) => {
  const { jarvis, s } = t
  const before = await open(jarvis)
  const kept = await connect(jarvis, before)
  await kept.isOpen()
  assert.ok(kept.meta.some((m) => m.way === 'kept'))
  await said(s, 'touch /tmp/slow-put')
  const action = install(jarvis)
  await until(async () => (await said(s, 'cat /tmp/at-put 2>&1')).length < 9, 'it is put in')
  await ask(jarvis, paths.stop())
  await said(s, 'rm /tmp/slow-put')
  const { status, text } = await action
  assert.is(status, 200, text)
  assert.match(text, /tmux on pve is installed\. Warnings: STOP was pressed .* completed/)
  await ask(jarvis, paths.stopRelease())
  const again = await install(jarvis)
  assert.match(again.text, /tmux on pve is already installed/)
  const line = await connect(jarvis, await open(jarvis))
  await line.isOpen()
  assert.ok(line.meta.some((m) => m.way === 'tmux'))
  kept.type("echo still-he''re\r")
  await kept.says('still-here')
  await kept.close()
  await line.close()
})
arrival.run()
