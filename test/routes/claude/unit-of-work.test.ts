/** A run's own changes with the real git: review, commit, push and discard; and what makes supervising light. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import { resolvedShape } from '../../../lib/workspaces/environments/files/schema.ts'
import { person } from '../../support/actions.ts'
import { createLocalShell } from '../../support/local-shell.ts'
import { asks, ends, playedClaude, start } from '../../support/played-claude.ts'
import { approveCall } from '../../support/run-job.ts'
import { openTestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const test = suite('a run as a unit of work')
const shell = createLocalShell()
const settings = resolvedShape.parse({ claude: { workdir: '~/app', auth: 'login' } }).claude
const t = {}
test.before(async () => {
  t.jarvis = await openTestJarvis({
    claude: { targets: [{ name: 'box', host: 'box', settings }], shell },
  })
})
test.after(async () => {
  await t.jarvis.close()
  shell.close()
})

const SAVE = 'git -c user.name=dev -c user.email=dev@localhost commit -qam'
const sh = async (script) => (await shell.exec('', `cd ~/app; ${script}`)).stdout
test.before.each(() =>
  sh(`cd; rm -rf app remote; git init -q --bare -b main remote; git init -q -b main app; cd app
seq 30 >list; git add .; ${SAVE} begin; git remote add origin ~/remote; git push -q origin main`),
)

const call = (tool, args) => t.jarvis.tools.call({ tool, args, caller: person })
const planOf = async (tool, args) => t.jarvis.tools.dryRun({ tool, args, caller: person })
const ended = (id) =>
  until(() => t.jarvis.claude.run(id).endedAt && t.jarvis.jobs.list({ kind: 'claude' })[0].endedAt)
const begin = async (beats, more) => {
  shell.install('claude', playedClaude(['in', 'in', start, ...beats]))
  const { data, text } = await call('claude_dispatch', {
    environment: 'box',
    prompt: 'Go.',
    ...more,
  })
  assert.ok(data, text)
  return data.run
}
const run = async (script, more) => {
  const id = await begin([{ sh: script }, ends()], more)
  await ended(id)
  return id
}
const filesOf = async (id) => (await t.jarvis.claude.review.read(id)).files.map(({ path }) => path)
const pageAt = async (path) => (await t.jarvis.get(path, 'alice', 'text/html')).text()
const commit = (id) => call('claude_commit', { run: id, branch: 'jarvis/work', message: 'Work' })
const push = async (id, branch) =>
  t.jarvis.claude.review.push(id, (await t.jarvis.claude.review.read(id)).commit, branch)

test('the review has the commits of the run, lacks the files of the owner, and stays', async () => {
  await sh('echo mine >mine')
  const id = await run(`echo 31 >>list; ${SAVE} own; echo new >new`)
  assert.equal(await filesOf(id), ['list', 'new'])
  await sh('git switch -qc later; cd; rm -rf app')
  const { branch } = await t.jarvis.claude.review.read(id)
  assert.equal([branch, await filesOf(id)], ['main', ['list', 'new']])
  assert.match(await t.jarvis.claude.review.patch(id), /\+31\n.*\+new\n/s)
})

test('a resume adds to the review, and its commit leaves out what the owner has staged', async () => {
  await sh('echo mine >mine; git add mine')
  const id = await run('echo a >a', undefined)
  const next = await run('rm list', { resume: id })
  assert.equal(await filesOf(next), ['a', 'list'])
  assert.is((await commit(next)).state, 'done')
  assert.is(await sh('git show --name-status --format=; git status -s'), 'A\ta\nD\tlist\nA  mine\n')
})

test('discard drops the files and commits of the run, and keeps all else', async () => {
  await sh('echo mine >mine; sed -i 1s/.*/before/ list')
  const id = await run(
    `echo new >new; git add new; ${SAVE.replace('-qam', '-qm')} own; sed -i 15s/.*/run/ list`,
  )
  await sh('sed -i 30s/.*/after/ list')
  const { plan } = await planOf('claude_discard', { run: id })
  assert.equal(
    plan.listings.map(({ lines }) => lines),
    [['list', 'new'], ['own']],
  )
  await t.jarvis.claude.review.discard(id)
  assert.is(
    await sh('git log --format=%s; git status -s; sed -n "1p;15p;30p" list'),
    'begin\n M list\n?? mine\nbefore\n15\nafter\n',
  )
})

test('discard refuses what it cannot separate from the work of the owner', async () => {
  const id = await run('echo new >new; echo 31 >>list')
  await sh('echo more >>new')
  assert.match(
    await t.jarvis.claude.review.discard(id).catch(String),
    /Nothing was discarded.*new/s,
  )
  assert.is(await sh('cat new; tail -1 list'), 'new\nmore\n31\n')
})

const discard = async (id) => {
  const { state, text } = await approveCall(t.jarvis, 'claude_discard', { run: id })
  assert.is(state, 'done', text)
}
const undo = (id) => call('claude_undo_discard', { run: id })
const IGNORED = 'echo .env >.gitignore; echo mine >.env'
const UPLOADS = `mkdir -p server/uploads; echo code >server/main; echo /server/uploads >.gitignore
git add .; ${SAVE} server; echo mine >'server/uploads/a b'`

for (const [what, before, script, file] of [
  ['calls git init', 'rm -rf .git list; echo mine >notes', 'git init -q', 'notes'],
  ['renames its folder', UPLOADS, 'mv server api', 'api/uploads/a b'],
  ['adds it by force', IGNORED, `git add -f .env; ${SAVE} env`, '.env'],
  ['adds a rule for it', IGNORED, `echo '!.env' >>.gitignore`, '.env'],
  ['rewrites it, and drops its rule', IGNORED, 'sed -i s/x/y/ .env; : >.gitignore', '.env'],
])
  test(`discard keeps a file of the owner if the run ${what}`, async () => {
    await sh(before)
    const id = await run(`${script}; echo new >new`)
    const { plan } = await planOf('claude_discard', { run: id })
    await discard(id)
    assert.is(await sh(`cat '${file}' new api/main`), 'mine\n')
    assert.equal(plan.listings.at(-1).lines, [file])
    assert.is((await undo(id)).state, 'done')
    assert.is(await sh(`cat '${file}' new`), 'mine\nnew\n')
  })

test('discard keeps a file that the owner has made between a run and its resume', async () => {
  const first = await run('echo .env >.gitignore')
  await sh('echo mine >.env')
  await discard(await run('mv .env moved', { resume: first }))
  assert.is(await sh('git status -s; cat moved'), '?? moved\nmine\n')
})

test('undo brings back all edits and commits from the time of the run, also those of the owner', async () => {
  const id = await run(`echo 31 >>list; ${SAVE} owner; echo 32 >>list; head -c 99 /bin/sh >binary`)
  const readAll = () => sh('git log --format=%H; git status -s; cksum *')
  const before = await readAll()
  assert.is((await undo(id)).state, 'refused')
  await discard(id)
  // Jarvis repeats a discard if it was killed before it could store the outcome.
  await t.jarvis.claude.review.discard(id)
  assert.is(await sh('git log --format=%s; git status -s'), 'begin\n')
  await sh('git reflog expire --expire=now --all; git gc -q --prune=now')
  const path = paths.claudeAction(id, 'undo-discard')
  assert.match(await pageAt(paths.claudeChanges(id)), path)
  assert.is((await t.jarvis.post(path, { as: 'alice', form: {} })).status, 303)
  await until(() => t.jarvis.tools.running().length === 0)
  assert.is(await readAll(), before)
})

test('undo overwrites no later file, and drops no later commit', async () => {
  const id = await run(`echo new >new; git add new; ${SAVE} own`)
  await discard(id)
  await sh(`echo 31 >>list; ${SAVE} later; echo mine >new`)
  assert.equal([(await undo(id)).state, await sh('cat new; rm new')], ['failed', 'mine\n'])
  await undo(id)
  assert.is(await sh('git log --format=%s; cat new'), 'later\nbegin\nnew\n')
})

test('older commits of a branch to which the run has switched are not dropped', async () => {
  await sh(
    `git switch -qc old; echo 31 >>list; GIT_COMMITTER_DATE=2020-01-01T00:00 ${SAVE} old; git switch -q main`,
  )
  assert.equal(await t.jarvis.claude.review.listDropped(await run('git switch -q old')), [])
})

test('a push names its remote, warns of the default branch, and is never forced', async () => {
  const id = await run('echo new >new')
  assert.match((await call('claude_push', { run: id, branch: 'x' })).text, 'has no commit')
  await commit(id)
  assert.match(
    await pageAt(paths.claudeChanges(id)),
    /name="branch"[^>]*value="jarvis\/work".*Push…/s,
  )
  const { plan, verdict } = await planOf('claude_push', { run: id, branch: 'jarvis/work' })
  assert.equal([verdict.verdict, plan.warnings, plan.listings[0].lines], ['ask', [], ['Work']])
  assert.match(
    (await planOf('claude_push', { run: id, branch: 'main' })).plan.warnings[0],
    'default branch',
  )
  await push(id, 'jarvis/work')
  assert.is(
    await sh('git -C ~/remote log --all --format=%s%d'),
    'Work (jarvis/work)\nbegin (HEAD -> main)\n',
  )
  assert.equal(await t.jarvis.claude.review.listDropped(id), [])

  await sh(`git switch -q main; echo 31 >>list; ${SAVE} other; git push -q origin main:taken`)
  assert.match(await push(id, 'taken').catch(String), /rejected/)
  assert.is(await sh('git -C ~/remote log -1 --format=%s taken'), 'other\n')
  await sh('git config credential.helper "!touch ~/ran"')
  assert.match(await push(id, 'more').catch(String), 'credential.helper could run a program')
})

test('a folder without a repository is named, and a new repository counts whole', async () => {
  await sh('rm -rf .git')
  const id = await run('touch new')
  assert.is(t.jarvis.claude.run(id).state, 'done')
  assert.match(await pageAt(paths.claudeRun(id)), 'There is no git repository')
  assert.equal(await filesOf(await run('git init -q')), ['list', 'new'])
})

test('a diff of 50 MB lists all files, and can be committed', async () => {
  const id = await run(
    'yes "A line of fifty characters, of which there are many" | head -c 50000000 >big; echo z >z',
  )
  const { files, isCut } = await t.jarvis.claude.review.read(id)
  assert.equal([files.map(({ path }) => path), isCut], [['big', 'z'], true])
  assert.match(await t.jarvis.claude.review.patch(id).catch(String), 'larger than 10 MB')
  assert.is((await commit(id)).state, 'done')
})

test('"Allow for this run" covers the same command and the visible files of the folder', async () => {
  const folder = start.out.cwd
  const edit = (id, file) => [
    asks(id, 'Edit', { file_path: `${folder}/${file}`, old_string: 'a\nb', new_string: 'a\n••••' }),
    'in',
  ]
  const bash = (id, command) => [asks(id, 'Bash', { command }), 'in']
  const id = await begin([
    ...[bash('q1', 'make'), bash('q2', 'make'), bash('q3', 'make install')].flat(),
    ...[edit('q4', 'a'), edit('q5', 'src/b'), edit('q6', '.git/config'), edit('q7', '../c')].flat(),
    ends(),
  ])
  const asked = []
  for (const answer of ['allow-run', 'refuse', 'allow-run', 'refuse', 'refuse']) {
    await until(() =>
      t.jarvis.claude.openQuestions().some(({ request }) => !asked.includes(request)),
    )
    const [{ request }] = t.jarvis.claude.openQuestions()
    if (request === 'q4')
      assert.match(
        await pageAt(paths.claudeRun(id)),
        /class="removed">- b.*Allow edits for this run/s,
      )
    asked.push(request)
    await call('claude_answer', { run: id, question: request, answer })
  }
  await ended(id)
  assert.equal(asked, ['q1', 'q3', 'q4', 'q6', 'q7'])
})

test('a plan is text, a message waits for the end, and a subscription counts no dollars', async () => {
  await sh('echo "Use tabs." >CLAUDE.md')
  const id = await begin([
    asks('q', 'ExitPlanMode', { plan: '- First **this**' }),
    'in',
    ends({}, 5),
  ])
  await until(() => t.jarvis.claude.openQuestions().length > 0)
  await call('claude_dispatch', { environment: 'box', resume: id, prompt: 'Then test it.' })
  assert.match(
    await pageAt(paths.claudeRun(id)),
    /<strong>this<\/strong>.*waits for the end of the run: Then test it/s,
  )
  assert.match(await sh('cat ~/args'), /Use tabs\./)
  assert.not.match(await sh('cat ~/args'), 'max-budget')
  await call('claude_answer', { run: id, question: 'q', answer: 'allow' })
  await until(() => t.jarvis.claude.list()[0].id > id)
  const [next, first] = t.jarvis.claude.list()
  assert.equal(
    [next.options.prompt, next.options.resumes, first.usd, first.queued],
    ['Then test it.', id, 0, undefined],
  )
  await t.jarvis.claude.stop(next.id)
  await ended(next.id)
})

test.run()
