/** The HTTP listener: incomplete requests end with 408. */
import { X509Certificate } from 'node:crypto'
import { request } from 'node:https'
import { connect } from 'node:net'
import { join } from 'node:path'
import type { TLSSocket } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { loadConfig } from '../../../lib/base/config/config.ts'
import { createAuthority, issueCertificate } from '../../../lib/safety/certificates/authority.ts'
import { listen, type RequestTimeouts, usualPatience } from '../../../routes/http/listen.ts'

const listener = suite('HTTP listener')
const root = join(import.meta.dirname ?? '.', '../../..')
const base = loadConfig({ root, env: { JARVIS_LAB: '1' } })
const config = { ...base, server: { ...base.server, host: '127.0.0.1', port: 0 } }

const open = (patience: RequestTimeouts) =>
  listen(config, async (request) => new Response(`${(await request.text()).length} bytes`), {
    patience,
  })

/** Sends the text and returns everything that comes back until the connection ends. */
const told = (port: number, words: string) => {
  const socket = connect(port, '127.0.0.1')
  socket.write(words)
  let said = ''
  socket.on('data', (chunk) => (said += chunk))
  return new Promise<string>((done, fail) => {
    socket.once('close', () => done(said))
    socket.once('error', fail)
    socket.setTimeout(5000, () => socket.destroy(new Error(`silence after: ${said}`)))
  })
}

/** Posts four bytes over TLS, as a client that trusts the authority only. */
const tlsAnswer = (port: number, ca: string) =>
  new Promise<{ body: string; serial: string }>((done, fail) => {
    const options = { port, ca, host: 'localhost', method: 'POST', agent: false } as const
    const call = request(options, (answer) => {
      const serial = (answer.socket as TLSSocket).getPeerCertificate().serialNumber
      let body = ''
      answer.on('data', (chunk) => (body += chunk))
      answer.on('end', () => done({ body, serial }))
    })
    call.on('error', fail)
    call.end('four')
  })

const body = 'POST / HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 100\r\n\r\nonly this'

listener('an incomplete body is 408, and the connection ends', async () => {
  const server = await open({ headers: 100, request: 100, lookEvery: 20 })
  assert.match(await told(server.port, body), /^HTTP\/1.1 408 /)
  await server.close()
})

listener('an incomplete head is 408, and the connection ends', async () => {
  const server = await open({ headers: 100, request: 60_000, lookEvery: 20 })
  assert.match(await told(server.port, 'GET / HTTP/1.1\r\nHost: 127'), /^HTTP\/1.1 408 /)
  await server.close()
})

/** What `curl --http2` and Java's client add to their first request over plain HTTP. */
const offer = 'Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n'

listener('an offer to upgrade to HTTP/2 is ignored, and the request is answered', async () => {
  const server = await open({ headers: 500, request: 500, lookEvery: 20 })
  const host = 'Host: 127.0.0.1\r\n'
  const first = `POST / HTTP/1.1\r\n${host}${offer}Content-Length: 4\r\n\r\nfour`
  const second = `GET / HTTP/1.1\r\n${host}Connection: close\r\n\r\n`
  const said = await told(server.port, first + second)
  assert.match(said, /^HTTP\/1.1 200 [\s\S]*\r\n\r\n4 bytes/)
  assert.match(said, /0 bytes/, 'the connection goes on as any other')
  // An incomplete body with this offer is 408 too.
  const cut = `POST / HTTP/1.1\r\n${host}${offer}Content-Length: 9\r\n\r\nfour`
  assert.match(await told(server.port, cut), /^HTTP\/1.1 408 /)
  await server.close()
})

listener(
  'a WebSocket is offered only where there is one; elsewhere the answer is the usual one',
  async () => {
    const server = await open(usualPatience)
    const upgrade = 'Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n'
    const first = `GET /live HTTP/1.1\r\nHost: 127.0.0.1\r\n${upgrade}\r\n`
    const second = 'GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n'
    assert.match(await told(server.port, first + second), /^HTTP\/1.1 200 [\s\S]*\r\n\r\n0 bytes/)
    await server.close()
  },
)

listener('http and https share the port while there is a certificate', async () => {
  const now = Date.now()
  const authority = await createAuthority({ name: 'test', domains: ['localhost'], now })
  const issue = () => issueCertificate(authority, { dns: ['localhost'], ips: [] }, now)
  const server = await open({ headers: 300, request: 500, lookEvery: 20 })
  const plain = `http://127.0.0.1:${server.port}/`
  const overTls = () => tlsAnswer(server.port, authority.cert)
  const body = async () => (await fetch(plain, { method: 'POST', body: 'four' })).text()
  assert.is(await body(), '4 bytes')
  assert.match(String(await overTls().catch(String)), /SSL|EPROTO|wrong version|hang up|ECONNRESET/)
  const first = await issue()
  server.secureWith(first)
  assert.is(await body(), '4 bytes')
  assert.equal(await overTls(), {
    body: '4 bytes',
    serial: new X509Certificate(first.cert).serialNumber,
  })
  const second = await issue()
  server.secureWith(second)
  assert.is((await overTls()).serial, new X509Certificate(second.cert).serialNumber, 'no restart')
  // Neither a silent connection nor half a handshake keeps a place for ever.
  assert.is(await told(server.port, ''), '')
  await told(server.port, '\x16\x03\x01')
  const cut = 'GET / HTTP/1.1\r\nHost: 127'
  assert.match(await told(server.port, cut), /^HTTP\/1.1 408 /)
  const upgrade = `GET / HTTP/1.1\r\nHost: 127.0.0.1\r\n${offer}\r\n`
  const last = 'GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n'
  assert.match(await told(server.port, upgrade + last), /^HTTP\/1.1 200 /)
  server.secureWith(undefined)
  assert.is(await body(), '4 bytes')
  assert.type(await overTls().catch(String), 'string')
  await server.close()
})

listener('by default a request must arrive within 30 s, and the limit is checked often', () => {
  const { headers, request, lookEvery } = usualPatience
  assert.ok(headers <= 10_000 && request <= 30_000)
  // A check that runs seldom detects the limit late.
  assert.ok(lookEvery <= headers / 10)
})

listener.run()
