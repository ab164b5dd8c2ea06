/** The owner's certificate: read again when its files change, with clear words for what is wrong. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, minutes } from '../../../../lib/base/clock.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import {
  createAuthority,
  issueCertificate,
  type PemPair,
} from '../../../../lib/safety/certificates/authority.ts'
import {
  type Certificates,
  createCertificates,
} from '../../../../lib/safety/certificates/certificates.ts'
import { coversHost, problemsOf } from '../../../../lib/safety/certificates/inspect.ts'
import { type FakeClock, fakeClock } from '../../../support/clock.ts'
import { argumentsOf } from '../../../support/programs.ts'

type Bed = { folder: string; clock: FakeClock; certificates: Certificates; authority: PemPair }
const files = suite<Bed>('certificate files')

const put = ({ folder }: Bed, { cert, key }: Partial<PemPair>) => {
  // Renamed, as certbot and others do: a file is never half written.
  for (const [name, text] of Object.entries({ 'tls.crt': cert, 'tls.key': key })) {
    if (text === undefined) continue
    writeFileSync(join(folder, 'new'), text)
    renameSync(join(folder, 'new'), join(folder, name))
  }
}
const issue = ({ authority, clock }: Bed, ago = 0) =>
  issueCertificate(authority, { dns: ['jarvis.home'], ips: [] }, clock.now() - ago)

files.before.each(async (t) => {
  t.folder = mkdtempSync(join(tmpdir(), 'jarvis-files-'))
  t.clock = fakeClock()
  t.authority = await createAuthority({ name: 'x', domains: ['home'], now: t.clock.now() })
  put(t, await issue(t))
  const tls = { cert: join(t.folder, 'tls.crt'), key: join(t.folder, 'tls.key') }
  t.certificates = createCertificates({
    server: { host: '', port: 4000, hosts: ['jarvis.home'], proxies: [], tls },
    data: t.folder,
    clock: t.clock,
    log: silentLog,
    machine: 'butler',
    networkCards: () => ({}),
    acceptedNames: () => [],
    secret: () => undefined,
  })
  await t.certificates.start()
})
files.after.each((t) => {
  t.certificates.close()
  rmSync(t.folder, { recursive: true, force: true })
})

files('a renewed certificate is in use a minute later, and a wrong one never', async (t) => {
  const seen: string[] = []
  t.certificates.onChange((pair) => void seen.push(pair!.cert))
  const fresh = await issue(t)
  put(t, fresh)
  await t.clock.advance(minutes(1))
  assert.equal(seen, [fresh.cert])
  put(t, { key: (await issue(t)).key })
  await t.clock.advance(minutes(1))
  assert.is(t.certificates.current()!.cert, fresh.cert)
  const [problem] = t.certificates.state().problems
  assert.match(
    problem!,
    /tls\.key does not belong to .*tls\.crt\. The last certificate is still in use/,
  )
  put(t, { cert: 'nothing' })
  await t.clock.advance(minutes(1))
  assert.match(t.certificates.state().problems[0]!, /tls\.crt is not a certificate/)
  put(t, fresh)
  await t.clock.advance(minutes(1))
  assert.equal(t.certificates.state().problems, [])
  assert.is(seen.length, 1)
})

files('what browsers would refuse is named', async (t) => {
  const now = t.clock.now()
  const { cert } = await issue(t)
  assert.equal(problemsOf(cert, ['jarvis.home'], now), [])
  assert.match(problemsOf(cert, ['jarvis.lan'], now)[0]!, 'not valid for jarvis.lan')
  assert.match(problemsOf((await issue(t, days(810))).cert, [], now)[0]!, /expired on 2026-11-10/)
  assert.match(problemsOf(cert, [], now - days(9))[0]!, 'valid only from 2026-11-19')
  const other = await createAuthority({ name: 'y', domains: ['home'], now })
  assert.match(problemsOf(cert + other.cert, [], now)[0]!, 'fullchain.pem')
  assert.equal(problemsOf(cert + t.authority.cert, [], now), [])
  // A public certificate alone says where its intermediate one is.
  const issuer = 'authorityInfoAccess=caIssuers;URI:http://ca.example/'
  const args = [
    'req',
    '-x509',
    '-newkey',
    'rsa:2048',
    '-nodes',
    '-subj',
    '/CN=x',
    '-addext',
    issuer,
  ]
  execFileSync('openssl', [...args, '-keyout', 'k', '-out', 'c'], {
    cwd: t.folder,
    stdio: 'ignore',
  })
  const alone = readFileSync(join(t.folder, 'c'), 'utf8')
  assert.match(problemsOf(alone, [], Date.now() + days(1)).join(), 'fullchain.pem')
})

files('names cover hosts as browsers see it', () => {
  const names = ['*.home', 'jarvis.lan', '192.168.1.7', 'fd00::7']
  for (const host of [
    'a.home',
    'A.home:4000',
    'jarvis.lan.',
    '192.168.1.7:80',
    '[fd00:0:0::7]:4000',
  ])
    assert.ok(coversHost(names, host), host)
  for (const host of ['home', 'a.b.home', 'x.jarvis.lan', '192.168.1.8', '[fd00::8]'])
    assert.not.ok(coversHost(names, host), host)
})

files('a certificate can be made after a passkey was used', () => {
  const args = argumentsOf('test/lib/safety/certificates/after-passkey.ts')
  assert.match(execFileSync(process.execPath, args, { encoding: 'utf8' }), 'BEGIN CERTIFICATE')
})

files.run()
