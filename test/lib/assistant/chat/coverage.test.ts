/** The chat without a model knows every page and tool, and the services of the demo. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { orderedTools } from '../../../../lib/assistant/chat/intents/order-calls.ts'
import { snapshotLookups } from '../../../../lib/assistant/chat/lookups/index.ts'
import type { Requester } from '../../../../lib/base/requester.ts'
import { tools } from '../../../../lib/tools/registry.ts'
import { lookupsOf } from '../../../../routes/chat/lookups/index.ts'
import { createRules } from '../../../../routes/chat/rule-answers.ts'
import { pageEntries } from '../../../../views/help/search-entries.ts'
import { converse, desk, said } from '../../../support/chat.ts'
import { openTestJarvis, type TestJarvis } from '../../../support/test-jarvis.ts'
import { until } from '../../../support/until.ts'

const test = suite<{ jarvis: TestJarvis }>('chat coverage')
test.before(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true, inside: true })
  await t.jarvis.cluster.refresh()
  await t.jarvis.services.sites.find(undefined)!.insides!.look('guest/103')
  t.jarvis.services.checks.add(
    [{ definition: { name: 'wiki', push: true, everySeconds: 3600, timeoutSeconds: 10 } }],
    'alice',
  )
})
test.after((t) => t.jarvis.close())

const answerTo = ({ services }: TestJarvis, message: string) =>
  createRules(services).answer(message, { reader: { caller: desk }, earlier: [] })

test('a question about any page gets a summary or its link', ({ jarvis }) => {
  const rules = createRules(jarvis.services)
  const asking = { reader: { caller: desk }, earlier: [] }
  const unknown = pageEntries(jarvis.services.config.mode).filter(
    ({ title }) => !rules.answer(`show the ${title.toLowerCase()} page`, asking)?.page,
  )
  assert.equal(unknown, [])
})

test('an answer names what it leaves out', async ({ jarvis: { services } }) => {
  const ask = async (question: string) => said(await converse(services, question))
  await until(() => services.cluster.snapshot().parts.backups.at !== undefined)
  assert.match(
    await ask('is any vm missing a backup'),
    /Containers are not included.*no backup of 303/,
  )
  for (const question of [
    'are all vms running',
    'which vm uses the most ram',
    'do my vms autostart',
  ])
    assert.match(await ask(question), 'Containers are not included.', question)
  assert.not.match(await ask('are all guests running'), 'not included')
  assert.match(await ask('log of grafana'), /\n\| /)
  assert.not.match(await ask('log of grafana'), 'instructions')

  const { checks } = services
  checks.add(
    [
      {
        definition: {
          name: 'sync',
          push: true,
          guest: '303',
          everySeconds: 3600,
          timeoutSeconds: 10,
        },
      },
    ],
    'alice',
  )
  for (const report of ['failure', 'success'] as const) checks.push(checks.tokenOf('sync')!, report)
  assert.match(await ask('did homeassistant have an outage today'), 'sync was down for')
  checks.remove('sync')
})

/** Tools that the rules leave out, by the reason. */
const WITHOUT_WORDS = {
  'only a model needs them': /^(find_tools|send_mail|task_log)$/,
  'they take free text': /^(run_command|guest_command|guest_script|claude_|environment_file_)/,
  'their page shows a plan or a list to choose from':
    /^(environment_|guest_snapshot_delete|backup_prune|backup_server_run|cancel_task|forget|publish_context|storage_scan|tmux_install|version_free)/,
  'an incident or the page Updates offers them when they are due':
    /^(guest_(update_accept|update_revert|version_release|packages_refresh|resume|disk_grow|file_read|file_edit)|\w+_persist|change_revert|backup_server_verify)$/,
  'people have a button for it': /^guest_hold$/,
  'a form sets the schedule, which then calls them': /_(schedule|due|lists)$/,
  'they are for the Docker hosts of jarvis.yaml, which the chat does not name':
    /^(docker_(start|stop|restart)|compose_up)$/,
}
/** Their orders have a reader of their own. */
const OWN_ORDERS = [
  'remember',
  'service_restart',
  'node_rolling_reboot',
  'incident_repair',
  'guest_unit_restart',
  'application_restart',
  'application_stop',
  'guest_configure',
]

test('every tool that is not hidden has a topic or an order', ({ jarvis }) => {
  const covered = [...snapshotLookups, ...lookupsOf(jarvis.services)].flatMap(
    ({ covers }) => covers ?? [],
  )
  const known = new Set([...covered, ...orderedTools, ...OWN_ORDERS])
  const left = tools
    .filter(
      (tool) => !tool.hidden && !known.has(tool.name) && !(tool.kind === 'read' && tool.asked),
    )
    .map(({ name }) => name)
  assert.equal(
    left.filter((name) => !Object.values(WITHOUT_WORDS).some((names) => names.test(name))),
    [],
  )
})

test('the load of containers is the text of its tool, and taints', async ({ jarvis }) => {
  const load = answerTo(jarvis, 'which container in 103 uses the most memory')!
  assert.ok(load.tainted)
  assert.match(await load.read!(), /^```\n\S+: .* of a core/)
})

test('containers are found by name, and their log taints', async ({ jarvis }) => {
  assert.match(
    answerTo(jarvis, 'cant reach grafana')!.text,
    'monitoring-grafana-1 in 103 management has exited',
  )
  const log = answerTo(jarvis, 'grafana logs')!
  assert.ok(log.tainted)
  assert.match(await log.read!(), 'Log of monitoring-grafana-1')
  const [offer] = answerTo(jarvis, 'prometheus needs a kick')!.offers!
  assert.equal(answerTo(jarvis, offer!)!.call, {
    tool: 'application_restart',
    args: { vmid: 103, application: 'Prometheus' },
  })
  assert.equal(answerTo(jarvis, 'restart the prometheus container')!.call, {
    tool: 'guest_docker_restart',
    args: { vmid: 103, container: 'monitoring-prometheus-1' },
  })
})

test('every button of a loose order is an order that its tool accepts', ({ jarvis }) => {
  for (const [message, name] of [
    ['bump adguard to 2 gigs of ram', 'guest_configure'],
    ['add 2 cores to adguard', 'guest_configure'],
    ['make the adguard disk 10g bigger', 'guest_configure'],
    ['label adguard as lan', 'guest_configure'],
    ['stop twingate from autostarting', 'guest_configure'],
    ['try the adguard upgrade on a copy first', 'guest_update_rehearse'],
    ['pull new images on homeassistant', 'guest_update'],
    ['bring back adguard from its backup', 'guest_restore_over'],
    ['patch the nodes', 'node_update'],
    ['reboot all the nodes one by one', 'node_rolling_reboot'],
  ] as const) {
    const { call } = answerTo(jarvis, answerTo(jarvis, message)!.offers![0]!)!
    assert.is(call?.tool, name, message)
    tools.find((tool) => tool.name === name)!.parse(call!.args)
  }
})

test('an order for later is never offered for now, and one that is not meant is not offered', ({
  jarvis,
}) => {
  assert.equal(answerTo(jarvis, 'restart adguard at 3')!.offers, [
    'restart 302 (adguard) at 3am',
    'restart 302 (adguard) at 3pm',
  ])
  assert.equal(answerTo(jarvis, 'bounce adguard tonight')!.offers, [
    'restart 302 (adguard) tonight',
  ])
  for (const message of [
    'restart adguard tomorrow',
    'restart twingate after the backup',
    'update adguard every sunday',
    'mute adguard at 23:00 tomorrow',
    'i was gonna shut down management but nvm',
    'dont update adguard yet',
    'i had to restart adguard yesterday',
    'my mate said "stop 302"',
    'what if i stop grafana',
  ]) {
    const { call, offers = [] } = answerTo(jarvis, message)!
    assert.equal([call, offers], [undefined, []], message)
  }
})

test('only a person mutes, and only an admin pauses a check', async ({ jarvis: { services } }) => {
  const person: Requester = { ...desk, scope: 'operate', session: { id: 'one' } }
  const say = async (text: string, caller: Requester) =>
    said(await converse(services, text, { caller }))
  const muted = () => services.incidents.mutes.list().map(({ object, madeBy }) => [object, madeBy])
  assert.match(await say('mute adguard', { ...person, kind: 'machine' }), /^Nothing was changed/)
  assert.match(await say('pause the wiki check', person), /^Nothing was changed. Only an admin/)
  assert.equal([muted(), Boolean(services.checks.find('wiki').isPaused)], [[], false])

  await say('mute the guest adguard for 2 hours', person)
  assert.equal(muted(), [['guest/302', desk.name]])
  await say('unmute adguard', person)
  assert.equal(muted(), [])
  await say('pause the wiki check', { ...person, scope: 'admin' })
  assert.ok(services.checks.find('wiki').isPaused)
  assert.is(
    services.auditLog.find({ text: 'check.pause' }, { limit: 1 }).actions[0]?.head.who,
    desk.name,
  )
})

test.run()
