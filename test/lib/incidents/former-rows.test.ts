/** Rows as schema 50 stored them, with their facts only in sentences, are read after their migration. */

import * as assert from 'uvu/assert'
import { rewriteOldIncidents } from '../../../lib/base/db/migration-steps/0074-old-incidents.ts'
import { rewriteOldWork } from '../../../lib/base/db/migration-steps/0075-old-work.ts'
import { incidentSentence } from '../../../lib/base/sentences/incidents.ts'
import { jobSentence } from '../../../lib/base/sentences/jobs.ts'
import { createIncidentStore } from '../../../lib/incidents/store.ts'
import { readTimeline } from '../../../routes/incidents/timeline.ts'
import { timelineOf } from '../../../views/incidents/story.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('rows of earlier releases')

test('incidents, jobs and actions have their facts', async () => {
  const { db, incidents, jobs, tools } = await open({ isIdle: true })
  const insert = (table, row) => {
    const { id } = db.run(
      `insert into ${table} (${Object.keys(row)}) values (${Object.keys(row).map(() => '?')})`,
      Object.values(row),
    )
    rewriteOldIncidents(db)
    rewriteOldWork(db)
    return id
  }
  const incident = (ended_by) =>
    insert('incidents', {
      problem: 'node.lost node/pve',
      kind: 'node.lost',
      object: 'node/pve',
      name: 'pve',
      says: 'is offline',
      severity: 'crit',
      evidence: '[]',
      state: 'resolved',
      phase: 'clearing',
      seen_since: 1000,
      opened_at: 1000,
      ended_at: 56_000,
      ended_by,
    })
  for (const [endedBy, sentence] of [
    [
      'Jarvis: Wake pve',
      'The problem “pve is offline” has ended. Jarvis sent a wake-up packet to it.',
    ],
    ['by itself', 'The problem “pve is offline” has ended.'],
    ['merged into incident #7', 'pve is offline. It continues in incident #7.'],
    [
      'its site was removed',
      'pve is offline. Jarvis closed the incident because its site was removed.',
    ],
  ]) {
    const found = incidents.find(incident(endedBy))
    assert.equal([found.endedBy, incidentSentence(found)], [endedBy, sentence])
  }

  const id = incident('bob: My own fix')
  for (const [what, text, who] of [
    ['action', 'Start 303 ha', 'Jarvis'],
    ['action', 'Start 303 ha: failed', 'Jarvis'],
    ['note', 'Start guest: The disk is full. (job 4)', 'Jarvis'],
    ['note', 'See /jobs/4 (job 4)', 'alice'],
    ['state', 'dismissed', 'alice'],
    ['ended', 'bob: My own fix', null],
  ])
    insert('incident_log', { incident: id, at: 1000, what, text, who })
  assert.equal(
    timelineOf(readTimeline({ incidents, tools: { action: () => undefined } }, id)).map(
      ({ text }) => text,
    ),
    [
      'Jarvis could not start 303 ha. Start guest: The disk is full.',
      'See /jobs/4 (job 4)',
      'alice dismissed the incident.',
      'Resolved after bob ran "My own fix".',
    ],
  )

  const job = (kind, text) =>
    jobs.find(
      insert('jobs', {
        kind,
        target: 'guest/303',
        title: 'Work',
        input: '{}',
        requester: '{}',
        state: 'failed',
        text,
        started_at: 1,
        ended_at: 2,
      }),
    )
  assert.is(job('runbook', 'The problem persists.').code, 'persists')
  assert.not.ok(
    jobs.canRetry(job('other', 'Jarvis was restored from a backup that was made during this job.')),
  )
  assert.is(jobSentence(job('restore-test', 'The archive is truncated.')), 'Work failed.')

  const action = (text) =>
    tools.action(
      insert('actions', {
        tool: 'guest_start',
        args: '{}',
        target: 'guest/303',
        label: '303 ha',
        who: 'alice',
        who_kind: 'person',
        who_from: '',
        state: 'done',
        text,
        started_at: 1,
        ended_at: 2,
        audit_id: 0,
      }),
    )
  assert.is(action('Update of 303 ha is running. See /jobs/4.').job, 4)
  assert.is(action('Start done: 303 ha is running.').seen, '303 ha is running.')
  assert.ok(action('Start of 303 ha: The task succeeded, but: 303 ha is stopped.').isInDoubt)
})

test('the needs of a stored outage get the key of their machine', async () => {
  const { db } = await open({ isIdle: true })
  const diagnose = (place) => {
    const need = { ...place, service: { kind: 'unit', name: 'db.service' }, name: 'db' }
    return [{ errorIn: need, failedNeed: need }, { doubtfulNeed: need }]
  }
  for (const [index, place] of [{ vmid: 101 }, { machine: 'guest/101' }].entries()) {
    const [kind, object] = ['check.down', `guest/30${index}`]
    const outage = { checks: ['Shop'], diagnoses: diagnose(place) }
    const words = { name: 'Shop', says: 'is down', severity: 'crit', evidence: [] }
    const problem = { ...words, id: `${kind} ${object}`, kind, object, outage }
    const store = createIncidentStore(db)
    const { id } = store.open({ problem, since: 1000 }, 1000)
    rewriteOldIncidents(db)
    assert.equal(store.find(id).outage.diagnoses, diagnose({ machine: 'guest/101' }))
  }
})

test.run()
