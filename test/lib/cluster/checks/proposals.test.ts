import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkList } from '../../../../lib/base/config/checks.ts'
import { checkOf } from '../../../../lib/cluster/checks/define.ts'
import { proposalsFor } from '../../../../lib/cluster/checks/proposals.ts'
import { definitionFor, improveCheck } from '../../../../lib/cluster/checks/try-proposal.ts'
import { parseVirtualHosts } from '../../../../lib/cluster/inside/virtual-hosts.ts'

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

const address = '192.0.2.3'
const propose = (port: number, name: string, checks = [], sites = []) => {
  const ports = [{ port, protocol: 'tcp', isLocal: false, owner: { kind: 'unit', name } }]
  return proposalsFor([{ ref: '303', name: 'box', address, inside: { ports }, sites }], checks)
}
const passing = async () => ({ code: 'ok' })

proposals('the node exporter gets a request, and a printer on its port never', async () => {
  const exporter = await definitionFor(
    propose(9100, 'prometheus-node-exporter.service')[0],
    passing,
  )
  assert.equal([exporter.name, exporter.http], ['Node exporter', `http://${address}:9100/`])
  assert.ok((await definitionFor(propose(9100, 'p910nd.service')[0], assert.unreachable)).tcp)
})

proposals('an HTTPS port is not checked with plain HTTP', async () => {
  const caddy = async ({ http, status }) =>
    http.startsWith('https') ? { code: 'broken' } : { code: status ? 'ok' : 'status', status: 400 }
  for (const port of [443, 4443])
    assert.ok((await definitionFor(propose(port, 'caddy.service')[0], caddy)).tcp)
})

proposals('a stored check keeps its settings, and stays if the better one fails', async () => {
  const stored = {
    name: 'cache',
    guest: '303',
    tcp: `${address}:7000`,
    everySeconds: 30,
    timeoutSeconds: 4,
    retries: 2,
  }
  const check = checkOf(stored, 'added')
  const [proposal] = propose(7000, 'valkey.service', [check])
  const better = await improveCheck(check, proposal, passing)
  assert.equal(better, { ...stored, protocol: 'redis' })
  assert.is(await improveCheck(check, proposal, async () => ({ code: 'broken' })), undefined)
  for (const other of [checkOf(better, 'added'), checkOf(stored, 'file')])
    assert.equal(propose(7000, 'valkey.service', [other]), [])
})

proposals('each of 200 sites is proposed until it has a check, also one that is down', async () => {
  const hosts = Array.from({ length: 200 }, (_, i) => `"host":["s${i}.home.arpa"]`)
  const sites = parseVirtualHosts(['source host', '"listen":[":443"]', ...hosts].join('\n'))
  const [, first] = propose(443, 'caddy.service', [], sites)
  const definition = await definitionFor(first, async () => ({ code: 'server-error', status: 502 }))
  const check = checkOf(definition, 'added')
  assert.equal(
    [check.http, check.host, check.status],
    ['https://s0.home.arpa/', address, undefined],
  )
  assert.is(propose(443, 'caddy.service', [check], sites).length, 199)
})

proposals('sites have the ports that their containers publish', () => {
  const output = `source host
<VirtualHost *:8081>
ServerName cloud.lan
</VirtualHost>
source 7 nginx bridge 443/tcp=4443 80/tcp=8080
server
server_name _ *.lan wiki.lan www.wiki.lan
listen 80
listen [::]:443 ssl
source 8 traefik:3 bridge 80/tcp=80
Host(\`feeds.lan\`)`
  assert.equal(parseVirtualHosts(output), [
    { name: 'cloud.lan', ports: [8081] },
    { name: 'wiki.lan', ports: [4443, 8080] },
    { name: 'feeds.lan', ports: [80] },
  ])
})

proposals.run()
