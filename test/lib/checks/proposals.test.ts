import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { proposalsFor } from '../../../lib/checks/proposals.ts'
import { checkList } from '../../../lib/config/checks.ts'

const proposals = suite('proposed checks')

/** `listening`: the unit or container of each port. */
const namesIn = (guest: string, listening: Record<number, string>, taken: string[] = []) => {
  const ports = Object.entries(listening).map(([port, name]) => ({
    ...{ port: Number(port), protocol: 'tcp', isLocal: false },
    owner: name ? { kind: name.endsWith('.service') ? 'unit' : 'container', name } : undefined,
  }))
  const names = proposalsFor(
    [{ ref: '303', name: guest, address: '192.0.2.3', inside: { ports } }],
    taken.map((name) => ({ name })),
  ).map(({ name }) => name)
  checkList.parse(names.map((name) => ({ name, ping: '192.0.2.3' })))
  return names
}

proposals('a check is named after its application, with the part if it has several', () => {
  assert.equal(namesIn('adguard', { 53: 'AdGuardHome.service', 80: 'AdGuardHome.service' }), [
    'AdGuard Home (DNS)',
    'AdGuard Home (web)',
  ])
  assert.equal(namesIn('db', { 5432: 'postgresql@17-main.service' }), ['PostgreSQL'])
  assert.equal(
    namesIn('apps', { 3000: 'ai-open-webui-1', 6379: 'immich_redis', 7000: 'blog-ghost-1' }),
    ['Open WebUI', 'Redis', 'blog-ghost'],
  )
})

proposals('a web server, or the only program of a guest, is named after the guest', () => {
  assert.equal(namesIn('nextcloud', { 80: 'apache2.service', 3306: 'mariadb.service', 81: '' }), [
    'Nextcloud (web)',
    'Nextcloud (port 81)',
    'MariaDB',
  ])
  assert.equal(namesIn('wiki', { 3000: 'app.service' }), ['wiki'])
})

proposals('a name that is taken gets the guest, then the port', () => {
  const taken = ['Redis', 'Redis on apps', 'Redis on apps (port 6379)']
  assert.equal(
    [1, 2, 3].flatMap((n) => namesIn('apps', { 6379: 'redis.service' }, taken.slice(0, n))),
    ['Redis on apps', 'Redis on apps (port 6379)', 'Redis on 303 (port 6379)'],
  )
  assert.equal(namesIn('apps', { 80: 'nginx.service' }, ['apps']), ['apps (web)'])
})

proposals('any name of a guest or a program gives a valid name', () => {
  const long = `-/${'x'.repeat(200)}`
  assert.is(
    namesIn(long, { 853: long, 854: long, 855: '…', 856: 'a/b' }, ['x'.repeat(17)]).length,
    4,
  )
})

proposals.run()
