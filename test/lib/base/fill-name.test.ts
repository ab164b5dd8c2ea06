/** The name of its subject in the headline of a problem or a recovery. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { fillName } from '../../../lib/base/sentences/problem.ts'

const fill = (words: string, name: string, evidence = []): string =>
  fillName(words, { object: 'guest/101', name, says: '', evidence })

test('a service that bears the name of its guest is named once', () => {
  assert.is(fill('db in {name} no longer fails', '101 db'), 'db no longer fails')
  assert.is(fill('Uptime Kuma in {name} is down', '101 uptime-kuma'), 'Uptime Kuma is down')
})

test('the guest is named wherever that tells something', () => {
  assert.is(fill('db in {name} is down', '101 db2'), 'db in db2 is down')
  assert.is(fill('db in {name} is down', '101 db', [{ key: 'namesake' }]), 'db in 101 db is down')
})

test.run()
