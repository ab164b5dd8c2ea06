/** Every error has a status, a sentence and the next step; never a stack trace. */
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AppError, type AppErrorKind } from '../../../lib/base/errors.ts'
import { edits } from '../../../lib/base/suggest.ts'
import { statusOf } from '../../../routes/http/errors.ts'
import { failure } from '../../../routes/http/schemas.ts'
import { openSite, type Site } from '../../support/site.ts'

const failing = suite<{ site: Site }>('failures')
failing.before.each(async (t) => {
  t.site = await openSite()
})
failing.after.each((t) => t.site.close())

const html = { accept: 'text/html' }

failing('an unknown page suggests similar ones', async ({ site }) => {
  const r = await site.ask('/setings', { headers: html })
  assert.is(r.status, 404)
  const page = await r.text()
  assert.match(page, '<h1>Not found</h1>')
  assert.match(page, '<a href="/settings">the settings</a>')
  const text = await site.ask('/redyz', { headers: { 'user-agent': 'curl/8' } })
  assert.match(await text.text(), /There is nothing at \/redyz\.\n\nDid you mean:\n/)
})
failing('a base address that is slightly wrong is told the right path', async ({ site }) => {
  for (const [method, path, meant] of [
    ['POST', '/chat/completions', '/v1/chat/completions'],
    ['POST', '/v1/v1/chat/completions', '/v1/chat/completions'],
    ['POST', '/api/chat/completions', '/v1/chat/completions'],
    ['POST', '/v1//chat/completions', '/v1/chat/completions'],
    ['GET', '/models', '/v1/models'],
    ['POST', '/mcp/', '/mcp'],
  ] as const) {
    const how = { method, headers: { accept: 'application/json' } }
    const r = await site.ask(path, { ...how, as: 'view' })
    assert.is(r.status, 404, path)
    assert.is((await r.json()).error.message, `There is nothing at ${path}. Did you mean ${meant}?`)
    assert.is((await site.ask(path, { ...how, as: null })).status, 401, path)
  }
})
failing('below /api every error is JSON', async ({ site }) => {
  const r = await site.ask('/api/stat', { headers: html })
  assert.is(r.status, 404)
  const { error } = failure().parse(await r.json())
  assert.is(error.near?.[0], '/api/state')
})
failing(
  'an internal error shows a number that is in the log beside the stack trace',
  async ({ site }) => {
    site.needs.cluster.snapshot = () => {
      throw new Error('secret-inside')
    }
    for (const [path, headers] of [
      ['/f/guests', html],
      ['/f/guests.txt', {}],
      ['/api/state', {}],
    ] as [string, Record<string, string>][]) {
      const r = await site.ask(path, { headers })
      assert.is(r.status, 500)
      const body = await r.text()
      const number = /Internal error ([0-9A-F]{4})/.exec(body)?.[1]
      assert.ok(number, body)
      assert.not.match(body, /secret-inside|at .*\.ts/)
      const logged = site.lines.find((l) => l.includes(`error=${number}`)) ?? ''
      assert.match(logged, 'secret-inside')
      assert.match(logged, 'errors.test.')
      assert.match(logged, `path=${path}`)
    }
  },
)
failing(
  'the log of an internal error has the path without its query, which may contain a key',
  async ({ site }) => {
    site.needs.cluster.snapshot = () => {
      throw new Error('broken')
    }
    await site.ask('/f/guests?key=jw_secret')
    assert.not.match(site.lines.join('\n'), 'jw_secret')
  },
)
failing('every kind of error has its status, in three formats', async ({ site }) => {
  for (const [kind, status] of Object.entries(statusOf) as [AppErrorKind, number][]) {
    if (kind === 'broken') continue
    site.needs.cluster.snapshot = () => {
      throw new AppError(kind, `It is <${kind}>.`, {
        next: 'Try \u202ethis.',
        details: { a: '<b>' },
      })
    }
    const page = await site.ask('/f/guests', { headers: html })
    assert.is(page.status, status, kind)
    assert.match(await page.text(), `It is &lt;${kind}&gt;.`)
    const text = await site.ask('/f/guests.txt')
    assert.is(text.status, status)
    assert.match(await text.text(), `It is <${kind}>. Try  this.\n  a: <b>\n`)
    const json = await site.ask('/f/guests.json')
    assert.is(failure().parse(await json.json()).error.kind, kind)
  }
})
failing('a refusal without a login says how to log in', async ({ site }) => {
  const r = await site.ask('/api/state', { as: null })
  assert.is(r.status, 401)
  assert.match(r.headers.get('www-authenticate') ?? '', 'Bearer')
  const { error } = failure().parse(await r.json())
  assert.match(error.next ?? '', 'token create')
})
failing('a caller without the right scope is told which one is needed', async ({ site }) => {
  const r = await site.ask('/lab/scenarios/no-quorum', {
    method: 'POST',
    body: new URLSearchParams({ on: '1' }),
  })
  assert.is(r.status, 403)
  assert.match(await r.text(), 'operate')
})
failing('similar names are found by the letters that differ', () => {
  assert.is(edits('guest', 'guests'), 1)
  assert.is(edits('', 'abc'), 3)
  assert.is(edits('same', 'same'), 0)
  assert.is(edits('stauts', 'status'), 1, 'two letters in the wrong order are one mistake')
  assert.is(edits('x'.repeat(100_000), 'y'), 40)
})
failing('a file with its hash is cached for ever, one without is revalidated', async ({ site }) => {
  const page = await (await site.ask('/', { headers: html })).text()
  const url = /href="(\/static\/hud\.[0-9a-f]{12}\.css)"/.exec(page)?.[1]
  assert.ok(url)
  const css = await site.ask(url, { as: null })
  assert.is(css.status, 200)
  assert.match(css.headers.get('content-type') ?? '', 'text/css')
  assert.match(css.headers.get('cache-control') ?? '', 'immutable')
  const etag = css.headers.get('etag') ?? ''
  const again = await site.ask(url, { as: null, headers: { 'if-none-match': etag } })
  assert.is(again.status, 304)
  const bare = await site.ask('/static/plain.css', { as: null })
  assert.is(bare.headers.get('cache-control'), 'no-cache')
})
failing('the style sheet refers to every font by its hash, and each font exists', async (t) => {
  const sheet = await (await t.site.ask('/static/hud.css', { as: null })).text()
  const named = sheet.match(/url\(\/static\/[^)]+\)/g) ?? []
  assert.ok(named.length >= 4)
  for (const url of new Set(named.map((u) => u.slice(4, -1)))) {
    assert.match(url, /\.[0-9a-f]{12}\.woff2$/)
    assert.is((await t.site.ask(url, { as: null })).status, 200, url)
  }
})
failing('static files are compressed as the browser accepts', async ({ site }) => {
  const plain = await (await site.ask('/static/hud.css', { as: null })).text()
  const asked = (coding: string) =>
    site.ask('/static/hud.css', { as: null, headers: { 'accept-encoding': coding } })
  for (const [coding, unpack] of [
    ['br', brotliDecompressSync],
    ['gzip', gunzipSync],
  ] as const) {
    const r = await asked(`deflate, ${coding}`)
    assert.is(r.headers.get('content-encoding'), coding)
    assert.match(r.headers.get('vary') ?? '', 'Accept-Encoding')
    assert.is(unpack(Buffer.from(await r.arrayBuffer())).toString(), plain)
  }
  for (const coding of ['identity', 'br;q=0', 'brotli'])
    assert.is((await asked(coding)).headers.get('content-encoding'), null, coding)
})
failing('the appearance is stored on the device and applied at once', async ({ site }) => {
  const choose = (body: string) =>
    site.ask('/look', {
      method: 'POST',
      as: null,
      body,
      headers: {
        ...html,
        'content-type': 'application/x-www-form-urlencoded',
        origin: 'http://localhost',
      },
    })
  const chosen = await choose('mode=calm')
  assert.is(chosen.status, 303)
  const cookie = chosen.headers.get('set-cookie') ?? ''
  assert.match(cookie, /^mode=calm;.*Path=\//)
  const page = await site.ask('/', { headers: { ...html, cookie: 'mode=calm; density=dense' } })
  assert.match(await page.text(), '<html lang="en" data-mode="calm" data-density="dense"')
  assert.not.match(await (await site.ask('/', { headers: html })).text(), 'data-mode=')
  const wrong = await choose('mode=%3Cscript%3E')
  assert.is(wrong.status, 422)
  const forged = await site.ask('/', { headers: { ...html, cookie: 'mode="><b>' } })
  assert.not.match(await forged.text(), 'data-mode=')
})
for (const path of [
  '/static/none.css',
  '/static/plain.000000000000.css',
  '/static/..%2fpackage.json',
  '/static/%2e%2e%2fpackage.json',
])
  failing(`${path} is not served`, async ({ site }) => {
    assert.is((await site.ask(path, { as: null })).status, 404)
  })
failing('/static/ itself is not a route', async ({ site }) => {
  assert.is((await site.ask('/static/')).status, 404)
  assert.is(
    (await site.ask('/static/', { as: null, headers: { accept: 'application/json' } })).status,
    401,
  )
})

failing(
  'a fault while the caller is looked up leaves with the headers of every answer',
  async ({ site }) => {
    site.needs.auth.tokens.find = () => {
      throw new Error('disk I/O error')
    }
    const answer = await site.ask('/guests', { headers: html })
    assert.is(answer.status, 500)
    assert.is(answer.headers.get('cache-control'), 'no-store')
    assert.match(answer.headers.get('content-security-policy') ?? '', "default-src 'none'")
  },
)

failing('a static file that is not there is asked for again', async ({ site }) => {
  const answer = await site.ask('/static/hud.000000000000.css', { as: null })
  assert.equal([answer.status, answer.headers.get('cache-control')], [404, 'no-store'])
})

failing.run()
