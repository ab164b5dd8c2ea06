/** Jarvis' own authority and certificate, as real TLS clients see them. */
import { execFileSync } from 'node:child_process'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { createServer, request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, minutes } from '../../../../lib/base/clock.ts'
import { createLog } from '../../../../lib/base/log.ts'
import { issueCertificate, type PemPair } from '../../../../lib/safety/certificates/authority.ts'
import {
  type CertificateOptions,
  type Certificates,
  createCertificates,
} from '../../../../lib/safety/certificates/certificates.ts'
import { domainsOf, isTopLevelDomain } from '../../../../lib/safety/certificates/domains.ts'
import { isCovered } from '../../../../lib/safety/certificates/names.ts'
import { type FakeClock, fakeClock } from '../../../support/clock.ts'
import { missing, skip } from '../../../support/requirements.ts'
import { until } from '../../../support/until.ts'

type Bed = {
  folder: string
  clock: FakeClock
  certificates: Certificates
  addresses: string[]
  logged: string[]
}
const own = suite<Bed>('own certificate')

const HOME = ['fritz.box', 'home', 'home.arpa', 'internal', 'lan', 'local', 'localdomain']

const open = (t: Bed, server: Partial<CertificateOptions['server']> = {}) =>
  createCertificates({
    server: { host: '0.0.0.0', port: 4000, hosts: ['jarvis.home'], proxies: [], ...server },
    data: t.folder,
    clock: t.clock,
    log: createLog(t.clock, { write: (line) => void t.logged.push(line) }),
    machine: 'butler',
    networkCards: () => ({ eth0: t.addresses.map((address) => ({ address }) as never) }),
    acceptedNames: () => [],
    secret: () => undefined,
  })

own.before.each((t) => {
  t.folder = mkdtempSync(join(tmpdir(), 'jarvis-tls-'))
  // The real time, because other programs check the certificates.
  t.clock = fakeClock(Date.now())
  t.addresses = ['192.168.1.7']
  t.logged = []
  t.certificates = open(t)
})
own.after.each((t) => {
  t.certificates.close()
  rmSync(t.folder, { recursive: true, force: true })
})

const filesOf = ({ folder }: Bed) => readdirSync(join(folder, 'tls')).sort()
const authorityOf = ({ folder }: Bed): PemPair => {
  const text = readFileSync(join(folder, 'tls/authority.pem'), 'utf8')
  const at = text.indexOf('-----BEGIN PRIVATE KEY')
  return { cert: text.slice(0, at), key: text.slice(at) }
}

/** Asks a server with this certificate for `https://NAME/`, and trusts the authority only. */
const answer = async (pair: PemPair, ca: string, name: string) => {
  const server = createServer(pair, (_, reply) => reply.end('welcome'))
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as AddressInfo
  const lookup = (_: string, __: object, found: (e: null, at: object[]) => void) =>
    found(null, [{ address: '127.0.0.1', family: 4 }])
  const options = { host: name, port, ca, agent: false, lookup: lookup as never }
  const text = await new Promise<string>((done) => {
    const call = request(options, (reply) => reply.on('data', (chunk) => done(String(chunk))))
    call.on('error', (error) => done(String(error)))
    call.end()
  })
  server.close()
  return text
}

own('the first start makes an authority and a certificate, with private keys', async (t) => {
  await t.certificates.start()
  assert.equal(filesOf(t), ['authority.pem', 'server.pem'])
  for (const file of filesOf(t))
    assert.is(statSync(join(t.folder, 'tls', file)).mode & 0o777, 0o600)
  const { certificate, authority, problems } = t.certificates.state()
  assert.equal(certificate!.names.sort(), [
    '127.0.0.1',
    '192.168.1.7',
    '::1',
    'butler',
    'butler.local',
    'jarvis.home',
    'localhost',
  ])
  assert.equal([authority!.domains, problems], [['butler', 'localhost', ...HOME].sort(), []])
  assert.not.match(t.certificates.authority()!, 'PRIVATE')
  const later = open(t)
  await later.start()
  assert.is(later.current()!.cert, t.certificates.current()!.cert, 'a restart changes nothing')
  later.close()
})

own(
  'Node and openssl accept it, and refuse a name outside the home from the same key',
  async (t) => {
    await t.certificates.start()
    const authority = authorityOf(t)
    assert.is(await answer(t.certificates.current()!, authority.cert, 'jarvis.home'), 'welcome')
    const issue = (dns: string[], ips: string[] = []) =>
      issueCertificate(authority, { dns, ips }, t.clock.now())
    const evil = await issue(['evil.example'])
    assert.match(await answer(evil, authority.cert, 'evil.example'), /permitted subtree violation/)
    const cases: [PemPair, boolean][] = [
      [t.certificates.current()!, true],
      [await issue(['nas.home'], ['10.1.2.3', 'fd00::7']), true],
      [evil, false],
      [await issue(['home.evil.example']), false],
      [await issue(['jarvis.home'], ['1.1.1.1']), false],
      [await issue(['jarvis.home'], ['2001:4860:4860::8888']), false],
    ]
    writeFileSync(join(t.folder, 'ca.pem'), authority.cert)
    for (const [{ cert }, isRight] of cases) {
      writeFileSync(join(t.folder, 'leaf.pem'), cert)
      const args = ['verify', '-x509_strict', '-CAfile', 'ca.pem', 'leaf.pem']
      const verify = () => execFileSync('openssl', args, { cwd: t.folder, stdio: 'pipe' })
      if (isRight) assert.match(String(verify()), 'OK')
      else assert.throws(verify, /permitted subtree violation/)
    }
  },
)

own('it is renewed before it expires and when an address changes, without a restart', async (t) => {
  const seen: (PemPair | undefined)[] = []
  t.certificates.onChange((pair) => void seen.push(pair))
  await t.certificates.start()
  const ca = t.certificates.authority()
  t.addresses = ['192.168.1.8', '2a00:1450:4001::1']
  await t.clock.advance(minutes(1))
  await until(() => seen.length === 2)
  assert.ok(t.certificates.state().certificate!.names.includes('192.168.1.8'))
  t.certificates.reachedAs('172.20.0.9:4000', 'person')
  await until(() => seen.length === 3)
  for (const host of ['172.20.0.9', '8.8.8.8', 'evil.example', '<b>'])
    t.certificates.reachedAs(host, 'person')
  assert.ok(t.certificates.state().certificate!.names.includes('172.20.0.9'))
  t.clock.jump(days(771))
  await t.clock.advance(minutes(1))
  await until(() => seen.length === 4)
  assert.is(t.certificates.authority(), ca)
  assert.ok(t.certificates.state().certificate!.validTo > t.clock.now() + days(790))
})

own('a machine that is called like a public domain gets no certificate for its bare name', () => {
  const names = [
    'media',
    'media.local',
    'nas2',
    'tv',
    'butler',
    'jarvis.example.com',
    'a.fritz.box',
  ]
  const domains = domainsOf(names)
  assert.equal(domains, ['butler', 'jarvis.example.com', 'nas2', ...HOME].sort())
  assert.equal(domainsOf([]).filter(isTopLevelDomain), [])
  const covered = (host: string) => isCovered(host, domains)
  assert.equal(
    names.filter((name) => !covered(name)),
    ['media', 'tv'],
  )
  for (const host of ['example.com', 'box', '1.1.1.1', '2606:4700::1'])
    assert.not.ok(covered(host), host)
})

own('the log has the fingerprint of the certificate that a first visit has caused', async (t) => {
  await t.certificates.start()
  await t.certificates.reachedAs('192.168.1.20:4000', 'visitor')
  assert.match(t.logged.at(-1)!, `fingerprint=${t.certificates.state().certificate!.fingerprint}`)
})

own('visitors cannot add names without end', async (t) => {
  await t.certificates.start()
  for (let i = 0; i < 60; i++) t.certificates.reachedAs(`10.0.0.${i}`, 'visitor')
  const { hosts } = JSON.parse(readFileSync(join(t.folder, 'tls/settings.json'), 'utf8'))
  assert.is(hosts.length, 20)
})

own('a damaged authority is reported and left as it was found', async (t) => {
  await t.certificates.start()
  const file = join(t.folder, 'tls/authority.pem')
  const text = readFileSync(file, 'utf8').replace('MII', 'XII')
  writeFileSync(file, text)
  const later = open(t)
  await later.start()
  assert.match(later.state().problems[0], /authority\.pem is damaged.*move it away/)
  assert.is(readFileSync(file, 'utf8'), text)
  later.close()
})

own(
  'only the configuration switches it off, and not the switch of an earlier release',
  async (t) => {
    mkdirSync(join(t.folder, 'tls'))
    writeFileSync(join(t.folder, 'tls/settings.json'), '{"on":false,"hosts":["10.1.2.3"]}')
    const off = open(t, { https: false })
    t.certificates = open(t)
    await Promise.all([off.start(), t.certificates.start()])
    off.close()
    assert.is(off.current(), undefined)
    assert.ok(t.certificates.state().certificate!.names.includes('10.1.2.3'))
  },
)

own('links use HTTPS, unless they stay on this machine or lead to a proxy', async (t) => {
  t.certificates = open(t, { url: 'http://jarvis.home' })
  await t.certificates.start()
  assert.equal(
    ['http://192.168.1.7:4000', 'http://localhost:4000', 'http://jarvis.home'].map(
      t.certificates.publicUrl,
    ),
    ['https://192.168.1.7:4000', 'http://localhost:4000', 'http://jarvis.home'],
  )
})

own('after a wrong clock the certificate is new, and the authority is reported', async (t) => {
  t.clock.jump(days(400))
  await t.certificates.start()
  t.clock.jump(-days(400))
  await t.certificates.renewNow()
  const { certificate, problems } = t.certificates.state()
  assert.ok(certificate!.validFrom < t.clock.now())
  assert.match(problems.join(), /^No device can trust the authority.*create a new authority\.$/)
})

own('it stands in until an ACME server has given a certificate', async (t) => {
  const acme = {
    dns: 'cloudflare',
    names: ['jarvis.example.com'],
    directory: 'https://127.0.0.1:1',
  }
  t.certificates = open(t, { acme })
  await t.certificates.start()
  await t.certificates.renewNow()
  assert.ok(t.certificates.isOwn())
  assert.is(t.certificates.publicUrl('http://192.168.1.7:4000'), 'https://192.168.1.7:4000')
})

if (missing('openssl')) skip(own, 'own certificate', 'openssl is not installed')
own('the certificate covers the services of environments', async (t) => {
  t.certificates = open(t, { serviceDomain: 'env.example.net' })
  await t.certificates.start()
  const [pair, ca] = [t.certificates.current()!, t.certificates.authority()!]
  assert.is(await answer(pair, ca, 'web-blog.env.example.net'), 'welcome')
  assert.is.not(await answer(pair, ca, 'www.example.net'), 'welcome')
})

own('a domain of services that is set later is covered at home, and else reported', async (t) => {
  const restart = async (serviceDomain?: string) => {
    t.certificates.close()
    t.certificates = open(t, { hosts: [], serviceDomain })
    await t.certificates.start()
  }
  await restart()
  const ca = t.certificates.authority()!
  await restart('env.home')
  assert.is(await answer(t.certificates.current()!, ca, 'web-blog.env.home'), 'welcome')
  await restart('env.example.net')
  assert.equal(t.certificates.state().outside, ['*.env.example.net'])
})

own.run()
