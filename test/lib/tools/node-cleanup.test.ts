/** The guards of the tools that remove kernels and disable SSH passwords. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { AppError } from '../../../lib/base/errors.ts'
import type { ExecOptions } from '../../../lib/cluster/ssh/ssh.ts'
import { kernels, oldKernels } from '../../../lib/jobs/space/kernels.ts'
import { kernelsRemove } from '../../../lib/tools/cures/root-disk.ts'
import { sshPasswordsOff } from '../../../lib/tools/cures/ssh-passwords.ts'
import type { ActionTool, ToolContext } from '../../../lib/tools/define-tool.ts'
import { fakeClock } from '../../support/clock.ts'
import { recorded } from '../../support/recordings.ts'
import { calmEvening } from '../../support/snapshots.ts'

type Answer = (line: string, options: ExecOptions) => string

const prepare = (tool: ActionTool, answer: Answer) => {
  const exec = async (_: string, command: string | string[], options: ExecOptions) => ({
    ...{ code: 0, stderr: '' },
    stdout: answer([command].flat().join(' '), options),
  })
  const ssh = { host: (name: string) => ({ name }), exec }
  const context = { ssh, clock: fakeClock(), snapshot: calmEvening } as unknown as ToolContext
  return tool.prepare(context, { node: 'pve' })
}

test('running, pinned, held and newest kernels stay', () => {
  const old = (found: Parameters<typeof oldKernels>[0]) => oldKernels(found).map((k) => k.version)
  // Running: 6.14.8-2. Pinned: 6.14.11-1. Held: 6.14.8-1.
  const found = kernels.parse(recorded('dpkg/kernels'))
  assert.equal(old(found), ['6.14.11-2-pve', '6.8.12-4-pve', '5.15.30-2-pve'])
  assert.not.match(old({ ...found, needed: [] }).join(), /6\.14\.11-(?:10|9)-|6\.8\.12-15/)
})

test('no kernel is removed if apt would remove anything else, or tells nothing', async () => {
  const whyNot = async (plan: string) =>
    (
      await prepare(kernelsRemove, (line) =>
        line.startsWith('apt-get') ? plan : recorded('dpkg/kernels'),
      )
    ).whyNot
  assert.is(await whyNot(recorded('apt/purge-more')), 'apt would also change my-driver.')
  assert.match((await whyNot(''))!, 'apt cannot plan')
})

/** A node on which only so many new logins work. */
const withLogins =
  (logins: number, sent: string[] = []): Answer =>
  (line, { isFresh }) => {
    if (isFresh && logins-- <= 0) throw new AppError('unauthorized', 'pve refuses the login.')
    sent.push(line)
    return recorded('sshd/passwords')
  }

test('passwords stay on unless a new login with the key works', async () => {
  assert.match((await prepare(sshPasswordsOff, withLogins(0))).whyNot!, 'passwords stay on')
})

test('passwords come back if the login fails after the change', async () => {
  const sent: string[] = []
  const { signal } = new AbortController()
  const action = await prepare(sshPasswordsOff, withLogins(1, sent))
  const { outcome } = await action.run({ stopped: signal, closing: signal })
  assert.equal(await outcome, {
    result: 'failed',
    text: 'pve refuses the login. The change was undone',
  })
  assert.equal(sent.slice(-3), [
    'rm -f /etc/ssh/sshd_config.d/00-jarvis.conf',
    '/usr/sbin/sshd -t',
    'systemctl try-restart ssh',
  ])
})

test.run()
