/** A certificate by ACME from pebble, Let's Encrypt's own test server, and the DNS providers. */
import { type ChildProcess, spawn } from 'node:child_process'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { type AddressInfo, createServer as createSocket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, hours } from '../../../../lib/base/clock.ts'
import { createAcmeCertificate } from '../../../../lib/safety/certificates/acme/acme-certificate.ts'
import { createCloudflare } from '../../../../lib/safety/certificates/acme/cloudflare.ts'
import { createDuckDns } from '../../../../lib/safety/certificates/acme/duckdns.ts'
import { createProgram } from '../../../../lib/safety/certificates/acme/program.ts'
import { createAuthority, issueCertificate } from '../../../../lib/safety/certificates/authority.ts'
import { factsOf } from '../../../../lib/safety/certificates/inspect.ts'
import { fakeClock } from '../../../support/clock.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

type Bed = {
  folder: string
  children: ChildProcess[]
  directory: string
  ca: string
  hook: string
  log: string
}
const acme = suiteNeeding<Bed>('acme', missing('pebble') ?? missing('pebble-challtestsrv'))

const freePort = async () => {
  const server = createSocket()
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as AddressInfo
  await new Promise((done) => server.close(done))
  return port
}

const answers = async (url: string) => {
  for (let i = 0; i < 200; i++) {
    const status = await fetch(url).then(
      ({ status }) => status,
      (error) => (/certificate/i.test(String(error.cause)) ? 200 : 0),
    )
    if (status) return
    await new Promise((done) => setTimeout(done, 50))
  }
  throw new Error(`${url} does not answer`)
}

acme.before(async (t) => {
  t.folder = mkdtempSync(join(tmpdir(), 'jarvis-acme-'))
  const inFolder = (name: string) => join(t.folder, name)
  const now = Date.now()
  const authority = await createAuthority({ name: 'pebble', domains: ['localhost'], now })
  const pair = await issueCertificate(authority, { dns: ['localhost'], ips: ['127.0.0.1'] }, now)
  t.ca = authority.cert
  writeFileSync(inFolder('cert.pem'), pair.cert)
  writeFileSync(inFolder('key.pem'), pair.key)
  const [port, dns, manage] = [await freePort(), await freePort(), await freePort()]
  const pebble = {
    listenAddress: `127.0.0.1:${port}`,
    managementListenAddress: '',
    certificate: inFolder('cert.pem'),
    privateKey: inFolder('key.pem'),
    httpPort: 5002,
    tlsPort: 5001,
  }
  writeFileSync(inFolder('pebble.json'), JSON.stringify({ pebble }))
  const off = ['-http01', '', '-https01', '', '-tlsalpn01', '']
  t.log = inFolder('hook.log')
  t.hook = inFolder('hook')
  // As a home would write it: the arguments are those of lego's provider `exec`.
  writeFileSync(
    t.hook,
    `#!/bin/sh
echo "$1 $2 $JARVIS_CLAUDE_KEY" >> ${t.log}
[ "$1" = present ] && path=set-txt || path=clear-txt
exec curl -sf -d "{\\"host\\":\\"$2\\",\\"value\\":\\"$3\\"}" http://127.0.0.1:${manage}/$path
`,
  )
  chmodSync(t.hook, 0o700)
  // A tenth of the nonces is refused, as real servers do when they are busy.
  const env = { PATH: process.env.PATH, PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '10' }
  const start = (program: string, args: string[]) => spawn(program, args, { env, stdio: 'ignore' })
  t.children = [
    start('pebble-challtestsrv', [
      ...off,
      '-dns01',
      `127.0.0.1:${dns}`,
      '-management',
      `127.0.0.1:${manage}`,
    ]),
    start('pebble', [
      '-config',
      inFolder('pebble.json'),
      '-dnsserver',
      `127.0.0.1:${dns}`,
      '-strict',
    ]),
  ]
  t.directory = `https://localhost:${port}/dir`
  await answers(`http://127.0.0.1:${manage}/`)
  await answers(t.directory)
})
acme.after((t) => {
  for (const child of t.children) child.kill('SIGTERM')
  rmSync(t.folder, { recursive: true, force: true })
})

const open = (
  t: Bed,
  names: string[],
  dns = createProgram(t.hook),
  folder = join(t.folder, 'tls'),
) => {
  const clock = fakeClock(Date.now())
  // Time passes by itself while an order waits.
  const patient = {
    ...clock,
    after(_: number, work: () => void) {
      const timer = setTimeout(work, 5)
      return () => clearTimeout(timer)
    },
  }
  const settings = { names, directory: t.directory, ca: t.ca, email: 'alice@example.com' }
  return { clock, certificate: createAcmeCertificate({ folder, clock: patient, settings, dns }) }
}

acme('a certificate for a name and a wildcard, renewed in its last third', async (t) => {
  process.env.JARVIS_CLAUDE_KEY = 'planted'
  const names = ['jarvis.example.com', '*.jarvis.example.com']
  const { clock, certificate } = open(t, names)
  await certificate.renew()
  delete process.env.JARVIS_CLAUDE_KEY
  assert.is(certificate.failure()?.reason, undefined)
  const first = certificate.current()!
  assert.equal(factsOf(first.cert).names.sort(), names.sort())
  assert.ok(first.cert.match(/BEGIN CERTIFICATE/g)!.length > 1, 'with its chain')
  const calls = readFileSync(t.log, 'utf8')
  assert.is(calls.match(/^present _acme-challenge\.jarvis\.example\.com\. $/gm)!.length, 2)
  assert.match(calls, /^cleanup _acme/m)
  assert.not.match(calls, 'planted', 'the program gets no secret of Jarvis')
  await certificate.renew()
  assert.is(certificate.current()!.cert, first.cert, 'nothing is due')
  const { validFrom, validTo } = factsOf(first.cert)
  clock.jump((validTo - validFrom) * 0.7)
  await certificate.renew()
  assert.is.not(certificate.current()!.cert, first.cert)
  const { certificate: other } = open(t, ['other.example.com'])
  await other.renew()
  assert.equal(
    factsOf(other.current()!.cert).names,
    ['other.example.com'],
    'changed names count at once',
  )
})

acme('two names pass at a provider that holds one value, as DuckDNS does', async (t) => {
  const program = createProgram(t.hook)
  const single = {
    ...program,
    async set(name: string, value: string) {
      await program.remove(name, value)
      await program.set(name, value)
    },
  }
  const names = ['home.duckdns.org', '*.home.duckdns.org']
  const { certificate } = open(t, names, single, join(t.folder, 'single'))
  await certificate.renew()
  assert.is(certificate.failure()?.reason, undefined)
  assert.equal(factsOf(certificate.current()!.cert).names.sort(), names.sort())
})

acme('a failure is told with its reason, and repeated later and later', async (t) => {
  let tries = 0
  const nothing = { set: async () => void tries++, remove: async () => {}, settleMs: 0 }
  const folder = join(t.folder, 'failing')
  const { clock, certificate } = open(t, ['lost.example.com'], nothing, folder)
  await certificate.renew()
  assert.match(
    certificate.failure()!.reason,
    /_acme-challenge\.lost\.example\.com was not accepted: /,
  )
  assert.is(certificate.current(), undefined)
  await certificate.renew()
  assert.is(tries, 1, 'it waits')
  clock.jump(hours(1))
  await certificate.renew()
  assert.is(tries, 2)
  clock.jump(hours(1))
  await certificate.renew()
  assert.is(tries, 2, 'the second pause is longer')
  await certificate.renew({ now: true })
  assert.is(tries, 3, 'a person need not wait')
  assert.is(certificate.failure()!.again - clock.now(), hours(4))
  const { certificate: broken } = open(t, ['x.example.com'], createProgram('/nowhere/hook'), folder)
  clock.jump(days(1))
  await broken.renew({ now: true })
  assert.match(broken.failure()!.reason, /\/nowhere\/hook present failed: .*ENOENT/)
})

acme.run()

const providers = suite<{
  server: Server
  base: string
  asked: string[]
  reply: (path: string) => unknown
}>('dns providers')

providers.before.each(async (t) => {
  t.asked = []
  t.server = createServer((request, answer) => {
    let body = ''
    request.on('data', (chunk) => (body += chunk))
    request.on('end', () => {
      t.asked.push(`${request.method} ${request.url} ${body}`.trim())
      const reply = t.reply(`${request.method} ${request.url}`)
      answer.end(typeof reply === 'string' ? reply : JSON.stringify(reply))
    })
  })
  await new Promise<void>((done) => t.server.listen(0, '127.0.0.1', done))
  t.base = `http://127.0.0.1:${(t.server.address() as AddressInfo).port}`
})
providers.after.each((t) => void t.server.close())

providers(
  'cloudflare: the record goes into the right zone, and only ours is removed',
  async (t) => {
    t.reply = (asked) => {
      if (/zones\?name=example\.com$/.test(asked)) return { success: true, result: [{ id: 'z1' }] }
      if (/zones\?name=/.test(asked)) return { success: true, result: [] }
      const records = [
        { id: 'r1', content: '"other"' },
        { id: 'r2', content: '"proof"' },
      ]
      return { success: true, result: asked.startsWith('GET') ? records : { id: 'r2' } }
    }
    const dns = createCloudflare({ token: () => 'planted', base: t.base })
    await dns.set('_acme-challenge.jarvis.example.com', 'proof')
    assert.match(t.asked.at(-1)!, /^POST \/zones\/z1\/dns_records .*"content":"\\"proof\\""/)
    await dns.remove('_acme-challenge.jarvis.example.com', 'proof')
    assert.equal(
      t.asked.filter((line) => line.startsWith('DELETE')),
      ['DELETE /zones/z1/dns_records/r2'],
    )
    t.reply = () => ({ success: false, errors: [{ message: 'Invalid access token' }] })
    const error = await dns.set('a.example.com', 'x').then(() => 'done', String)
    assert.match(error, 'Cloudflare refused: Invalid access token')
  },
)

providers('duckdns: the token stays out of errors', async (t) => {
  t.reply = () => 'OK'
  const dns = createDuckDns({ token: () => 'planted', base: t.base })
  await dns.set('_acme-challenge.mia.duckdns.org', 'proof')
  assert.is(t.asked[0], 'GET /update?domains=mia&token=planted&txt=proof')
  t.reply = () => 'KO'
  const refused = await dns.set('mia.duckdns.org', 'proof').then(() => 'done', String)
  t.server.close()
  t.server.closeAllConnections()
  const silent = await dns.set('mia.duckdns.org', 'proof').then(() => 'done', String)
  for (const text of [refused, silent]) {
    assert.match(text, 'DuckDNS did not change the record of mia')
    assert.not.match(text, 'planted')
  }
})

providers.run()
