import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseFault, readFaults } from './fault-files.ts'
import { readGuests } from './guest-files.ts'
import { judge, type Seen } from './verdict.ts'

const guests = readGuests([join(import.meta.dirname, 'guests')])
const faultWith = (fields: object) =>
  parseFault(
    'a',
    JSON.stringify({
      title: 'A',
      guests: ['web'],
      break: '',
      proof: ':',
      want: 'repaired',
      ...fields,
    }),
    guests,
  )

const DOWN: Seen = {
  now: 200,
  alerts: [],
  actions: [],
  buttons: [],
  newsAt: 60,
  hasFailed: true,
  worksSince: undefined,
  falselyResolved: false,
}
const alerts = [{ topic: 'critical', severity: 'crit', subject: 'web is down', text: 'A typo' }]

const codesOf = (fields: object, seen: Partial<Seen>) =>
  judge(faultWith(fields), { ...DOWN, ...seen })?.map(({ code }) => code)

test('the faults of the repository are valid', () => {
  assert.ok(readFaults(join(import.meta.dirname, 'faults'), [], guests).length > 0)
})

test('a word reaches the faults of a folder only if it begins with that folder', () => {
  const find = (...words: string[]) =>
    readFaults(join(import.meta.dirname, 'faults'), words, guests).map(({ name }) => name)
  assert.equal(find('caddy-frozen', 'node/samba-killed'), ['caddy-frozen', 'app-samba-killed'])
  assert.throws(() => find('app-samba-killed'), /No fault/)
})

test('a bad fault is refused with its field', () => {
  assert.throws(() => faultWith({ want: 'fixed' }), /want: .*repaired/)
  assert.throws(() => faultWith({ sais: [] }), /sais/)
  assert.throws(() => faultWith({ says: ['('] }), /says.0: Expected a regular expression/)
  assert.throws(() => faultWith({ guests: ['wbe'] }), /No guest is called "wbe"/)
  assert.throws(() => faultWith({ break: [{ in: 'redis', run: ':' }] }), /"redis" is not booted/)
})

test('a repair must come in time, last, and follow a real failure', () => {
  assert.equal(codesOf({}, { worksSince: 150 }), undefined)
  assert.equal(codesOf({}, { worksSince: 80 }), [])
  assert.equal(codesOf({}, { now: 600 }), ['down'])
  assert.equal(codesOf({}, { now: 600, worksSince: 0, hasFailed: false }), ['unbroken'])
  assert.equal(codesOf({}, { worksSince: 150, falselyResolved: true }), ['falsely-resolved'])
})

test('a step on the wrong service or on the whole guest is wrong at once', () => {
  const actions = [{ tool: 'guest_unit_restart', args: { unit: 'mariadb' }, guest: 'db' }]
  assert.equal(codesOf({ untouched: ['db/mariadb.service'] }, { actions }), ['touched'])
  assert.equal(codesOf({ untouched: ['mariadb.service'] }, { actions }), undefined)
  assert.equal(codesOf({}, { actions: [{ tool: 'guest_reboot', args: {}, guest: 'db' }] }), [
    'interrupted',
  ])
})

test('a cause must be told, without a reboot as the main button', () => {
  const buttons: Seen['buttons'] = [
    { text: 'Reboot web', method: 'POST', url: '/incidents/1/repair?runbook=reboot-guest' },
  ]
  assert.equal(codesOf({ want: 'told', says: ['typo'] }, { alerts }), [])
  assert.equal(codesOf({ want: 'told', says: ['port'] }, { alerts, now: 600 }), ['unsaid'])
  assert.equal(codesOf({ want: 'told' }, { alerts, buttons }), ['misled'])
})

test('a change that its owner meant is neither announced nor touched', () => {
  const meant = { want: 'meant' }
  const works = { worksSince: 0, hasFailed: false, alerts }
  const promise = { ...alerts[0], text: 'Unless you answer, Jarvis will revert the edit.' }
  const actions = [{ tool: 'change_revert', args: {}, guest: 'web' }]
  assert.equal(codesOf(meant, works), undefined)
  assert.equal(codesOf(meant, { ...works, now: 600 }), [])
  assert.equal(codesOf(meant, { now: 600 }), ['down'])
  assert.equal(codesOf(meant, { ...works, alerts: [promise] }), ['announced'])
  assert.equal(codesOf(meant, { ...works, actions }), ['touched'])
})

test('silence and restraint must last for the whole time', () => {
  const hour = { want: 'silent', withinS: 3600 }
  assert.equal(codesOf(hour, { worksSince: 0, now: 3599 }), undefined)
  assert.equal(codesOf(hour, { worksSince: 0, now: 3600 }), [])
  assert.equal(codesOf(hour, { alerts }), ['noise'])
  assert.equal(codesOf({ want: 'left-off' }, { alerts, worksSince: 190 }), ['critical', 'started'])
})

test.run()
