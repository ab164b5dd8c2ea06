/** Claude Code from the page: a task, a question on the phone, the changes, a commit, and who may what. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import type { ClaudeTarget } from '../../../lib/workspaces/agents/types.ts'
import { resolvedShape } from '../../../lib/workspaces/environments/files/schema.ts'
import * as schemas from '../../../routes/claude/schemas.ts'
import { createLocalShell, type LocalShell } from '../../support/local-shell.ts'
import {
  asks,
  type Beat,
  ends,
  playedClaude,
  says,
  start,
  uses,
} from '../../support/played-claude.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'
import { readField, readOutcome } from '../../support/visitor.ts'

const target: ClaudeTarget = {
  name: 'dev-web',
  host: 'dev-web',
  settings: resolvedShape.parse({
    claude: { workdir: '~/app', auth: 'login', prompts: { tests: 'Run the tests.' } },
  }).claude!,
}

const claude = suite<{ jarvis: TestJarvis; shell: LocalShell }>('claude pages')
claude.before(async (t) => {
  t.shell = createLocalShell()
  const app = join(t.shell.home, 'app')
  mkdirSync(app)
  writeFileSync(join(app, 'old.txt'), 'one\ntwo\n')
  const git = (...args: string[]) => execFileSync('git', args, { cwd: app, stdio: 'pipe' })
  git('init', '-q', '-b', 'main')
  git('add', '.')
  git('-c', 'user.name=dev', '-c', 'user.email=dev@localhost', 'commit', '-q', '-m', 'begin')
  t.jarvis = await openTestJarvis({ claude: { targets: [target], shell: t.shell } })
})
claude.after(async (t) => {
  await t.jarvis.close()
  t.shell.close()
})

const play = (shell: LocalShell, beats: Beat[]) =>
  shell.install('claude', playedClaude(['in', 'in', ...beats]))
const page = async (jarvis: TestJarvis, path: string) =>
  (await jarvis.get(path, 'alice', 'text/html')).text()
const newest = (jarvis: TestJarvis) => jarvis.claude.list({ limit: 1 })[0]!
const begin = async (jarvis: TestJarvis, prompt = 'Fix the photos.') => {
  const form = { environment: 'dev-web', prompt, budgetUsd: '', maxTurns: '', model: '' }
  const answer = await jarvis.post(paths.claude(), { as: 'alice', form })
  assert.is(answer.status, 303, await answer.text())
  return newest(jarvis).id
}
const ended = (jarvis: TestJarvis, id: number) =>
  until(() => jarvis.claude.run(id).endedAt !== undefined)

claude('a task, a question, allow, done, the changes, a commit: all by plain forms', async (t) => {
  const { jarvis, shell } = t
  play(shell, [
    start,
    says('The image library is <b>missing</b>.'),
    uses('Bash', { command: 'npm install sharp' }),
    asks('q1', 'Bash', { command: 'npm install sharp' }),
    'in',
    { sh: 'printf "one\\n2\\n" >old.txt; echo new >new.txt' },
    ends(),
  ])
  const id = await begin(jarvis)
  assert.is(jarvis.claude.run(id).startedBy, 'alice')
  await until(() => jarvis.claude.run(id).state === 'waiting')
  const asked = await page(jarvis, paths.claudeRun(id))
  assert.match(asked, /Claude wants to run a command[\s\S]*npm install sharp/)
  assert.match(asked, /data-state="running"><time[^>]*>\d\d:\d\d</)
  assert.match(asked, /is &lt;b&gt;missing/)
  assert.match(await page(jarvis, paths.claude()), /It needs an answer from you/)

  const form = { question: 'q1', answer: 'allow', text: '' }
  const given = await jarvis.post(paths.claudeAction(id, 'answer'), { as: 'alice', form })
  assert.is(given.status, 303, await given.text())
  await ended(jarvis, id)
  assert.is(jarvis.claude.run(id).state, 'done')
  assert.match(await page(jarvis, paths.claudeRun(id)), /allowed by alice/)

  const changes = await page(jarvis, paths.claudeChanges(id))
  assert.match(changes, /2 files, \+2 −1, on main/)
  assert.match(changes, /<tr class="removed"><td>2<\/td><td><\/td><td><pre>- two/)
  const patch = await (await jarvis.get(paths.claudeChanges(id, 'patch'))).text()
  assert.match(patch, /^diff --git a\/new\.txt b\/new\.txt/)

  const commit = { branch: 'jarvis/photos', message: 'Fix the photos' }
  const done = await jarvis.post(paths.claudeAction(id, 'commit'), { as: 'alice', form: commit })
  assert.is(done.status, 303, await done.text())
  await until(() => jarvis.tools.running().length === 0)
  const log = (await shell.exec('', 'cd ~/app; git log -1 --format="%s %an %D"; git status -s'))
    .stdout
  assert.is(log, 'Fix the photos alice HEAD -> jarvis/photos\n')
})

claude('the role view sees no command, in no form of any page', async ({ jarvis, shell }) => {
  const command = 'deploy hunter2'
  play(shell, [
    start,
    says(`I will run \`${command}\` for \`app.ts\`.`),
    uses('Read', { file_path: '/app/notes.md' }, 'read'),
    uses('Bash', { command }),
    asks('q1', 'Bash', { command }),
    asks('q2', 'mcp__shell__run', { line: command }),
    'in',
    'in',
    ends({ result: `I ran \`${command}\`.` }),
  ])
  const id = await begin(jarvis, 'Use mysql -phunter2 for it.')
  const pages = [paths.claude(), paths.claudeRun(id), paths.claudeChanges(id)]
  const actions = jarvis.tools.since(0).map((action) => `/api/actions/${action.id}`)
  const others = ['/', '/approvals', '/environments', '/events', ...actions]
  const seen = async (as: 'view' | 'alice') => {
    const found = new Set<string>()
    for (const path of [...pages, ...others])
      for (const accept of ['text/html', 'text/plain', 'application/json'])
        if ((await (await jarvis.get(path, as, accept)).text()).includes('hunter2')) found.add(path)
    return [...found]
  }
  await until(() => jarvis.claude.openQuestions().length === 2)
  assert.equal(await seen('view'), [])
  assert.equal((await seen('alice')).slice(0, 2), pages.slice(0, 2))
  const text = await (await jarvis.get(paths.claudeRun(id), 'view', 'text/plain')).text()
  assert.match(text, /`app\.ts`.*Read \/app\/notes\.md.*Run a hidden command/s)
  for (const question of ['q1', 'q2']) {
    const form = { question, answer: 'refuse', text: `Not ${command}.` }
    const refused = await jarvis.post(paths.claudeAction(id, 'answer'), { as: 'alice', form })
    assert.is(refused.status, 303)
  }
  await ended(jarvis, id)
  assert.equal(await seen('view'), [])
})

claude('a machine may refuse, but what it allows waits for a person', async (t) => {
  const { jarvis, shell } = t
  play(shell, [
    start,
    asks('q1', 'Write', { file_path: '/x' }),
    'in',
    asks('q2', 'Write', {}),
    'in',
    ends(),
  ])
  const id = await begin(jarvis)
  await until(() => jarvis.claude.openQuestions().length === 1)
  const json = { question: 'q1', answer: 'allow' }
  const path = paths.claudeAction(id, 'answer')
  const allowed = await jarvis.post(path, { json })
  assert.is(allowed.status, 202, await allowed.text())
  assert.is(jarvis.claude.openQuestions().length, 1)
  const refused = await jarvis.post(path, { json: { ...json, answer: 'refuse', text: 'No.' } })
  assert.is(refused.status, 200, await refused.text())
  await until(() => jarvis.claude.openQuestions()[0]?.request === 'q2')
  const again = await jarvis.post(path, { json: { ...json, answer: 'refuse' } })
  assert.is(again.status, 409, 'it was answered already')
  await jarvis.post(path, { json: { question: 'q2', answer: 'refuse' } })
  await ended(jarvis, id)
})

claude('a question is an approval: where it is answered first counts', async (t) => {
  const { jarvis, shell } = t
  const command = 'npm install left-pad'
  play(shell, [
    start,
    ...['q1', 'q2'].flatMap((q) => [asks(q, 'Bash', { command }), 'in' as const]),
    ends(),
  ])
  const waits = () => jarvis.safety.approvals.waiting().filter((a) => a.tool === 'claude_answer')
  const id = await begin(jarvis)
  await until(() => waits().length === 1)
  assert.is(waits()[0]!.label, 'Bash npm install left-pad, in dev-web')
  assert.is(waits()[0]!.reason, 'to finish the task')
  const form = { question: 'q1', answer: 'allow' }
  await jarvis.post(paths.claudeAction(id, 'answer'), { as: 'alice', form })
  await until(() => waits().some((a) => a.args.question === 'q2'))
  assert.is(waits().length, 1, 'the first is gone')
  await jarvis.post(paths.approvalDeny(waits()[0]!.id), { as: 'alice', form: {} })
  await ended(jarvis, id)
  const answers = jarvis.claude.questions(id).map((q) => [q.answer!.allowed, q.answer!.by])
  assert.equal(answers, [
    [true, 'alice'],
    [false, 'alice'],
  ])
})

claude('discarding asks for an approval, and only then is something lost', async (t) => {
  const { jarvis, shell } = t
  play(shell, [start, { sh: 'echo 3 >old.txt' }, ends()])
  const id = await begin(jarvis)
  await ended(jarvis, id)
  const path = paths.claudeAction(id, 'discard')
  const asked = await jarvis.post(path, { as: 'alice', form: {} })
  assert.is(asked.status, 307)
  assert.is((await shell.exec('', 'cat ~/app/old.txt')).stdout, '3\n')
  const [approval] = jarvis.safety.approvals.waiting().filter((a) => a.tool === 'claude_discard')
  assert.match(JSON.stringify(approval?.plan), /old\.txt/)
})

claude('comments on files become the next prompt in the same session', async (t) => {
  const { jarvis, shell } = t
  play(shell, [start, ends()])
  const before = newest(jarvis)
  const form = { file0: 'old.txt', comment0: 'Keep the second line.', file1: 'b', comment1: '' }
  const answer = await jarvis.post(paths.claudeAction(before.id, 'resume'), { as: 'alice', form })
  assert.is(answer.status, 303, await answer.text())
  const run = newest(jarvis)
  assert.is(run.session, before.session)
  assert.is(run.options.prompt, 'About old.txt: Keep the second line.')
  await ended(jarvis, run.id)

  const resume = (form) => jarvis.post(paths.claudeAction(run.id, 'resume'), { as: 'alice', form })
  assert.is((await resume({ file0: 'old.txt', comment0: ' ' })).status, 422)
  play(shell, [start, ends()])
  await resume({ again: 'yes', budgetUsd: '0.10' })
  const { id, options } = newest(jarvis)
  assert.equal([options.prompt, options.budgetUsd], [before.options.prompt, 0.1])
  await ended(jarvis, id)
})

claude('mistakes are shown in the form with what was typed', async ({ jarvis }) => {
  const form = { environment: 'dev-webb', prompt: 'Hello', budgetUsd: '3' }
  const shown = await jarvis.visit().post(paths.claude(), paths.claude(), form)
  assert.match(readOutcome(shown), /Did you mean dev-web\?/)
  assert.equal([readField(shown, 'prompt'), readField(shown, 'budgetUsd')], [['Hello'], ['3']])
  assert.match(await page(jarvis, paths.claude({ saved: 'tests' })), />Run the tests\.<\/textarea>/)
})

claude('JSON and text say the same; viewers cannot act', async ({ jarvis }) => {
  const run = newest(jarvis)
  const read = async (path: string) => (await jarvis.get(path)).json()
  for (const [path, shape] of [
    [paths.claude(), schemas.runs()],
    [paths.claudeRun(run.id), schemas.runDetail()],
    [paths.claudeChanges(run.id), schemas.changes()],
  ] as const) {
    const got = shape.safeParse(await read(path))
    assert.ok(got.success, `${path}: ${got.error?.message}`)
  }
  const text = await (await jarvis.get(paths.claudeRun(run.id), 'view', 'text/plain')).text()
  assert.match(text, 'dev-web: done, on your subscription')
  const denied = await jarvis.post(paths.claudeAction(run.id, 'stop'), { as: 'view' })
  assert.is(denied.status, 403)
  assert.is((await jarvis.get(paths.claudeRun(999))).status, 404)
})

claude('a subscription logs in by a link and a code', async ({ jarvis, shell }) => {
  play(shell, [start, ends()])
  await shell.exec('', 'touch ~/logged-out')
  const refused = await begin(jarvis)
  await ended(jarvis, refused)
  assert.match(jarvis.claude.run(refused).text!, /not logged in at Anthropic. Log it in on/)

  const send = (step: string, code = '') =>
    jarvis.post(paths.claudeLogin(), { as: 'alice', form: { environment: 'dev-web', step, code } })
  assert.match(await (await send('finish', 'good#x')).text(), /no longer waits for a code/)
  assert.is((await send('begin')).status, 303)
  assert.match(await (await send('begin')).text(), /Another login of dev-web is in progress/)
  const shown = await page(jarvis, paths.claudeLogin('dev-web'))
  assert.match(shown, /href="https:\/\/claude\.com\/cai\/oauth/)
  assert.not.match(shown, /evil/)
  assert.match(await (await send('finish', 'good')).text(), /only a part of the code/)
  assert.match(await (await send('finish', 'bad#x')).text(), /invalid code/)
  await send('begin')
  assert.is((await send('finish', 'good#x')).status, 303)
  assert.match(await page(jarvis, paths.claudeLogin('dev-web')), /dev-web is logged in\./)
  assert.is((await jarvis.get(paths.claudeLogin('dev-web'), 'operate')).status, 403, 'a token')
})

claude.run()
