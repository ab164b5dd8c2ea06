/** What the timeline of an incident tells, and whom its end is credited to. */

import * as assert from 'uvu/assert'
import { actionPhrase, conjugate } from '../../../lib/base/action-names.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { endText } from '../../../lib/base/sentences/incidents.ts'
import { storageKey } from '../../../lib/incidents/problems/scene.ts'
import { canEnd, isRelated } from '../../../lib/incidents/related-actions.ts'
import { tools } from '../../../lib/tools/registry.ts'
import { readTimeline } from '../../../routes/incidents/timeline.ts'
import { timelineOf } from '../../../views/incidents/story.ts'
import { sceneOf } from '../../support/incidents.ts'
import { waitFor } from '../../support/people-on-stage.ts'
import { calmEvening } from '../../support/snapshots.ts'
import { incidentOf, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('the timeline of an incident')

const textsOf = (stage, id) => timelineOf(readTimeline(stage, id)).map(({ text }) => text)

test('the start of a crashed guest is one row', async () => {
  const stage = await open()
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(2), () => incidentOf(stage, 'guest.crashed') !== undefined)
  const { id } = incidentOf(stage, 'guest.crashed')!
  await stage.pass(minutes(3))
  assert.equal(textsOf(stage, id), [
    'Detected: 303 homeassistant ran out of memory and crashed.',
    'Jarvis started 303 homeassistant.',
    'Resolved.',
  ])
})

test('an action that is still running when the problem ends gets the credit', async () => {
  const stage = await open({ isIdle: true })
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(2), () => incidentOf(stage, 'guest.crashed') !== undefined)
  const { id } = incidentOf(stage, 'guest.crashed')!
  const action = { id: 9, tool: 'guest_start', target: 'guest/303', label: '303 ha', by: 'alice' }
  stage.bus.emit('action.started', action)
  stage.scenarios.off('guest-crashed')
  await stage.pass(minutes(3), () => stage.incidents.find(id)?.endedAt !== undefined)
  assert.is(stage.incidents.find(id)!.endedBy, 'alice: Start 303 ha')
  stage.bus.emit('action.finished', { ...action, state: 'warnings', text: '', tookS: 1 })
  assert.equal(textsOf(stage, id).slice(1), ['alice started 303 ha, with warnings.', 'Resolved.'])
})

test('an action that fails afterwards loses the credit, and a repair takes none from a person', async () => {
  const stage = await open({ isIdle: true })
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(2), () => incidentOf(stage, 'guest.crashed') !== undefined)
  const { id } = incidentOf(stage, 'guest.crashed')!
  const action = { id: 9, tool: 'guest_start', target: 'guest/303', label: '303 ha', by: 'alice' }
  stage.bus.emit('action.started', action)
  stage.scenarios.off('guest-crashed')
  await stage.pass(minutes(3), () => stage.incidents.find(id).end)
  stage.incidents.creditTo(id, {
    is: 'action',
    who: 'Jarvis',
    actions: ['Unlock 303 ha'],
    phrase: [['unlock', '303 ha']],
  })
  assert.is(stage.incidents.find(id).end.cause.who, 'alice')
  stage.bus.emit('action.finished', { ...action, state: 'failed', text: '', tookS: 1 })
  assert.is(stage.incidents.find(id).end.cause.is, 'itself')
})

test('an action gets no credit if its effect was not seen, the problem has outlasted it, or it began earlier', async () => {
  for (const flaw of ['in doubt', 'reported as failed', 'long ago', 'earlier']) {
    const stage = await open({ isIdle: true })
    const action = { id: 9, tool: 'guest_reset', target: 'guest/103', label: '103 vm', by: 'alice' }
    if (flaw === 'earlier') stage.bus.emit('action.started', action)
    stage.scenarios.on('guest-halted', '103/guest-panicked')
    await stage.pass(minutes(2), () => incidentOf(stage, 'guest.panicked'))
    const { id } = incidentOf(stage, 'guest.panicked')
    if (flaw !== 'earlier') stage.bus.emit('action.started', action)
    const isInDoubt = flaw === 'in doubt'
    stage.bus.emit('action.finished', {
      ...action,
      state: 'warnings',
      isInDoubt,
      text: '',
      tookS: 1,
    })
    if (flaw === 'reported as failed') stage.incidents.note(id, 'It did not help.', 'Jarvis')
    if (flaw === 'long ago') await stage.skip(minutes(6))
    stage.scenarios.off('guest-halted')
    await stage.pass(minutes(3), () => stage.incidents.find(id).end)
    assert.is(stage.incidents.find(id).end.cause.is, 'itself', flaw)
  }
})

test('the repair of one incident is no remedy for another one of its guest', async () => {
  const stage = await open({ isDemo: true, pollsRarely: true, safety: { level: 3 } })
  stage.scenarios.on('docker-loop', 'uptime-kuma')
  await waitFor(stage, () => incidentOf(stage, 'guest.docker-loop'))
  const { id } = incidentOf(stage, 'guest.docker-loop')
  stage.scenarios.on('guest-halted', '103/guest-panicked')
  const listActions = () => stage.incidents.entries(id).flatMap(({ action }) => action ?? [])
  await stage.pass(minutes(2), () => listActions().length === 2)
  assert.equal(
    listActions().map(({ isRemedy }) => isRemedy),
    [false, false],
  )
})

test('an action that cannot have helped gets no credit', async () => {
  const stage = await open({ isIdle: true })
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(2), () => incidentOf(stage, 'guest.crashed') !== undefined)
  const { id } = incidentOf(stage, 'guest.crashed')!
  for (const tool of ['guest_backup', 'guest_update', 'guest_snapshot']) {
    const action = { id: 9, tool, target: 'guest/303', label: '303 ha', by: 'alice' }
    stage.bus.emit('action.started', action)
    stage.bus.emit('action.finished', { ...action, state: 'done', text: '', tookS: 1 })
  }
  stage.scenarios.off('guest-crashed')
  await stage.pass(minutes(3), () => stage.incidents.find(id)?.endedAt !== undefined)
  assert.is(endText(stage.incidents.find(id)!.end.cause), 'resolved by itself')
  assert.not.ok(canEnd('guest_update', 'guest.filesystem'))
  assert.not.ok(canEnd('guest_reboot', 'guest.disk'))
  assert.not.ok(canEnd('guest_shutdown', 'guest.old-backup'))
  assert.ok(canEnd('guest_backup', 'guest.old-backup'))
})

test('an action that starts a job has only begun, and ends with that job', async () => {
  const stage = await open({ isIdle: true })
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(2), () => incidentOf(stage, 'guest.crashed') !== undefined)
  const { id } = incidentOf(stage, 'guest.crashed')!
  const action = { id: 9, tool: 'guest_update', target: 'guest/303', label: '303 ha', by: 'alice' }
  stage.bus.emit('action.started', action)
  stage.bus.emit('action.finished', { ...action, state: 'done', text: '', job: 4, tookS: 1 })
  assert.equal(textsOf(stage, id).slice(1), ['alice began to update 303 ha.'])
  stage.bus.emit('job.ended', {
    id: 4,
    target: 'updates/default',
    state: 'failed',
    result: 'It failed.',
  })
  assert.equal(textsOf(stage, id).slice(1), ['It failed. alice asked for it.'])
  assert.is(stage.incidents.find(id).state, 'open')
})

test('an action on another target counts only for the problem that it works on', () => {
  const snapshot = calmEvening()
  const scene = sceneOf(snapshot)
  const backups = storageKey(snapshot.storages.find(({ content }) => content.includes('backup')))
  const disks = storageKey(snapshot.storages.find(({ content }) => !content.includes('backup')))
  for (const [tool, target, problem, is] of [
    ['backup_prune', 'backup/303', `storage.full ${backups}`, true],
    ['backup_prune', 'backup/303', `storage.full ${disks}`, false],
    ['backup_test', 'backup/303', `storage.full ${backups}`, false],
    ['service_restart', 'service/pve/cron', 'service.failed node/pve cron.service', true],
    ['service_restart', 'service/agent/cron', 'service.failed node/pve cron.service', false],
    ['service_restart', 'service/pve/cron', 'node.disk node/pve', false],
    ['journal_trim', 'service/pve/log', 'node.log node/pve', true],
    ['cancel_task', 'task/UPID:pve:1', 'backup.stalled guest/303 UPID:pve:1', true],
    ['cancel_task', 'task/UPID:pve:2', 'backup.stalled guest/303 UPID:pve:1', false],
  ]) {
    const [kind, object] = problem.split(' ')
    assert.is(
      isRelated({ tool, target }, { problem, kind, object }, scene),
      is,
      `${target} ${problem}`,
    )
  }
})

test('the verb of every action has its tenses in lib/base/action-names.ts', () => {
  for (const { name: tool, words } of tools) {
    const variant = words?.variant
    for (const args of [{}, variant && { [variant.argument]: variant.is }]) {
      const action = { tool, label: '303 web', args }
      assert.ok(
        actionPhrase(action).every(([verb]) => conjugate([[verb]], 'progressive') !== verb),
        tool,
      )
    }
  }
})

test('both verbs of an action change their tense', () => {
  assert.is(
    conjugate(
      [
        ['force-stop', ''],
        ['start', '103 docker'],
      ],
      'past',
    ),
    'force-stopped and started 103 docker',
  )
})

test.run()
