/** Which places can isolate commands: tested once, explained, and tested again after a while. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { missingFor, SANDBOX_CHECK } from '../../../lib/cluster/ssh/check-sandbox.ts'
import { createCommandPolicy } from '../../../lib/safety/commands/command-policy.ts'
import { type CommandResult, prepareCommand } from '../../../lib/tools/nodes/command-tool.ts'
import { createSandboxes } from '../../../lib/tools/sandboxes.ts'

const sandboxes = suite('sandboxes')

const result = (given: Partial<CommandResult> = {}): CommandResult => ({
  stdout: '',
  stderr: '',
  code: 0,
  signal: null,
  timedOut: false,
  cancelled: false,
  truncated: false,
  lost: false,
  ...given,
})
/** As Debian 12, `pct exec` and a guest agent report it. */
const NO_UNSHARE = 'env: ‘unshare’: No such file or directory'

sandboxes('the reason and the next step follow from what the host said', () => {
  const errors: [string, RegExp, RegExp][] = [
    [NO_UNSHARE, /unshare is missing/, /util-linux/],
    ['lxc-attach: 303: … - Failed to exec "unshare"', /unshare is missing/, /util-linux/],
    ['unshare: failed to execute perl: No such file or directory', /perl is missing/, /perl/],
    ["unshare: can't execute 'perl': No such file or directory", /perl is missing/, /perl/],
    ['sandbox: setpriv: No such file or directory', /no complete setpriv/, /util-linux/],
    ['setpriv: unrecognized option: reuid=65533', /no complete setpriv/, /util-linux/],
    ['unshare: unshare failed: Operation not permitted', /namespaces/, /root/],
    ['sandbox: mount /run: Permission denied', /namespaces/, /nesting/],
    ['sandbox: mount_setattr: Function not implemented', /kernel is too old/, /5\.12/],
    ['cat: /proc/1/stat: No such file or directory', /hides the processes/, /hidepid/],
  ]
  for (const [stderr, why, next] of errors) {
    const missing = missingFor({ code: 1, stderr })!
    assert.match(missing.why, why)
    assert.match(missing.next, next)
  }
  assert.is(missingFor({ code: 0, stderr: '' }), undefined)
})

sandboxes('a place is tested once; if it lacks something, again after ten minutes', async () => {
  let now = 0
  let tests = 0
  let answer = result({ code: 127, stderr: NO_UNSHARE })
  const known = createSandboxes({ clock: { now: () => now } })
  const ask = () =>
    known.missingAt('ssh pve', async (words) => {
      assert.equal(words, SANDBOX_CHECK)
      tests += 1
      return answer
    })
  assert.match((await ask())!.why, /unshare/)
  now = 599_000
  assert.ok(await ask())
  assert.is(tests, 1)
  now = 600_000
  answer = result()
  assert.is(await ask(), undefined)
  now = 1e9
  assert.is(await ask(), undefined)
  assert.is(tests, 2)
  known.forget('ssh pve')
  await ask()
  assert.is(tests, 3)
})

sandboxes('no answer is not remembered, and no command runs', async () => {
  const known = createSandboxes({ clock: { now: () => 0 } })
  const lost = known.missingAt('ssh pve', async () => result({ code: null, lost: true }))
  await lost.then(
    () => assert.unreachable(),
    (error) => assert.match(error.message, /No answer from ssh pve/),
  )
  assert.is(await known.missingAt('ssh pve', async () => result()), undefined)
})

sandboxes(
  'a command whose sandbox fails does not count as run, and the place is tested again',
  async () => {
    const known = createSandboxes({ clock: { now: () => 0 } })
    const started: string[][] = []
    const run = async (words: string[]) => {
      started.push(words)
      const stderr = 'unshare: unshare failed: No space left on device\n'
      return started.length === 1 ? result() : result({ code: 0, stderr })
    }
    const prepared = await prepareCommand({
      maskKnown: (text) => text,
      where: 'pve',
      targets: [],
      state: '',
      via: 'ssh pve',
      verdict: createCommandPolicy().judge('cat /etc/hosts | wc -l'),
      sandboxes: known,
      run,
    })
    const { signal } = new AbortController()
    await prepared.read!({ stopped: signal, closing: signal }).then(
      () => assert.unreachable('an empty answer is not the truth'),
      (error) => {
        assert.match(
          error.message,
          /did not run, because it could not be isolated: unshare.*No space/,
        )
        assert.match(error.next, /jarvis doctor/)
      },
    )
    await known.missingAt('ssh pve', run)
    assert.is(started.length, 3)
  },
)

sandboxes.run()
