import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createAnnounced } from '../../../../lib/assistant/runbooks/announced.ts'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import { listPlainPassages } from '../../../../lib/jobs/trials/files/access-rules.ts'
import { fakeClock } from '../../../support/clock.ts'
import { openTestDb } from '../../../support/database.ts'

const STEPS = [{ tool: 'change_revert', args: { vmid: 303, changes: [4] } }]

test('neither a jump of the clock nor a restart takes the time to answer away', async () => {
  const options = { db: await openTestDb(), clock: fakeClock() }
  const { clock } = options
  const minutesLeft = (announced) => (announced.dueAt(1, STEPS) - clock.now()) / minutes(1)
  const first = createAnnounced(options)
  first.add(1, STEPS)
  await clock.advance(minutes(5))
  assert.is(minutesLeft(createAnnounced(options)), 10)
  clock.jump(hours(3))
  assert.is(minutesLeft(first), 10)
  assert.is(minutesLeft(createAnnounced(options)), 2)
  clock.jump(-hours(9))
  assert.is(minutesLeft(createAnnounced(options)), 15)
  assert.is(first.dueAt(1, [{ tool: 'change_revert', args: { changes: [5] } }]), undefined)
  options.db.close()
})

test('an announcement lapses ten minutes after it has last held', async () => {
  const options = { db: await openTestDb(), clock: fakeClock() }
  const announced = createAnnounced(options)
  announced.add(1, STEPS)
  await options.clock.advance(minutes(2))
  assert.not.ok(announced.add(1, STEPS))
  await options.clock.advance(minutes(9))
  assert.not.ok(announced.hasLapsed(1))
  await options.clock.advance(minutes(1))
  assert.is(announced.dueAt(1, STEPS), undefined)
  options.db.close()
})

test('an announcement in doubt lapses two minutes after its time', async () => {
  const options = { db: await openTestDb(), clock: fakeClock() }
  const announced = createAnnounced(options)
  announced.add(1, STEPS)
  await options.clock.advance(minutes(9))
  assert.not.ok(announced.add(1, STEPS))
  await options.clock.advance(minutes(7))
  assert.not.ok(announced.hasLapsed(1))
  await options.clock.advance(minutes(1))
  assert.ok(announced.hasLapsed(1))
  options.db.close()
})

test('a revert is plain unless it concerns a password, a key or a rule of access', () => {
  const isPlain = (path, former, present) => listPlainPassages(path, former, present) !== undefined
  assert.ok(isPlain('/etc/a.conf', 'password x7!k\nport 1\n', 'password x7!k\nprot 1\n'))
  assert.ok(isPlain('/etc/Caddyfile', '', 'a.home {\n\ttls internal\n\treverse_prxy nas\n}\n'))
  assert.ok(isPlain('/etc/a.conf', 'listen localhost:80\n', 'lisen localhost:80\n'))
  assert.ok(isPlain('/a.yaml', 'a:\n  b: 1\n  c: 2\n', 'a:\n   b: 1\n c: 2\n'))
  for (const [path, former, present] of [
    ['/opt/a/.env', 'URL=postgres://a:Old7secret@db/a\n', 'URL=postgres://a:New8word@db/a\n'],
    ['/etc/mosquitto/a.conf', 'allow_anonymous true\n', 'allow_anonymous flase\n'],
    ['/etc/nftables.conf', 'policy accept\n', 'policy dorp\n'],
    ['/etc/redis/redis.conf', 'port 1\n', 'port 1\nbind 127.0.0.l\n'],
    ['/etc/nginx/a.conf', 'listen 80;\n', 'listen 127.0.0.1:80;\n'],
    ['/opt/a/compose.yaml', '- 8080:80\n', '- 127.0.0.1:8080:80\n'],
    ['/etc/samba/smb.conf', '[a]\n', '[a]\nvalid users = anna\n'],
    ['/etc/Caddyfile', 'a.home {\n}\n', 'a.home {\n\ttls a.crt a.pem\n}\n'],
  ])
    assert.not.ok(isPlain(path, former, present), path)
})

test.run()
