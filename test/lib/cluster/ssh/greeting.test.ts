/** Start-up files of a real host that print something, or end the shell, before the command. */
import * as assert from 'uvu/assert'
import { noSshd, type Sshd, startSshd } from '../../../sshd/servers.ts'
import { suiteNeeding } from '../../../support/requirements.ts'
import { errorOf, type Stage, stage } from './ssh-client.ts'

const greeting = suiteNeeding<{ sshd: Sshd; s: Stage }>('start-up files over ssh', noSshd())
greeting.before(async (t) => {
  t.sshd = await startSshd()
  t.s = await stage({
    hosts: { docker: t.sshd, alice: { ...t.sshd, user: 'alice' } },
    identity: { keyFile: t.sshd.keyFile },
  })
  // Bash reads .bashrc for commands from sshd; the shell of alice does not, so that she can mend it.
  await t.s.ssh.exec('docker', 'cat >~/.bashrc', { input: '[ ! -f /tmp/rc ] || . /tmp/rc\n' })
})
greeting.after(async (t) => {
  t.s.close()
  await t.sshd.stop()
})

const startsWith = ({ ssh }: Stage, script: string) =>
  ssh.exec('alice', 'cat >/tmp/rc', { input: `${script}\n` })

for (const [what, script] of [
  ['a line', 'echo "Welcome to docker01"'],
  ['a text without a line break', 'printf "Last login: today"'],
  ['colours', 'printf "\\033[1;32m docker01 \\033[0m\\n"'],
  ['a drawing', 'head -c 300000 /dev/zero | tr "\\0" x'],
  ['an error', 'echo "fastfetch: no terminal" >&2'],
  ['two lines and a question', 'echo Hello; echo "Continue?"; read -r answer </dev/null'],
] as const)
  greeting(`${what} before the command is no part of its output`, async ({ s }) => {
    await startsWith(s, script)
    const r = await s.ssh.exec('docker', ['printf', '%s', '{"state":"running"}'])
    assert.equal([r.stdout, r.code, r.truncated], ['{"state":"running"}', 0, false])
    // The second command on a connection is started in another way.
    assert.is((await s.ssh.exec('docker', 'cat', { input: 'a b\n' })).stdout, 'a b\n')
  })

for (const script of ['[ -n "$PS1" ] || exit 0', 'exec true'])
  greeting(`${script}: the command did not run, and is not told as done`, async ({ s }) => {
    await startsWith(s, script)
    const error = await errorOf(s.ssh.exec('docker', ['touch', '/tmp/done']))
    assert.match(error.message, 'The shell of docker ended before the command, which did not run.')
    assert.match(error.next ?? '', '~/.bashrc')
    assert.is((await s.ssh.exec('alice', ['test', '-e', '/tmp/done'])).code, 1)
  })

greeting.run()
