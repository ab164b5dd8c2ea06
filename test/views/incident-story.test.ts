/** The timeline of an incident, and the steps of its repair, say each thing once. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { timelineOf } from '../../views/incidents/story.ts'
import { progressCard } from '../../views/jobs/progress.ts'

const tried = (id: number, verb: string, outcome: string) => ({
  at: id,
  what: 'action',
  text: '',
  who: 'Jarvis',
  action: { id, name: verb, phrase: [[verb, 'web']], outcome },
  record: { askedBy: 'Jarvis', phrase: [[verb, 'web']], outcome },
})

test('repeated tries are one row, and only the step that has helped gets a tick', () => {
  const log = [
    ...[1, 2, 3].map((id) => tried(id, 'start', 'failed')),
    tried(4, 'reboot', 'done'),
    tried(5, 'restore', 'done'),
    {
      at: 6,
      what: 'ended',
      text: '',
      cause: { is: 'action', who: 'Jarvis', actions: [], phrases: [] },
    },
  ]
  assert.equal(
    timelineOf(log).map(({ text, sign }) => [text, sign]),
    [
      ['Jarvis could not start web. (3 times)', 'off'],
      ['Jarvis rebooted web.', 'off'],
      ['Jarvis restored web.', 'proven'],
      ['Resolved.', 'proven'],
    ],
  )
})

test('fifty deletions are one step, which shows that one of them has failed', () => {
  const steps = Array.from({ length: 50 }, (_, index) => ({
    name: `Delete backup ${index}`,
    title: 'Delete a backup',
    state: index === 49 ? 'failed' : 'done',
  }))
  const card = String(progressCard({ title: 'Prune', href: '', sign: 'failed', text: '', steps }))
  assert.equal(card.match(/<li data-state="\w+"/g), ['<li data-state="failed"'])
  assert.match(card, '(49 of 50 done)')
})

test.run()
