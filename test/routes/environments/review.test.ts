/** Changes of environment files pass the guards, and a person sees those of a token before a build. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { lineDiff } from '../../../lib/base/line-diff.ts'
import { createEnvironmentFiles } from '../../../lib/workspaces/environments/files/environment-files.ts'
import { allow, call, person } from '../../support/actions.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { readField, readOutcome } from '../../support/visitor.ts'

const review = suite<{ jarvis: TestJarvis }>('review of environment files')
review.before(async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all', ssh: true })
})
review.after(({ jarvis }) => jarvis.close())

const PLAIN = 'platform: { template: debian-12 }\n'
const SCRIPT = 'on_start: [{ name: extra, run: "echo <b>\\r# hi" }]\n'
const filesOf = (jarvis: TestJarvis) => jarvis.services.environmentFiles
const setLevel = (jarvis: TestJarvis, level: 1 | 3 | 5) =>
  jarvis.safety.settings.set({ level }, 'alice')

/** As the owner does with an editor. */
const put = (jarvis: TestJarvis, name: string, text = PLAIN) => {
  filesOf(jarvis).list()
  writeFileSync(join(jarvis.folder, `environments/${name}.yaml`), text)
}
const send = (jarvis: TestJarvis, as: 'operate' | 'alice', path: string, form = {}) =>
  jarvis.post(`/environments${path}`, { as, form })
const save = (jarvis: TestJarvis, as: 'operate' | 'alice', name: string, text: string) =>
  send(jarvis, as, `/${name}/file`, { text, version: filesOf(jarvis).read(name).version })
const planOf = (jarvis: TestJarvis, file: string, tool = 'environment_create') =>
  jarvis.tools.dryRun({ tool, args: { file }, caller: person })

review.before.each(({ jarvis }) => void setLevel(jarvis, 5))

review('STOP and level 1 refuse each change, and the audit log says why', async ({ jarvis }) => {
  put(jarvis, 'kept')
  const before = filesOf(jarvis).list()
  const statuses = async () => [
    (await send(jarvis, 'operate', '', { name: 'new' })).status,
    (await save(jarvis, 'operate', 'kept', SCRIPT)).status,
    (await send(jarvis, 'operate', '/kept/file/rename', { name: 'new' })).status,
    (await send(jarvis, 'operate', '/kept/file/delete')).status,
  ]
  setLevel(jarvis, 1)
  assert.equal(await statuses(), [409, 409, 409, 409])
  await jarvis.post('/stop', { as: 'alice', form: {} })
  assert.equal(await statuses(), [503, 503, 503, 503])
  const page = await jarvis.visit().submit('/environments/kept/file', '/environments/kept/file', {
    text: `# an hour of work\n${PLAIN}`,
  })
  await jarvis.post('/stop/release', { as: 'alice', form: {} })
  assert.match(readOutcome(page), 'STOP')
  assert.match(readField(page, 'text')[0], '# an hour of work')
  assert.equal(filesOf(jarvis).list(), before)
  const rows = jarvis.audit().filter(({ what }) => what.startsWith('environment_file_'))
  assert.equal(
    rows.map(({ rule }) => rule),
    [...Array(4).fill('level'), ...Array(5).fill('stop')],
  )
})

review('a secret that is typed into a file stays out of the audit log', async ({ jarvis }) => {
  const text = 'on_start: [{ name: a, run: b, env: { MAIL_KEY: hunter2 } }]'
  assert.is((await send(jarvis, 'alice', '', { name: 'leak', text })).status, 422)
  assert.not.match(JSON.stringify(jarvis.audit()), 'hunter2')
})

review('at level 3 a write waits for a person, who sees it', async ({ jarvis }) => {
  put(jarvis, 'asked')
  setLevel(jarvis, 3)
  const answer = await save(jarvis, 'operate', 'asked', PLAIN + SCRIPT)
  const { approval } = await answer.json()
  assert.equal([answer.status, filesOf(jarvis).read('asked').text], [202, PLAIN])
  const card = await (await jarvis.get(approval.url, 'view', 'text/plain')).text()
  assert.match(card, '| + on_start')
  assert.not.match(card, 'nothing depends')
  assert.is((await allow(jarvis, approval.id)).state, 'done')
  assert.is((await planOf(jarvis, 'asked')).verdict.tier, 'RED')
})

review("a token's script in a parent is built after a person has seen it", async ({ jarvis }) => {
  put(jarvis, 'parent')
  put(jarvis, 'child', 'extends: parent')
  await save(jarvis, 'operate', 'parent', PLAIN + SCRIPT)
  assert.is((await planOf(jarvis, 'child', 'environment_prepare')).verdict.tier, 'RED')
  const build = async () =>
    (await call(jarvis, 'environment_create', { file: 'child' }, { as: person })).approval!.id

  const first = await build()
  const { approval, nonce } = await jarvis.tools.open(first, { account: 'alice', session: 'desk' })
  await save(jarvis, 'operate', 'parent', `${PLAIN}${SCRIPT}# later\n`)
  const late = jarvis.tools.confirm(
    first,
    { caller: person, session: 'desk' },
    { nonce, hash: approval.hash },
  )
  assert.match(`${await late.catch(String)}`, 'has changed')

  const second = await build()
  const card = await (await jarvis.get(`/approvals/${second}`, 'alice', 'text/html')).text()
  assert.match(card, /Changes in parent\.yaml.*"added">\+ on_start.*"added">\+ # later/s)
  assert.match(card, /Script extra, as root after every start.*echo &lt;b&gt;\\u\{d\}# hi/s)
  assert.is(jarvis.environments!.job({ name: 'child' }), undefined)
  assert.is((await allow(jarvis, second)).state, 'done')
  assert.is((await planOf(jarvis, 'parent')).verdict.tier, 'YELLOW')
})

/** Each gets a file to which a token has added a script, and returns the file to build. */
const detours: Record<string, (jarvis: TestJarvis, name: string) => Promise<string>> = {
  async 'a person saves it'(jarvis, name) {
    await save(jarvis, 'alice', name, `${PLAIN}${SCRIPT}lifetime: 2h\n`)
    return name
  },
  async 'a person copies it'(jarvis, name) {
    await send(jarvis, 'alice', '', { name: `${name}-2`, copy: name })
    return `${name}-2`
  },
  async 'a person renames it'(jarvis, name) {
    await send(jarvis, 'alice', `/${name}/file/rename`, { name: `${name}-2` })
    return `${name}-2`
  },
  async 'the token deletes it and writes it again'(jarvis, name) {
    await send(jarvis, 'operate', `/${name}/file/delete`)
    await send(jarvis, 'operate', '', { name, text: PLAIN + SCRIPT })
    return name
  },
  async "the token puts another of the owner's files in its place"(jarvis, name) {
    put(jarvis, 'other', PLAIN + SCRIPT)
    await send(jarvis, 'operate', `/${name}/file/delete`)
    await send(jarvis, 'operate', '/other/file/rename', { name })
    return name
  },
}

for (const [i, [what, detour]] of Object.entries(detours).entries())
  review(`the change is still shown after ${what}`, async ({ jarvis }) => {
    put(jarvis, `file-${i}`)
    await save(jarvis, 'operate', `file-${i}`, PLAIN + SCRIPT)
    const file = await detour(jarvis, `file-${i}`)
    const { verdict, plan } = await planOf(jarvis, file)
    assert.is(verdict.verdict, 'ask')
    assert.ok(plan!.listings![0]!.lines.includes(`+ ${SCRIPT.trim()}`))
    assert.ok(
      createEnvironmentFiles({ data: jarvis.folder }).read(file).isUnreviewed,
      'after a restart',
    )
  })

review("a person's own file is built without a question", async ({ jarvis }) => {
  await send(jarvis, 'operate', '', { name: 'own', text: PLAIN })
  await send(jarvis, 'alice', '/own/file/delete')
  await send(jarvis, 'alice', '', { name: 'own', text: PLAIN })
  await save(jarvis, 'alice', 'own', PLAIN + SCRIPT)
  assert.is((await planOf(jarvis, 'own')).verdict.verdict, 'run')
})

review('what is written while a build is confirmed stays unreviewed', ({ jarvis }) => {
  const files = filesOf(jarvis)
  files.write('race', PLAIN, { isUnseen: true }).apply()
  const seen = files.unreviewed(files.read('race'))
  files.write('race', SCRIPT, { isUnseen: true, version: files.read('race').version }).apply()
  files.markReviewed(seen)
  assert.equal(files.unreviewed(files.read('race')), [
    { name: 'race', before: PLAIN, after: SCRIPT },
  ])
})

review('the card begins with the change, and the list marks the file', async ({ jarvis }) => {
  put(jarvis, 'marked')
  await save(jarvis, 'operate', 'marked', PLAIN + SCRIPT)
  const { approval } = await call(jarvis, 'environment_create', { file: 'marked' }, { as: person })
  for (const type of ['text/html', 'text/plain']) {
    const card = await (await jarvis.get(`/approvals/${approval!.id}`, 'alice', type)).text()
    assert.match(
      card,
      /No person has reviewed.*last change is from .+, 20.*\+ on_start.*(<form|Expected)/s,
    )
    const list = await (await jarvis.get('/environments', 'alice', type)).text()
    assert.match(list, /marked.*\n?.*not reviewed/)
  }
})

review('the answers to a wrong change say what to do', async ({ jarvis }) => {
  const answer = await send(jarvis, 'operate', '/base/file', { text: PLAIN })
  assert.is(answer.status, 422)
  assert.match(await answer.text(), 'GET /environments/base/file?as=json')
  const typo = await save(jarvis, 'operate', 'base', 'platform: { memry: 1024 }')
  assert.match(await typo.text(), /did you mean memory\?(?!\.)/)
})

review('a difference leaves out only unchanged lines', () => {
  const diff = lineDiff([...'abcdefghijk'].join('\n'), [...'abcdeXghijkY'].join('\n'))
  assert.is(diff.join('|'), '…|  c|  d|  e|- f|+ X|  g|  h|  i|  j|  k|+ Y')
})

review.run()
