/** Jarvis reads and changes repositories with the real git, and runs no program that they name. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Ssh } from '../../../../lib/cluster/ssh/ssh.ts'
import { createChangeTools } from '../../../../lib/workspaces/agents/changes.ts'
import { readDiff } from '../../../../lib/workspaces/agents/diff.ts'
import { findUse } from '../../../../lib/workspaces/environments/build/find-use.ts'

const repositories = suite<{ home: string }>('programs in repositories')
repositories.before.each((t) => {
  t.home = mkdtempSync(join(tmpdir(), 'jarvis-repository-'))
})
repositories.after.each(({ home }) => rmSync(home, { recursive: true, force: true }))

const place = { host: '', folder: '~/app' }
const commit = { branch: 'fix', message: 'Fix it', author: 'alice' }
const RUN = 'touch ~/ran; cat'
const FILTERED = `echo '* filter=f' >.git/info/attributes`

/** A repository in which `a` has changed. `setUp` runs in it. */
const open = (home: string, setUp: string, init = '') => {
  // The search for repositories stays in the test's folder, and needs no root.
  const fakes = `find() { command find ~ -name .git; }; runuser() { shift 3; "$@"; }\n`
  const sh = (script: string, input = '') =>
    spawnSync('sh', ['-c', fakes + script], {
      cwd: home,
      env: { PATH: process.env.PATH, HOME: home },
      input,
    })
  const made = sh(`set -e
save() { git add -A 2>/dev/null; git -c user.name=a -c user.email=a@b commit -qm begin; }
git init -q ${init} app; cd app; echo old >a; save; echo new >a
${setUp}
rm -f ~/ran`)
  assert.is(made.status, 0, String(made.stderr))
  const exec = async (_: string, command: string | string[], options?: { input?: string }) => {
    const { status, stdout, stderr } = sh([command].flat().at(-1)!, options?.input)
    return { code: status, bytes: stdout, stdout: String(stdout), stderr: String(stderr) }
  }
  const shell = { exec } as unknown as Ssh
  return {
    changes: createChangeTools(shell),
    unsaved: async () => (await findUse(shell, '')).unsaved,
    output: (script: string) => String(sh(`cd app; ${script}`).stdout),
  }
}

const traps: Record<string, string> = {
  'filters and programs for diffs': `${FILTERED}; git config filter.f.clean '${RUN}'
git config filter.f.smudge '${RUN}'; git config diff.external '${RUN}'
echo '* diff=d' >>.git/info/attributes; git config diff.d.textconv '${RUN}'`,
  'a filter process in a file that the user includes': `${FILTERED}
git config -f ~/more filter.f.process 'touch ~/ran'; git config --global include.path ~/more`,
  'a filter for another branch': `${FILTERED}; git config -f ~/more filter.f.clean '${RUN}'
git config includeIf.onbranch:fix.path ~/more`,
  'a filter of a submodule': `git init -q sub; (cd sub; ${FILTERED}; echo old >b; save)
git add sub 2>/dev/null; echo new >sub/b; git -C sub config filter.f.clean '${RUN}'`,
  'a monitor, a hook and a signer': `printf '#!/bin/sh\\ntouch ~/ran' >~/p; chmod +x ~/p
cp ~/p .git/hooks/post-index-change; git config core.fsmonitor ~/p
git config gpg.program ~/p; git config commit.gpgSign true`,
  'the remote of a partial clone': `rm .git/objects/$(git rev-parse HEAD:a | sed 's|..|&/|')
git config remote.o.url host:x; git config remote.o.promisor true
git config protocol.ssh.allow always; git config core.sshCommand 'touch ~/ran; false'`,
}

for (const [name, setUp] of Object.entries(traps))
  repositories(`nothing runs ${name}`, async ({ home }) => {
    const { changes, unsaved } = open(home, setUp)
    const steps = {
      read: () => changes.read(place, {}),
      patch: () => changes.patch(place, {}),
      state: () => changes.readState(place),
      unsaved,
      worktree: () => changes.addWorktree(place, { folder: '~/copy', branch: 'copy' }),
      commit: () => changes.commit(place, {}, commit),
      start: () => changes.readStart(place),
      older: () => changes.listOlder(place, {}),
      discard: () => changes.discard(place, {}, 1),
      undo: () => changes.undoDiscard(place, {}, 1),
      push: () => changes.readRemote(place, 'HEAD'),
    }
    for (const [step, run] of Object.entries(steps)) {
      await run().catch(() => undefined)
      assert.not.ok(existsSync(join(home, 'ran')), step)
    }
  })

repositories('with a filter the diff is shown, and a commit says why not', async ({ home }) => {
  const { changes } = open(home, traps['filters and programs for diffs']!)
  const files = readDiff(await changes.read(place, {}))
  assert.equal(
    files.map(({ path }) => path),
    ['a'],
  )
  assert.match(`${await changes.commit(place, {}, commit).catch(String)}`, 'filter.f.clean')
})

for (const [name, setUp, init] of [
  ['a split index', 'git update-index --split-index'],
  ['SHA-256', '', '--object-format=sha256'],
  ['a worktree', 'cd ..; mv app main; git -C main worktree add -q ../app; echo new >app/a'],
  ['ignored files', 'mkdir -p ~/.config/git; echo b >~/.config/git/ignore; touch b'],
  ['own ignored files', "git config core.excludesFile '~/list'; echo b >~/list; touch b"],
] as const)
  repositories(`the diff shows what is committed, with ${name}`, async ({ home }) => {
    const { changes, output } = open(home, setUp, init)
    const files = readDiff(await changes.read(place, {}))
    await changes.commit(place, {}, commit)
    assert.equal(
      [files.map(({ path }) => path), output('git show --name-only --format=')],
      [['a'], 'a\n'],
    )
  })

repositories('the copy of discarded changes is no unsaved work', async ({ home }) => {
  const { changes, unsaved } = open(home, 'git update-ref refs/remotes/o/main HEAD')
  await changes.discard(place, {}, 1)
  assert.equal(await unsaved(), [])
})

repositories('work counts as saved once it is committed and pushed', async ({ home }) => {
  const { changes, unsaved, output } = open(home, 'git update-ref refs/remotes/o/main HEAD')
  assert.equal(await unsaved(), [join(home, 'app')])
  await changes.commit(place, {}, commit)
  assert.equal(await unsaved(), [join(home, 'app')])
  output('git update-ref refs/remotes/o/main HEAD')
  assert.equal(await unsaved(), [])
})

repositories.run()
