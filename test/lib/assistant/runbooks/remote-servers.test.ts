/** Which connections of a guest lead to servers that may hold its data. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseRemoteServers } from '../../../../lib/assistant/investigations/remote-servers.ts'

const GUEST = [
  'route eth0 00000000 00000000',
  'route eth0 0000580A 0000FFFF',
  'route br-0123456789ab 000012AC 0000FFFF',
  'own 0900580A',
]

const CASES: [string, string, string?][] = [
  ['a database in the home', 'to 0500580A 0CEA', '10.88.0.5 3306'],
  ['the same through an IPv6 socket', 'to 0000000000000000FFFF00000500580A 0CEA', '10.88.0.5 3306'],
  ['a database on a high port', 'to 0500580A C001', '10.88.0.5 49153'],
  ['a database over IPv6', 'to 000000FD000000000000000005000000 1538', 'fd00::5 5432'],
  ['a hosted database', 'to 077100CB 1538', '203.0.113.7 5432'],
  ['a web API in the home', 'to 0500580A 01BB', '10.88.0.5 443'],
  ['a home that uses the addresses of Docker', 'to 050013AC 0CEA', '172.19.0.5 3306'],
  ['a container of the guest', 'to 020012AC 1538'],
  ['the address of the guest', 'to 0900580A 1538'],
  ['loopback', 'to 0100007F 1538'],
  ['DNS', 'to 0100580A 0035'],
  ['a public site', 'to 077100CB 01BB'],
]

for (const [name, row, server] of CASES)
  test(`${name} ${server ? 'counts' : 'does not count'}`, () => {
    const found = parseRemoteServers([...GUEST, row, 'end'].join('\n'))!
    assert.equal(
      found.map(({ address, port }) => `${address} ${port}`),
      server ? [server] : [],
    )
  })

test('an output that breaks off proves nothing', () => {
  assert.is(parseRemoteServers(GUEST.join('\n')), undefined)
})

test.run()
