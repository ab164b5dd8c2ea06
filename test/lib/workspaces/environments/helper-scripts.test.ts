/** Community scripts: their approval, and a real shell that runs one from a played repository. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { provisionSteps } from '../../../../lib/workspaces/environments/build/provision-scripts.ts'
import { allow, call, person } from '../../../support/actions.ts'
import { settingsOf } from '../../../support/environments.ts'
import { CORE_REF, playedRepository, REF } from '../../../support/helper-scripts.ts'
import { openTestJarvis } from '../../../support/test-jarvis.ts'

const scripts = suite('community scripts')

const scriptOf = (helper: object) =>
  provisionSteps(settingsOf('wiki', { helper_script: { name: 'wiki', ref: REF, ...helper } }))
    .at(-1)!
    .script((text) => text.replace('SECRET', "it's $(secret)"), [])

const run = (helper: object, without?: string) => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-installer-'))
  for (const { path, content } of playedRepository(folder)) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, content, { mode: 0o755 })
  }
  if (without) rmSync(join(folder, without), { recursive: true })
  const { text, answers = '' } = scriptOf(helper)
  const input = `${answers}\n`
  const env = { PATH: `${folder}/bin:${process.env.PATH}` }
  const { status, stdout, stderr } = spawnSync('sh', ['-c', text], { input, env, encoding: 'utf8' })
  rmSync(folder, { recursive: true })
  return { status, output: stdout + stderr }
}

scripts('all its files come from the commit, and it gets its answers and variables', () => {
  const { status, output } = run({ answers: ['', 'y'], env: { TITLE: 'SECRET' } })
  assert.is(status, 0, output)
  assert.match(output, "wiki: answers [] [y], telemetry no, title it's $(secret)")
  assert.is.not(scriptOf({ answers: ['n'] }).hash, scriptOf({ answers: ['y'] }).hash)
})

scripts('with core_ref, the whole library comes from that commit', () => {
  const env = { COMMUNITY_SCRIPTS_CORE_URL: 'https://elsewhere.example' }
  const { status, output } = run({ core_ref: CORE_REF, answers: ['1', 'y'], env }, 'misc')
  assert.is(status, 0, output)
  assert.match(output, 'core for wiki: answers [1] [y], telemetry no')
  assert.match(run({}, 'misc').output, 'add one of its commits to helper_script as core_ref')
})

scripts('a missing answer, script or commit fails with the next step', () => {
  for (const [helper, told] of [
    [{ answers: ['n'] }, 'add a line to helper_script.answers'],
    [{ name: 'newer' }, 'set helper_script.core_ref to a commit'],
    [{ name: 'wikki' }, 'Cannot fetch install/wikki-install.sh'],
    [{ ref: 'b'.repeat(40) }, 'Check name and ref'],
    [{ core_ref: 'b'.repeat(40) }, 'Check core_ref'],
  ] as const) {
    const { status, output } = run(helper)
    assert.is(status, 1)
    assert.match(output, told)
  }
})

scripts('the first use of a script at a commit is RED, with licence and source', async () => {
  const jarvis = await openTestJarvis({ ssh: true })
  const write = (name: string, script: string, ref: string) => {
    const text = `platform: { template: debian-12 }\nhelper_script: { name: ${script}, ref: ${ref} }`
    return jarvis.post('/environments', { json: { name, text } })
  }
  const tierOf = async (file: string) => {
    const request = { tool: 'environment_create', args: { file, name: 'next' }, caller: person }
    return (await jarvis.tools.dryRun(request)).verdict.tier
  }
  try {
    await write('wiki', 'wiki', REF)
    await write('newer', 'wiki', 'b'.repeat(40))
    await write('other', 'shop', REF)
    await write('core', 'wiki', `${REF}, core_ref: ${CORE_REF}`)
    const { approval } = await call(jarvis, 'environment_create', { file: 'wiki' })
    for (const path of [`/approvals/${approval!.id}`, '/environments/wiki/file']) {
      const page = await (await jarvis.get(path, 'alice', 'text/html')).text()
      assert.match(page, 'MIT licence', path)
      assert.match(page, `/blob/${REF}/install/wiki-install.sh`, path)
    }
    const core = await jarvis.get('/environments/core/file', 'alice', 'text/html')
    assert.match(await core.text(), `community-scripts/core/tree/${CORE_REF}`)
    assert.is(await tierOf('wiki'), 'RED', 'asking approves nothing')
    await allow(jarvis, approval!.id)
    const { steps } = await jarvis.jobs.ended(jarvis.environments!.job({ name: 'wiki' })!.id)
    assert.is(steps.find(({ name }) => name === 'Run the community script wiki')?.state, 'done')
    assert.equal(await Promise.all(['wiki', 'newer', 'other', 'core'].map(tierOf)), [
      'YELLOW',
      'RED',
      'RED',
      'RED',
    ])
  } finally {
    await jarvis.close()
  }
})

scripts.run()
