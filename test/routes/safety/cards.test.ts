/** What the card of each action tool shows before its buttons. */
import { html } from 'hono/html'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startPbs } from '../../../lab/pbs/server.ts'
import { lostTime } from '../../../lib/base/format.ts'
import type { GuestAction } from '../../../lib/base/urls.ts'
import type { Approval } from '../../../lib/safety/approvals.ts'
import { riskOf } from '../../../lib/safety/risk.ts'
import { tools } from '../../../lib/tools/registry.ts'
import { factsOf } from '../../../routes/safety/approval-facts.ts'
import { type CardFacts, closedCard } from '../../../views/components/approval-card.ts'
import { guestForm } from '../../../views/components/confirm-power.ts'
import { questionCard } from '../../../views/safety/question.ts'
import { call, person } from '../../support/actions.ts'
import { forEveryAction, NOT_PREPARED } from '../../support/every-action.ts'
import { scenario } from '../../support/scenario.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'

const test = suite('cards')
const cards = new Map<string, CardFacts>()
let jarvis: TestJarvis

const factsFor = (approval: Approval) => {
  const { safety, cluster, jobs } = jarvis
  return factsOf(
    { safety, cluster, jobs, clock: scenario.clock, config: { timeZone: 'UTC' } },
    approval,
  )
}

/** What a person's click would run at once gets the card of a script at level 3. */
const requestFor = async (tool: string, args: unknown): Promise<Approval> => {
  const { plan, label, verdict, whyNot } = await jarvis.tools.dryRun({ tool, args, caller: person })
  assert.is(whyNot, undefined)
  if (verdict.verdict === 'ask') {
    const { approval } = await call(jarvis, tool, args, { as: person })
    return jarvis.safety.approvals.find(approval.id)
  }
  const whyAsked = 'This needs approval because automation level 3 asks before such a change.'
  const { tier } = verdict
  return {
    id: 1,
    tool,
    args,
    label,
    target: '',
    tier,
    rule: 'level',
    plan: { ...plan, isHarmless: false, whyAsked },
  }
}

const htmlOf = (facts: CardFacts) => String(closedCard(facts, { until: '', may: true }))
const textOf = (facts: CardFacts) =>
  htmlOf(facts)
    .split('<form')[0]
    .replace(/<[^>]*>/g, ' ')
    .replace(/[ \n]+/g, ' ')

test.before(async () => {
  const pbs = await startPbs({ clock: scenario.clock, taskMs: 0 })
  jarvis = await openTestJarvis({
    ssh: true,
    backupServers: [pbs.config],
    destroy: true,
    operate: (lab) => lab.tokens.root,
  })
  await forEveryAction(jarvis, pbs, async (name, args) => {
    if (!Object.values(NOT_PREPARED).flat().includes(name))
      cards.set(name, factsFor(await requestFor(name, args)))
  }).finally(() => pbs.stop())
})
test.after(() => jarvis.close())

const those = (is: (facts: CardFacts) => boolean) =>
  [...cards].filter(([, facts]) => is(facts)).map(([name]) => name)

test('losses and warnings come before the buttons, and the request is folded', () => {
  for (const [name, facts] of cards) {
    for (const text of [facts.goes, ...facts.warnings].filter((one) => one !== 'Nothing'))
      assert.ok(textOf(facts).includes(text), name)
    assert.match(htmlOf(facts), /<details class="technical">.*<dt>Request/s)
  }
})

/** These have no way back, because they leave nothing that somebody would want to take back. */
const NOTHING_TO_UNDO = [
  'environment_extend',
  'guest_resume',
  'guest_unlock',
  'time_sync',
  'replication_run',
  'certificate_renew',
  'usb_reset',
]

test('an action without a way back says before its buttons what is lost or permanent', () => {
  const isSilent = ({ undo, goes, warnings }: CardFacts) =>
    /^none|^unknown|cannot/.test(undo) && /^(Nothing|$)/.test(goes) && warnings.length === 0
  assert.equal(those(isSilent), NOTHING_TO_UNDO)
})

test('the question for a larger disk names the disk, and says that it stays larger', () => {
  const [question] = String(questionCard(cards.get('guest_disk_grow'), { back: '/' })).split(
    '<form',
  )
  assert.match(question, /Enlarge the root disk of .*cannot be made smaller/s)
})

test('a command or a text of the requester is not folded', () => {
  assert.match(textOf(cards.get('guest_command')), 'lxc-attach -n 303')
  assert.match(textOf(cards.get('send_mail')), 'All is well.')
  assert.match(textOf(cards.get('remember')), 'The switch is in the attic.')
  assert.match(textOf(cards.get('environment_file_write')), 'template: debian-12')
})

test('no card names a tool, or says what means nothing', () => {
  const names = tools.map(({ name }) => name).filter((name) => name.includes('_'))
  const wrong = new RegExp(
    `${names.join('|')}|same tool|old-kernels|nothing (known )?depends|not rehearsed`,
    'i',
  )
  assert.equal(
    those((facts) => wrong.test(htmlOf({ ...facts, exact: '' }))),
    [],
  )
  assert.not.match(htmlOf(cards.get('guest_restore_over')), 'cannot be undone')
})

test('a red card says what is lost or interrupted, and housekeeping is not red', () => {
  assert.equal(
    those(({ risk, goes }) => risk === 'RED' && /^(Nothing|$)/.test(goes)),
    [],
  )
  for (const name of ['backup_job_add', 'backup_test_schedule', 'change_revert'])
    assert.match(textOf(cards.get(name)), 'Low risk')
  for (const name of [
    'guest_delete',
    'guest_restore_over',
    'guest_stop',
    'space_free',
    'node_reboot',
  ])
    assert.match(textOf(cards.get(name)), 'High risk')
})

test('a restart asks in a popover, unless a card follows; a start does not ask', () => {
  const asks = (verb: GuestAction, opensCard: boolean) =>
    String(
      guestForm({ place: 'row', vmid: '303', name: 'wiki', verb, opensCard }, () => html``),
    ).includes(' popover ')
  assert.equal([asks('reboot', false), asks('shutdown', false)], [true, true])
  assert.equal([asks('reboot', true), asks('start', false)], [false, false])
})

test('what a way back loses is told in minutes at first', () => {
  assert.equal([0, 61_000, 3_600_000, 619 * 60_000, 73 * 3_600_000].map(lostTime), [
    '1 min',
    '2 min',
    '1 h',
    '10 h 19 min',
    '3 days 1 h',
  ])
})

test('an override stays red, and a plan of an earlier release stays red', async () => {
  const request = await requestFor('backup_test_schedule', { everyDays: 3 })
  assert.equal([request.tier, riskOf(request)], ['RED', 'LOW'])
  assert.is(riskOf({ ...request, rule: 'settings' }), 'RED')
  const old = factsFor({ ...request, plan: {} })
  assert.match(htmlOf(old), 'High risk')
})

test.run()
