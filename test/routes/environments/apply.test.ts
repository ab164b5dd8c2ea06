/** A built environment follows its file: by an apply, by a retry, and at each start of an agent. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stringify } from 'yaml'
import { minutes } from '../../../lib/base/clock.ts'
import type { Job, StepRow } from '../../../lib/base/job.ts'
import { paths } from '../../../lib/base/urls.ts'
import { createEnvironmentStore } from '../../../lib/workspaces/environments/build/store.ts'
import { person } from '../../support/actions.ts'
import { browserOf } from '../../support/people-on-stage.ts'
import { approveCall } from '../../support/run-job.ts'
import { openStage } from '../../support/stage.ts'

const test = suite('applying a file')
const t = {}
test.before(async () => {
  t.stage = await openStage({ isDemo: true })
  await t.stage.pass(minutes(1))
})
test.after(() => t.stage.close())

const script = (name, run = `echo ${name}`) => ({ name, run })
const FILE = {
  platform: { template: 'debian-12', disk: 8 },
  provision: {
    packages: ['git'],
    files: [{ path: '/a', content: 'a' }],
    scripts: [script('first')],
  },
  claude: { auth: 'login', permission_mode: 'acceptEdits', allowed_tools: ['Bash(touch *)'] },
}
const put = (name, changes) => {
  t.stage.environmentFiles.list()
  const path = join(t.stage.config.data, `environments/${name}.yaml`)
  writeFileSync(path, stringify({ ...FILE, ...changes }))
}
const during = async (work) => {
  const state = {}
  const result = work.finally(() => Object.assign(state, { hasEnded: true }))
  result.catch(() => {})
  await t.stage.pass(minutes(5), () => state.hasEnded)
  return result
}
const planOf = (tool, args) => during(t.stage.tools.dryRun({ tool, args, caller: person }))
const finish = async (tool, args) => {
  const { text } = await during(approveCall(t.stage, tool, args))
  const job = t.stage.environments.job({ name: args.name ?? args.file })
  assert.ok(job, text)
  return during(t.stage.jobs.ended(job.id))
}
const build = (name, changes) => {
  put(name, changes)
  return finish('environment_create', { file: name })
}
const settingsOf = (name) => t.stage.environments.named(name).settings
const namesOf = ({ steps }) => steps.map(({ name }) => name)

test('an apply runs only what is new, names what needs a build, and a reset takes it back', async () => {
  await build('web')
  assert.match(
    (await planOf('environment_apply', { name: 'web' })).whyNot,
    'has all that its file says',
  )
  put('web', {
    platform: { template: 'debian-13', disk: 9, memory: 1024 },
    provision: { ...FILE.provision, scripts: [script('first'), script('second')] },
    services: [{ name: 'web', port: 80 }],
  })
  const { plan } = await planOf('environment_apply', { name: 'web' })
  assert.equal(plan.calls, [
    'in the container: Close the ports of services',
    'in the container: Run second',
  ])
  assert.match(plan.permanent, /root disk cannot be made smaller.*cannot undo what runs/)
  assert.equal(plan.warnings, ['Only a new build can change platform.template.'])
  const job = await finish('environment_apply', { name: 'web' })
  assert.equal(
    [job.state, namesOf(job).slice(0, 2)],
    ['done', ['Change the container', 'Enlarge the disk']],
  )
  const guest = t.stage.world.guests.find(({ name }) => name === 'web')
  const { platform, services } = settingsOf('web')
  assert.equal(
    [guest.disk.size, platform.memory, platform.template, services.length],
    [9 * 2 ** 30, 1024, 'debian-12', 1],
  )

  await finish('environment_reset', { name: 'web' })
  const { listings } = (await planOf('environment_apply', { name: 'web' })).plan
  assert.match(listings[0].lines.join('\n'), /platform\.disk 8 → 9.*scripts\.second/s)
  assert.not.match(listings[0].lines.join('\n'), 'services')
})

test('a reset backs the container up first, unless it is told not to or cannot', async () => {
  await build('saved')
  const { world } = t.stage
  const { vmid } = t.stage.environments.named('saved')
  const stores = world.storages.filter(({ content }) => content.includes('backup'))
  const countBackups = (): number =>
    stores.flatMap(({ volumes }) => volumes).filter((one) => one.vmid === vmid && one.protected)
      .length
  for (const backUp of [undefined, false]) {
    const { state, text } = await finish('environment_reset', { name: 'saved', backUp })
    assert.equal([state, countBackups()], ['done', 1], text)
  }
  for (const store of stores) store.full = true
  const { plan, whyNot } = await planOf('environment_reset', { name: 'saved' })
  for (const store of stores) store.full = false
  assert.match(plan.warnings.join(), 'cannot back it up first, so that loss is final')
  assert.is(whyNot, undefined)
})

test('a disk does not shrink, and a failed script is not stored', async () => {
  await build('small')
  put('small', { platform: { template: 'debian-12', disk: 4 } })
  assert.match(
    (await planOf('environment_apply', { name: 'small' })).whyNot,
    'A disk cannot shrink',
  )
  put('small', { on_start: [script('bad', 'exit 3')] })
  const job = await finish('environment_apply', { name: 'small' })
  assert.equal([job.state, settingsOf('small').on_start], ['failed', []])
  put('small', { on_start: [script('bad')] })
  assert.throws(() => t.stage.jobs.retry(job.id, person), /Its file has changed/)
  assert.is((await finish('environment_apply', { name: 'small' })).state, 'done')
})

test('a size that a failed apply has changed can be taken back, and so can the failure', async () => {
  await build('half')
  const { memory } = settingsOf('half').platform
  const on_start = [script('bad', 'exit 3')]
  for (const platform of [{ ...FILE.platform, memory: 256 }, FILE.platform]) {
    put('half', { platform, on_start })
    assert.is((await finish('environment_apply', { name: 'half' })).state, 'failed')
    assert.is(settingsOf('half').platform.memory, platform.memory ?? memory)
    put('half')
    assert.is((await finish('environment_apply', { name: 'half' })).state, 'done')
    assert.is(settingsOf('half').platform.memory, memory)
  }
})

test('a retry takes the corrected script, and one that was added before it', async () => {
  const provision = (...scripts) => ({ provision: { scripts } })
  const failed = await build('typo', provision(script('first'), script('second', 'exit 127')))
  put('typo', provision(script('first'), script('between'), script('second')))
  const job = await finish('environment_retry', { name: 'typo' })
  assert.equal([failed.state, job.id, job.state], ['failed', failed.id, 'done'])
  const own = job.steps.filter(({ name }) => name.startsWith('Run '))
  assert.equal(namesOf({ steps: own }), ['Run first', 'Run between', 'Run second'])
  assert.is(own[0].startedAt, failed.steps.find(({ name }) => name === 'Run first').startedAt)
})

test('an agent gets stricter settings at once, and risky ones after an approval', async () => {
  await build('agent')
  const task = { environment: 'agent', prompt: 'Go.' }
  put('agent', { claude: { auth: 'login', jarvis: 'operate' } })
  const { verdict } = await planOf('claude_dispatch', task)
  assert.match(verdict.reason, 'may read and change the cluster')
  assert.throws(() => t.stage.claude.dispatch(task, person), /need an approval/)
  put('agent', { claude: { auth: 'login', max_turns: 'many' } })
  assert.throws(() => t.stage.claude.dispatch(task, person), /has errors/)

  put('agent', { claude: { auth: 'login', max_turns: 50 }, on_start: [script('later')] })
  const { data } = await during(
    t.stage.tools.call({ tool: 'claude_dispatch', args: task, caller: person }),
  )
  const { mode, maxTurns } = t.stage.claude.run(data.run).options
  assert.equal(
    [mode, maxTurns, t.stage.claude.target('agent').settings.allowed_tools],
    ['manual', 50, []],
  )
  assert.match(
    (await planOf('environment_apply', { name: 'agent' })).whyNot,
    `Run ${data.run} works in agent`,
  )
})

test('the card of a deletion says when Jarvis cannot look for work', async () => {
  await build('off')
  await finish('environment_stop', { name: 'off' })
  await t.stage.pass(minutes(1))
  const { plan } = await planOf('environment_destroy', { name: 'off' })
  assert.match(
    plan.warnings[0],
    'cannot look for uncommitted or unpushed work in it, because it is stopped',
  )
  assert.not.ok(createEnvironmentStore(t.stage.db).isLenient('echo first'))
})

const [CLOSE, OPEN] = ['Close the ports of services', 'Open the ports of services']
const serving = (expose: string) => ({ services: [{ name: 'web', port: 3000, expose }] })
const listPortSteps = (job: Job): string[] =>
  namesOf(job).filter((name: string) => [CLOSE, OPEN].includes(name))
const findWarning = async (name: string) => {
  await t.stage.pass(minutes(1))
  // The warning waits this long on the scenario's clock, so that a closing can come first.
  await t.stage.skip(minutes(4))
  const object = `guest/${t.stage.environments.named(name).vmid}`
  return t.stage.incidents
    .problemsOf(object)
    .find(({ kind }: { kind: string }) => kind === 'guest.ports-open')
}
/** Release 237ead13 has stored the services, and has closed no port. */
const buildAsBefore = async (name: string): Promise<void> => {
  await build(name)
  put(name, serving('login'))
  const { id, settings } = t.stage.environments.named(name)
  const { services } = t.stage.environmentFiles.resolve(name)
  const stored = JSON.stringify({ ...settings, services })
  t.stage.db.run('update environments set settings = ? where id = ?', [stored, id])
  createEnvironmentStore(t.stage.db).change(id, { usedAt: t.stage.clock.now() })
}

test('the open ports of an earlier release raise a warning, whose button closes them for good', async () => {
  await buildAsBefore('old')
  const warning = await findWarning('old')
  assert.is(warning?.severity, 'warn')
  const browser = await browserOf(t.stage, t.stage.website().site)
  assert.match(
    await browser.read(paths.incident(warning.incident)),
    `action="${paths.environmentAction('old', 'apply')}"`,
  )
  assert.match(await browser.read(paths.environment('old')), 'Its ports differ from its file')
  const { tool, args } = warning.step.button.call
  assert.match((await planOf(tool, args)).plan.warnings.join(), 'port 3000 directly')
  assert.equal(listPortSteps(await finish(tool, args)), [CLOSE])
  assert.is(await findWarning('old'), undefined)
  assert.match((await planOf(tool, args)).whyNot, 'has all that its file says')

  const reset = await finish('environment_reset', { name: 'old', backUp: false })
  assert.equal([reset.state, listPortSteps(reset)], ['done', [CLOSE]])
  assert.is(await findWarning('old'), undefined)
})

test('an apply closes the ports although the file is gone', async () => {
  await buildAsBefore('orphan')
  rmSync(join(t.stage.config.data, 'environments/orphan.yaml'))
  assert.equal(listPortSteps(await finish('environment_apply', { name: 'orphan' })), [CLOSE])
  assert.is(await findWarning('orphan'), undefined)
})

test('ports open when their last login goes, also in an apply that fails later', async () => {
  await build('opened', serving('login'))
  const apply = async (changes: object): Promise<string[]> => {
    put('opened', changes)
    return listPortSteps(await finish('environment_apply', { name: 'opened' }))
  }
  assert.equal(await apply({ ...serving('none'), on_start: [script('bad', 'exit 3')] }), [OPEN])
  assert.is(t.stage.environments.named('opened').settings.services[0].expose, 'none')
  assert.equal(await apply(serving('login')), [CLOSE])
  assert.equal(await apply({}), [OPEN])
  assert.equal(await apply({ description: 'Changed' }), [])
  const reset = await finish('environment_reset', { name: 'opened', backUp: false })
  assert.equal(listPortSteps(reset), [OPEN])
})

test('ports whose step was skipped count as open', async () => {
  await buildAsBefore('skipped')
  const off = t.stage.jobs.onChange(() => {
    const { id, state, steps } = t.stage.environments.job({ name: 'skipped' })
    if (state !== 'running' || !steps.some((s: StepRow) => s.name === CLOSE && s.attempt > 0))
      return
    off()
    t.stage.jobs.cancel(id, person)
  })
  const { id } = await finish('environment_apply', { name: 'skipped' })
  t.stage.jobs.skip(id, person)
  assert.is((await during(t.stage.jobs.ended(id))).state, 'done')
  assert.ok(await findWarning('skipped'))
})

test('a copy closes its own ports, and inherits no rules that it does not want', async () => {
  const provision = { packages: ['jq'] }
  const isCopy = ({ steps }: Job): boolean => steps.some(({ text }) => text === 'copied')
  await build('source', { provision, ...serving('login') })
  assert.not.ok(isCopy(await build('plain', { provision, ...serving('none') })))

  const other = { provision: { packages: ['less'] }, ...serving('login') }
  put('mould', other)
  await during(approveCall(t.stage, 'environment_prepare', { file: 'mould' }))
  const prepared = t.stage.environments.job({ name: 'mould-template' })
  assert.equal(listPortSteps(await during(t.stage.jobs.ended(prepared.id))), [])
  const job = await build('cast', other)
  const { state, text } = job.steps.find(({ name }: StepRow) => name === CLOSE)
  assert.equal([isCopy(job), state, text], [true, 'done', undefined])
})

test('a reset whose backup fails starts the container again', async () => {
  await build('unsaved', { on_start: [script('serve')] })
  const { vmid } = t.stage.environments.named('unsaved')
  await t.stage.pass(minutes(1))
  const stores = t.stage.world.storages.filter(({ content }) => content.includes('backup'))
  const off = t.stage.jobs.onChange(() => {
    if (t.stage.environments.job({ name: 'unsaved' }).steps[0].state !== 'done') return
    for (const store of stores) store.full = true
  })
  const { state, left } = await finish('environment_reset', { name: 'unsaved' })
  off()
  for (const store of stores) store.full = false
  assert.equal([state, t.stage.world.guest(vmid).states.at(-1).status], ['failed', 'running'])
  assert.match(left.text, 'unsaved is not reset. Jarvis has started it again.')
  assert.is(left.followUp.tool, 'environment_start')
})

test('a reset does not roll back once its backup is gone', async () => {
  await build('lost')
  const { vmid } = t.stage.environments.named('lost')
  await t.stage.pass(minutes(1))
  const off = t.stage.jobs.onChange(() => {
    if (t.stage.environments.job({ name: 'lost' }).steps[1].state !== 'done') return
    for (const store of t.stage.world.storages)
      store.volumes = store.volumes.filter((one) => !(one.vmid === vmid && one.protected))
  })
  const { steps, left } = await finish('environment_reset', { name: 'lost' })
  off()
  assert.equal([steps[1].state, steps[2].state], ['done', 'failed'])
  assert.match(left.text, 'lost is not reset.')
})

test.run()
