/** The refusals of MariaDB, Redis and Mosquitto are recorded from the real servers. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import * as assert from 'uvu/assert'
import { checkOf } from '../../../../lib/cluster/checks/define.ts'
import { guessProtocol } from '../../../../lib/cluster/checks/protocols.ts'
import { runCheck } from '../../../../lib/cluster/checks/run/run.ts'
import { createWatch } from '../../../../lib/cluster/checks/watch.ts'
import { askInside } from '../../../../lib/incidents/diagnosis/evidence/ask-inside.ts'
import { fakeClock } from '../../../support/clock.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding('the first step of a protocol', missing('perl'))

const exec = (_, [program, ...words]) =>
  new Promise((done) => execFile(program, words, (_, stdout) => done({ code: 0, stdout })))
const asking = { ssh: { exec }, guest: { kind: 'lxc', node: 'pve', vmid: '' } }
let expire: () => void
const clock = {
  monotonic: () => 0,
  after(_, run) {
    expire = run
    return () => undefined
  },
}

const serve = async (protocol, answer?) => {
  const server = createServer((socket) => {
    socket.on('error', () => undefined).unref()
    if (answer !== undefined) socket.resume().end(answer, 'latin1')
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  const tcp = `127.0.0.1:${server.address().port}`
  return { server, check: checkOf({ name: 'a', tcp, protocol, timeoutSeconds: 10 }, 'added') }
}

test('a server that turns Jarvis away fails only if it has admitted Jarvis before', async () => {
  for (const [protocol, answer] of [
    ['redis', '-DENIED Redis is running in protected mode\r\n'],
    ['mysql', "j\0\0\0\xffi\x04Host '10.88.0.1' is blocked"],
    ['postgres', 'E\0\0\0\x2aSFATAL\0C28000\0Mno pg_hba.conf entry\0\0'],
  ]) {
    const { check } = await serve(protocol, answer)
    const barred = await runCheck(check, clock)
    const results = [barred, { code: 'ok' }, barred]
    const watch = createWatch({
      check,
      memory: {},
      day: [],
      clock: fakeClock(),
      timeZone: 'UTC',
      run: async () => results.shift(),
      guestOf: () => ({}),
      onChange: () => undefined,
    })
    for (const wanted of ['ok', 'ok', 'status']) {
      await watch.runNow()
      assert.is(watch.state().last.code, wanted, protocol)
    }
  }
})

test('the check and the question from inside agree', async () => {
  for (const [protocol, answer, wanted] of [
    ['redis', '-NOAUTH Authentication required.\r\n', 'ok passes'],
    ['redis', '-LOADING Redis is loading the dataset in memory\r\n', 'server-error error'],
    ['redis', 'HTTP/1.1 400 Bad Request\r\n', 'broken broken'],
    ['redis', '+PONG\r\n-OOM command not allowed\r\n', 'status error'],
    ['redis', '+PONG\r\n-NOREPLICAS Not enough good replicas\r\n', 'status error'],
    ['redis', '+PONG\r\n-READONLY You cannot write\r\n', 'ok passes'],
    ['redis', '+PONG\r\n:0\r\n', 'ok passes'],
    ['mqtt', '\x20\x02\0\x05', 'ok passes'],
    ['mqtt', '', 'broken broken'],
    ['mysql', '\x17\0\0\0\xff\x10\x04Too many connections', 'server-error error'],
    ['postgres', 'R\0\0\0\x17\0\0\0\nSCRAM-SHA-256\0\0', 'ok passes'],
    ['postgres', 'E\0\0\0\x13SFATAL\0C57P03\0\0', 'server-error error'],
    ['greeting', '220-mail\r\n220 ESMTP\r\n', 'ok passes'],
    ['greeting', '421 Too many connections\r\n', 'server-error error'],
  ]) {
    const { check } = await serve(protocol, answer)
    const { code } = await runCheck(check, clock)
    const { is } = await askInside(asking, { check, limitS: 10 })
    assert.is(`${code} ${is}`, wanted, answer)
  }
})

test('a MySQL that wakes up after the run still gets its login', async () => {
  const { server, check } = await serve('mysql')
  const result = runCheck(check, clock)
  const [socket] = await once(server, 'connection')
  await new Promise(setImmediate)
  expire()
  assert.is((await result).code, 'timeout')
  socket.ref().write('\x15\0\0\0\n11.8\0\x06\0\0\0abcdefgh\0\xfe\xf7', 'latin1')
  const [login] = await Promise.race([once(socket, 'data'), once(socket, 'close')])
  socket.destroy()
  assert.match(String(login), 'mysql_native_password')
})

test('a server is recognised by its port or its name', () => {
  assert.is(guessProtocol(3306), 'mysql')
  assert.is(guessProtocol(5433, 'immich_postgres'), 'postgres')
  assert.is(guessProtocol(8080, 'zigbee2mqtt'), undefined)
  assert.is(guessProtocol(9121, 'redis-exporter'), undefined)
  assert.is(guessProtocol(993, 'dovecot.service'), undefined)
})

test.run()
