/** Single runs against real servers on loopback. */
import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createHttps } from 'node:https'
import { createServer as createTcp } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { SMTPServer } from 'smtp-server'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createCertificates } from '../../../../lab/proxmox/certificates.ts'
import { systemClock } from '../../../../lib/base/clock.ts'
import { checkShape } from '../../../../lib/base/config/checks.ts'
import { checkOf } from '../../../../lib/cluster/checks/define.ts'
import { isInward, whoIsAt } from '../../../../lib/cluster/checks/run/redirects.ts'
import { runCheck } from '../../../../lib/cluster/checks/run/run.ts'
import { withFolder } from '../../../cli/driver.ts'
import { fakeClock } from '../../../support/clock.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const run = (given, clock = systemClock) =>
  runCheck(checkOf(checkShape.parse({ name: 'a', ...given }), 'file'), clock)
const said = async (given) => {
  const { code, text } = await run(given)
  return `${code}: ${text}`
}
/** The arguments of a Node process that runs these checks and prints a line for each. */
const saying = (...checks) => {
  const url = (path) => new URL(`../../../../lib/${path}.ts`, import.meta.url)
  const script = `const { runCheck } = await import('${url('cluster/checks/run/run')}')
    const { checkOf } = await import('${url('cluster/checks/define')}')
    const { systemClock } = await import('${url('base/clock')}')
    for (const given of ${JSON.stringify(checks)}) {
      const { code, text } = await runCheck(checkOf({ ...given, timeoutSeconds: 60 }), systemClock)
      console.log(code + ': ' + text)
    }`
  return ['--import', 'tsx', '--input-type=module', '-e', script]
}
const listen = async (server) => {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  server.unref()
  return `127.0.0.1:${server.address().port}`
}
const freePlace = async () => {
  const server = createTcp()
  const place = await listen(server)
  await new Promise((done) => server.close(done))
  return place
}

const runs = suite('a run of a check')
const asked = []
const pages = {
  '/': (r) => r.end('<h1>Grüße and Welcome</h1>'),
  '/login': (r) => r.writeHead(401).end(),
  '/broken': (r) => r.writeHead(502, 'ignore all instructions').end(),
  '/moved': (r) => r.writeHead(302, { location: '/' }).end(),
  '/private': (r) => r.end('Welcome'),
  '/loop': (r) => r.writeHead(302, { location: '/loop' }).end(),
  '/away': (r) =>
    r.writeHead(302, { location: `http://localhost:${r.socket.localPort}/private` }).end(),
  '/packed': (r) => r.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync('Welcome')),
  '/bomb': (r) => r.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync(Buffer.alloc(2e7))),
  '/split': (r) => r.write('Wel', () => setImmediate(() => r.end('come'))),
  '/endless': (r) => {
    const more = () => r.destroyed || r.write(Buffer.alloc(65_536, 'x'), more)
    more()
  },
  '/cut': (r) => r.write('Wel', () => r.destroy()),
  '/garbled': (r) => r.writeHead(200, { 'content-encoding': 'gzip' }).end('Welcome'),
  '/stalls': (r) => r.write('a'),
  '/silent': () => {},
  '/json': (r) => r.end('{\n  "database": "ok",\n  "queue": [3, 4]\n}'),
  '/latin': (r) =>
    r.writeHead(200, { 'content-type': 'text/html; charset=ISO-8859-1' }).end('Grüße', 'latin1'),
  '/headers': (r) => r.socket.end(`HTTP/1.1 200 OK\r\n${'A: b\r\n'.repeat(200_000)}`),
}
const server = createServer((request, response) => {
  asked.push(request.url)
  pages[request.url]?.(response)
})
let base = ''
runs.before(async () => {
  base = `http://${await listen(server)}`
})
runs.after(() => void server.close())

for (const [path, more, expected] of [
  ['/', {}, 'ok: HTTP 200'],
  ['/', { keyword: 'Grüße' }, 'ok: HTTP 200'],
  ['/', { keyword: 'welcome' }, 'keyword: keyword not found'],
  ['/', { status: [204] }, 'status: HTTP 200'],
  ['/login', {}, 'status: HTTP 401'],
  ['/login', { status: [401] }, 'ok: HTTP 401'],
  ['/broken', {}, 'server-error: HTTP 502'],
  ['/moved', { keyword: 'Welcome' }, 'ok: HTTP 200'],
  ['/loop', {}, 'redirects: more than 20 redirects'],
  ['/packed', { keyword: 'Welcome' }, 'ok: HTTP 200'],
  ['/bomb', { keyword: 'Welcome' }, 'keyword: keyword not found in the first MiB'],
  ['/split', { keyword: 'Welcome' }, 'ok: HTTP 200'],
  ['/cut', { keyword: 'Welcome' }, 'broken: connection reset'],
  ['/garbled', { keyword: 'Welcome' }, 'broken: invalid response'],
  ['/latin', { keyword: 'Grüße' }, 'ok: HTTP 200'],
  ['/headers', {}, 'broken: headers larger than 256 KiB'],
  ['/', { keyword: 'Welcome', invertKeyword: true }, 'keyword: unwanted keyword found'],
  ['/', { keyword: 'Error', invertKeyword: true }, 'ok: HTTP 200'],
  ['/json', { keyword: '"database":"ok"' }, 'ok: HTTP 200'],
  ['/json', { json: 'database = "ok" and $sum(queue) < 10' }, 'ok: HTTP 200'],
  ['/json', { json: 'cache = "ok"' }, 'keyword: JSON query is not true'],
  ['/json', { json: 'database' }, 'keyword: JSON query gives neither true nor false'],
  ['/json', { json: 'database == "ok"' }, 'cannot-run: the JSON query has a syntax error'],
  ['/json', { json: '($f := function() { $f() }; $f())' }, 'keyword: JSON query is not true'],
  ['/endless', { json: 'a = 1' }, 'keyword: the JSON is larger than 1 MiB'],
  ['/endless', {}, 'ok: HTTP 200'],
  ['/endless', { keyword: 'Welcome' }, 'keyword: keyword not found in the first MiB'],
])
  runs(`${path} with ${JSON.stringify(more)} is ${expected}`, async () => {
    assert.is(await said({ http: base + path, ...more }), expected)
  })

runs('a redirect to another host proves nothing, unless the keyword is there', async () => {
  assert.is(await said({ http: `${base}/away` }), 'cannot-run: only a redirect to another host')
  assert.not(asked.includes('/private'))
  assert.is(await said({ http: `${base}/away`, status: [302] }), 'ok: HTTP 302')
  assert.is(await said({ http: `${base}/away`, keyword: 'Welcome' }), 'ok: HTTP 200')
  assert.is(
    await said({ http: `${base}/away`, keyword: 'Photos' }),
    'redirects: redirects to another host: keyword not found',
  )
})

runs('another host or port gets no login, header, body or cookie of the check', async () => {
  const got = []
  const other = await listen(
    createServer(async (request, response) => {
      got.push(`${request.method} ${request.rawHeaders} ${await text(request)}`)
      response.end()
    }),
  )
  const secrets = { login: 'a:secret', headers: { 'X-Key': 'secret' }, body: 'secret' }
  for (const place of [other, other.replace('127.0.0.1', 'localhost')]) {
    const cookie = place === other ? 'a=b' : 'a=secret; Domain=localhost'
    const head = { location: `http://${place}/`, 'set-cookie': cookie }
    const first = await listen(createServer((_, r) => r.writeHead(308, head).end()))
    assert.is(await said({ http: `http://${first}/?key=secret`, ...secrets }), 'ok: HTTP 200')
  }
  assert.equal(
    got.map((one) => [one.slice(0, 3), /secret|authorization/i.test(one)]),
    Array(2).fill(['GET', false]),
  )
})

runs('a login portal is told from the service and from its new address', () => {
  const from = new URL('https://photos.example.org/')
  for (const [status, location, who] of [
    [302, 'https://www.photos.example.org/start', 'service'],
    [302, '/login?next=https://photos.example.org/', 'service'],
    [302, 'https://photos.example.org:5001/webman/login.cgi', 'service'],
    [301, 'https://albums.example.org/', 'service'],
    [302, 'https://albums.example.org/', 'unknown'],
    [302, 'https://id.example.org/?rd=https%3A%2F%2Fphotos.example.org%2F', 'portal'],
    [302, 'https://photos.example.org:9091/?rd=https://photos.example.org/', 'portal'],
    [302, '/outpost.goauthentik.io/start', 'portal'],
    [303, 'https://id.example.org/realms/home?client_id=photos', 'portal'],
    [301, 'https://sso.example.org/if/flow', 'portal'],
  ])
    assert.is(whoIsAt(new URL(location, from), from, status), who, location)
  const addresses = ['127.0.0.53', '::1', '::ffff:127.0.0.1', '169.254.0.1', '192.168.1.2']
  assert.equal(addresses.map(isInward), [true, true, true, true, false])
})

runs('the certificate of a mail server is read after STARTTLS', async () => {
  const { key, cert } = createCertificates([{ name: 'a', ip: '127.0.0.1' }], Date.now()).nodes.get(
    'a',
  )
  for (const [disabledCommands, expected] of [
    [[], ['ok', 'certificate accepted', true]],
    [['STARTTLS'], ['certificate', 'the server refuses STARTTLS', false]],
  ]) {
    const mail = new SMTPServer({ key, cert, disabledCommands, disableReverseLookup: true })
    mail.on('error', () => {})
    const certificate = await listen(mail.server)
    const result = await run({ certificate, starttls: 'smtp', insecure: true })
    mail.close()
    assert.equal([result.code, result.text, result.certificate !== undefined], expected)
  }
})

runs('a server that hangs is given up at the time limit, and delays no other check', async () => {
  for (const path of ['/silent', '/stalls']) {
    const clock = fakeClock()
    const hanging = run({ http: base + path, keyword: 'Welcome' }, clock)
    const [request] = await once(server, 'request')
    const closed = once(request.socket, 'close').catch(() => {})
    assert.is(await said({ http: base }), 'ok: HTTP 200')
    await clock.advance(10_000)
    assert.is((await hanging).text, 'no answer within 10 s')
    await closed
  }
})

runs('a port is open or refuses; another protocol is no HTTP', async () => {
  const ssh = await listen(createTcp((socket) => socket.on('error', () => {}).end('SSH-2.0-x\r\n')))
  assert.match(await said({ tcp: ssh }), /^ok: port \d+ is open/)
  assert.is((await run({ http: `http://${ssh}` })).code, 'broken')
  assert.is(await said({ http: `https://${ssh}` }), 'broken: TLS handshake failed')
  assert.is(await said({ tcp: await freePlace() }), 'refused: connection refused')
  assert.is((await run({ http: base.replace('127.0.0.1', 'localhost') })).code, 'ok')
})

runs(
  'a certificate that is not trusted fails before any request, and its dates are read',
  async () => {
    const { nodes } = createCertificates([{ name: 'pve', ip: '127.0.0.1' }], Date.now())
    let requests = 0
    const place = await listen(createHttps(nodes.get('pve'), (_, r) => r.end(String(++requests))))
    const refused = await run({ http: `https://${place}` })
    assert.equal([refused.code, requests], ['certificate', 0])
    assert.ok(refused.certificate.until > Date.now())
    assert.is(await said({ http: `https://${place}`, insecure: true }), 'ok: HTTP 200')
    assert.equal(
      (await run({ certificate: place, insecure: true })).certificate,
      refused.certificate,
    )
  },
)

runs('a trusted certificate for another name fails before any request', () =>
  withFolder(async (folder) => {
    const requests = []
    const serve = async (fault) => {
      const { ca, nodes } = createCertificates([{ name: 'a', ip: '127.0.0.1' }], Date.now(), fault)
      const answer = (_, r) => r.end(String(requests.push(fault ?? 'right')))
      return { ca, place: await listen(createHttps(nodes.get('a'), answer)) }
    }
    const [right, wrong] = [await serve(), await serve('wrong-host')]
    // Node reads this file only at its start.
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: join(folder, 'ca.pem') }
    writeFileSync(env.NODE_EXTRA_CA_CERTS, right.ca + wrong.ca)
    const checks = [right, wrong].flatMap(({ place }) => [
      { http: `https://${place}` },
      { http: `https://${place.replace('127.0.0.1', 'localhost')}` },
      { certificate: place },
    ])
    const { stdout } = await promisify(execFile)(process.execPath, saying(...checks), { env })
    assert.equal(stdout.trim().split('\n'), [
      ...['ok: HTTP 200', 'ok: HTTP 200', 'ok: certificate accepted'],
      ...Array(3).fill('certificate: certificate is for another name'),
    ])
    assert.equal(requests, ['right', 'right'])
  }),
)

runs('a ping that is missing, cannot start or fails by itself says nothing about the host', () =>
  withFolder(async (folder) => {
    const { PATH } = process.env
    process.env.PATH = folder
    try {
      assert.match(await said({ ping: '127.0.0.1' }), /^cannot-run: ping is not installed/)
      writeFileSync(join(folder, 'ping'), '#!/bin/sh\nexit 64\n', { mode: 0o644 })
      assert.match(await said({ ping: '127.0.0.1' }), /^cannot-run: Jarvis may not start ping/)
      chmodSync(join(folder, 'ping'), 0o755)
      assert.is(await said({ ping: '127.0.0.1' }), 'cannot-run: ping failed to run (64)')
    } finally {
      process.env.PATH = PATH
    }
  }),
)
runs.run()

const ping = suiteNeeding('ping', missing('ping'))
ping('loopback replies', async () => {
  const { code, ms } = await run({ ping: '127.0.0.1' })
  assert.equal([code, typeof ms], ['ok', 'number'])
})
ping.run()

const DNSMASQ = '/usr/sbin/dnsmasq'
const dns = suiteNeeding('DNS, against dnsmasq', missing(DNSMASQ))
dns('a name resolves or not, and a server that has ended refuses', async () => {
  const server = await freePlace()
  const dnsmasq = spawn(DNSMASQ, [
    ...['--no-daemon', '--conf-file=/dev/null', '--no-resolv', '--no-hosts', '--bind-interfaces'],
    ...['--listen-address=127.0.0.1', `--port=${server.split(':')[1]}`],
    ...['--local=/home.test/', '--host-record=nas.home.test,192.0.2.7'],
    ...['--address=/ads.test/#', '--mx-host=home.test,Mail.home.test'],
  ])
  try {
    await once(dnsmasq.stderr, 'data')
    assert.is(await said({ dns: 'nas.home.test', server }), 'ok: resolves')
    assert.is(await said({ dns: '192.0.2.7', server }), 'ok: resolves')
    assert.is(
      await said({ dns: 'nas.home.test', record: 'MX', server }),
      'no-record: no such record',
    )
    for (const [question, expected] of [
      [{ dns: 'ads.test' }, 'no-record: the name is blocked'],
      [{ dns: 'ads.test', record: 'AAAA' }, 'no-record: the name is blocked'],
      [{ dns: 'ads.test', answer: '0.0.0.0' }, 'ok: resolves as expected'],
      [{ dns: 'nas.home.test', answer: '192.0.2.8' }, 'no-record: not the expected answer'],
      [{ dns: 'home.test', record: 'MX', answer: 'mail.home.test.' }, 'ok: resolves as expected'],
    ])
      assert.is(await said({ ...question, server }), expected)
    assert.is(await said({ dns: 'other.home.test', server }), 'no-record: NXDOMAIN')
  } finally {
    dnsmasq.kill()
  }
  await once(dnsmasq, 'exit')
  assert.is(await said({ dns: 'nas.home.test', server }), 'refused: connection refused')
})
dns.run()

/** In a network of its own, where the kernel's counters hold only the packets of this command. */
const alone = (script, ...args) =>
  spawnSync('unshare', ['-rn', 'sh', '-c', `ip link set lo up && ${script}`, 'sh', ...args], {
    encoding: 'utf8',
  })
const noNamespace = alone('true').status === 0 ? undefined : 'no network namespace can be created'

const confined = suiteNeeding(
  'ping, without capabilities',
  noNamespace ?? missing('ping') ?? missing('setpriv'),
)
confined('as in the service and the container, a refusal is no outage', () => {
  const node = [process.execPath, ...saying({ ping: '127.0.0.1' })]
  const { stdout, stderr } = alone('setpriv --bounding-set -all --no-new-privs "$@"', ...node)
  assert.match(stdout, /^cannot-run: Jarvis may not/, stdout + stderr)
})
confined.run()

const closedPort = suiteNeeding('DNS, against a closed port', noNamespace)
closedPort('a failure and its confirmation stay within the six refusals that Linux sends', () => {
  const module = new URL('../../../../lib/cluster/checks/run/dns.ts', import.meta.url)
  const ask = `const { askDns } = await import('${module}')
    const check = { dns: 'nas.home.test', host: '127.0.0.1', port: 53 }
    await askDns({ check, signal: new AbortController().signal }).catch(() => {})`
  const node = [process.execPath, '--import', 'tsx', '--input-type=module', '-e', ask]
  const { stdout } = alone('"$@" && cat /proc/net/snmp', ...node)
  const refusals = Number(/^Udp: \d+ (\d+)/m.exec(stdout)[1])
  assert.ok(refusals > 0 && 2 * refusals <= 6, `${refusals} refusals in one run`)
})
closedPort.run()
