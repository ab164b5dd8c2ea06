/** Which answers are compressed, and which never are. */
import { createServer, get, type IncomingMessage, type Server } from 'node:http'
import { text } from 'node:stream/consumers'
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import { createAdaptorServer } from '@hono/node-server'
import { Hono } from 'hono'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { compress } from '../../routes/compress.ts'
import type { HttpEnv } from '../../routes/context.ts'
import { openSite, type Site } from '../support/site.ts'

const compressing = suite<{ site: Site }>('compression')
compressing.before.each(async (t) => {
  t.site = await openSite()
})
compressing.after.each((t) => t.site.close())

const html = { accept: 'text/html' }
const both = { ...html, 'accept-encoding': 'gzip, deflate, br' }
const encodingOf = (response: Response) => response.headers.get('content-encoding')
const bytesOf = async (response: Response) => Buffer.from(await response.arrayBuffer())

compressing('pages, text and JSON are compressed as the client accepts', async (t) => {
  for (const accept of ['text/html', 'text/plain', 'application/json']) {
    const plain = await t.site.ask('/?part=all', { headers: { accept } })
    assert.is(encodingOf(plain), null)
    assert.match(plain.headers.get('vary') ?? '', 'Accept-Encoding')
    const expected = await plain.text()
    for (const [accepted, encoding, unpack] of [
      ['gzip, deflate, br', 'br', brotliDecompressSync],
      ['GZIP;q=0.5, br; q=0', 'gzip', gunzipSync],
    ] as const) {
      const headers = { accept, 'accept-encoding': accepted }
      const packed = await t.site.ask('/?part=all', { headers })
      assert.is(encodingOf(packed), encoding, accept)
      assert.match(packed.headers.get('vary') ?? '', 'Accept-Encoding')
      assert.is(packed.headers.get('content-type'), plain.headers.get('content-type'))
      const bytes = await bytesOf(packed)
      assert.ok(bytes.length < expected.length / 2, `${accept}: ${bytes.length} bytes`)
      assert.is(unpack(bytes).toString(), expected)
    }
  }
})

compressing('a short answer is not compressed', async ({ site }) => {
  const answer = await site.ask('/healthz', { headers: both })
  assert.is(encodingOf(answer), null)
  assert.is(await answer.text(), await (await site.ask('/healthz')).text())
})

compressing('all cookies of a compressed page arrive', async () => {
  const app = new Hono<HttpEnv>().use(compress()).get('/', (c) => {
    c.set('client', { https: false } as HttpEnv['Variables']['client'])
    for (const name of ['one', 'two']) c.header('Set-Cookie', `${name}=1`, { append: true })
    return c.html('<p>'.repeat(1000))
  })
  const answer = await app.request('/', { headers: both })
  assert.is(encodingOf(answer), 'br')
  assert.equal(answer.headers.getSetCookie(), ['one=1', 'two=1'])
})

/** Over a real connection, where a wrong length or encoding breaks the answer. */
const overHttp = async (
  { app, needs }: Site,
  work: (ask: (path: string, options: object) => Promise<IncomingMessage>) => Promise<void>,
) => {
  const { secret } = needs.auth.tokens.create({ name: 'a script', scope: 'view', by: 'the test' })
  const server = createAdaptorServer({ fetch: app.fetch as never, createServer }) as Server
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as { port: number }
  const ask = (path: string, { headers = {}, ...options }: { headers?: object }) =>
    new Promise<IncomingMessage>((done, fail) => {
      const all = { ...both, ...headers, authorization: `Bearer ${secret}` }
      get({ host: '127.0.0.1', port, path, headers: all, agent: false, ...options }, done).on(
        'error',
        fail,
      )
    })
  try {
    await work(ask)
  } finally {
    server.closeAllConnections()
    await new Promise((done) => server.close(done))
  }
}

compressing('HEAD has the headers of GET, and a range gets the whole page', async ({ site }) => {
  await overHttp(site, async (ask) => {
    const page = await ask('/guests', {})
    const bytes = Buffer.concat(await page.toArray())
    assert.match(brotliDecompressSync(bytes).toString(), '</html>')
    assert.is(page.headers['content-length'], String(bytes.length))
    const head = await ask('/guests', { method: 'HEAD' })
    assert.is(await text(head), '')
    for (const name of ['content-encoding', 'vary', 'content-type'])
      assert.is(head.headers[name], page.headers[name], name)
    const part = await ask('/guests', { headers: { range: 'bytes=0-99' } })
    assert.is(part.statusCode, 200)
    assert.equal(Buffer.concat(await part.toArray()), bytes)
  })
})

compressing('an unchanged file is a 304 without a body', async ({ site }) => {
  await overHttp(site, async (ask) => {
    const file = await ask('/static/icon.svg', {})
    assert.is(file.headers['content-encoding'], 'br')
    assert.match(brotliDecompressSync(Buffer.concat(await file.toArray())).toString(), '<svg')
    const again = await ask('/static/icon.svg', { headers: { 'if-none-match': file.headers.etag } })
    assert.is(again.statusCode, 304)
    assert.is(again.headers['content-encoding'], undefined)
    assert.is(await text(again), '')
  })
})

compressing('a stream is neither buffered nor compressed twice', async ({ site }) => {
  const headers = { ...both, accept: 'text/event-stream' }
  const packed = await site.ask('/live?panels=guests', { headers })
  assert.is(encodingOf(packed), 'gzip')
  // As text a stream is text/plain, as a page is.
  const plain = await site.ask('/live?panels=guests&as=text', {
    headers: { 'accept-encoding': 'br' },
  })
  assert.match(plain.headers.get('content-type') ?? '', 'text/plain')
  assert.is(encodingOf(plain), null)
  const { value } = await plain.body!.getReader().read()
  assert.ok(value!.length > 0)
})

const create = { method: 'POST', as: 'admin', body: 'name=grafana&scope=view' } as const
const form = { 'content-type': 'application/x-www-form-urlencoded', origin: 'http://localhost' }

for (const [path, secret] of [
  ['/settings/tokens', /jv_[\w-]{43}/],
  ['/settings/wall-keys', /jw_[\w-]{43}/],
] as const)
  compressing(`a new secret at ${path} is not compressed, nor by a proxy`, async ({ site }) => {
    const answer = await site.ask(path, { ...create, headers: { ...both, ...form } })
    assert.is(answer.status, 201)
    assert.is(encodingOf(answer), null)
    assert.is(answer.headers.get('cache-control'), 'no-store, no-transform')
    assert.match(await answer.text(), secret)
  })

for (const path of ['/login', '/login?next=/guests', '/welcome?code=guess', '/settings', '/setup'])
  compressing(`${path} is not compressed`, async ({ site }) => {
    const as = path.startsWith('/set') ? 'admin' : null
    const answer = await site.ask(path, { as, headers: both })
    assert.is(answer.status, 200)
    assert.is(encodingOf(answer), null)
    assert.match(answer.headers.get('cache-control') ?? '', 'no-transform')
  })

compressing('a page opened from another site is not compressed', async ({ site }) => {
  const opened = async (headers: Record<string, string>, at = 'http://localhost') => {
    const { secret } = site.needs.auth.tokens.create({ name: at, scope: 'operate', by: 'the test' })
    const authorization = `Bearer ${secret}`
    const url = `${at}/memory?q=guess`
    const env = { incoming: { socket: { encrypted: at.startsWith('https') } } }
    const answer = await site.app.request(
      url,
      { headers: { ...both, ...headers, authorization } },
      env as never,
    )
    site.needs.auth.tokens.revoke(at, 'the test')
    assert.is(answer.status, 200)
    return encodingOf(answer)
  }
  for (const sender of ['cross-site', 'same-site'])
    assert.is(await opened({ 'sec-fetch-site': sender }), null, sender)
  for (const sender of ['same-origin', 'none'])
    assert.is(await opened({ 'sec-fetch-site': sender }), 'br', sender)
  const https = 'https://localhost'
  assert.is(await opened({ cookie: 'mode=calm' }, https), null, 'a browser that does not say')
  assert.is(await opened({}, https), 'br', 'a script')
  assert.is(await opened({ cookie: 'mode=calm' }), 'br', 'http')
})

compressing.run()
