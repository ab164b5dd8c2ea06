/** Environment files over HTTP: writing, checking while one types, and what is refused. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { environmentFile, fileCheck } from '../../../routes/environments/schemas.ts'
import { alice } from '../../support/cast.ts'
import { openSite, type Site } from '../../support/site.ts'
import { openVisitor, readField, readOutcome } from '../../support/visitor.ts'

const files = suite<{ site: Site }>('environment files over HTTP')
files.before.each(async (t) => {
  t.site = await openSite()
})
files.after.each((t) => t.site.close())

const send = (
  site: Site,
  path: string,
  fields: Record<string, string>,
  { accept = 'application/json', as = 'operate' as const } = {},
) =>
  site.ask(`/environments${path}`, {
    as,
    method: 'POST',
    headers: { accept },
    body: new URLSearchParams(fields),
  })

files('without SSH, the page of a file says why it cannot be built', async ({ site }) => {
  await send(site, '', { name: 'blog', extends: 'dev-web' })
  const page = await site.ask('/environments/blog/file', { headers: { accept: 'text/html' } })
  assert.match(await page.text(), 'It cannot be built now: Environments need an SSH key.')
})

files('a few answers become a file that can be changed, copied, renamed, deleted', async (t) => {
  const { site } = t
  const made = await send(site, '', { name: 'blog', extends: 'dev-web', memory: '1024', cores: '' })
  const file = environmentFile().parse(await made.json())
  assert.is(file.text, 'extends: dev-web\nplatform:\n  memory: 1024\n')
  assert.is((await send(site, '', { name: 'blog' })).status, 409)
  const { version } = file
  const text = 'extends: dev-web\r\nlifetime: 4h\r\n'
  const saved = await send(site, '/blog/file', { text, version })
  assert.is(environmentFile().parse(await saved.json()).text, 'extends: dev-web\nlifetime: 4h\n')
  assert.is((await send(site, '/blog/file', { text, version })).status, 409)
  assert.is((await send(site, '', { name: 'blog-2', copy: 'blog' })).status, 200)
  assert.is((await send(site, '/blog-2/file/rename', { name: 'shop' })).status, 200)
  assert.is((await send(site, '/shop/file/delete', {})).status, 200)
  assert.is((await site.ask('/environments/shop/file')).status, 404)
  const rows = site.needs.auditLog.list({ limit: 20 }).filter((row) => row.outcome === 'done')
  assert.equal(
    rows.map((row) => row.what.replace('environment_file_', '')),
    ['delete', 'rename', 'write', 'write', 'write'],
  )
})

files(
  'a text is checked as if it were saved: mistakes, approvals and secrets',
  async ({ site }) => {
    const check = async (text: string) =>
      fileCheck().parse(await (await send(site, '/scratch/file/check', { text })).json())
    const [problem] = (await check('platform:\n  memry: 1')).problems
    assert.equal([problem?.line, problem?.mend, problem?.from], [2, 'memory', 12])
    const good = await check(
      'platform: { features: [nesting, keyctl] }\non_start: [{ name: a, run: b, env: { X: "${MAIL_KEY}" } }]',
    )
    assert.equal(good.missing_secrets, ['mail-key'])
    assert.equal(
      good.needs_approval.map((part) => part.setting),
      ['platform.features', 'secrets'],
    )
    assert.match(
      await (await site.ask('/environments/scratch/file?as=text')).text(),
      /lifetime: 24h/,
    )
  },
)

files('a form with mistakes comes back with its text and the lines', async ({ site }) => {
  const page = await site.ask('/environments/scratch/file?as=json')
  const { version } = environmentFile().parse(await page.json())
  const text = 'lifetime: soon <b>'
  const { auth } = site.needs
  const { id: accountId } = await auth.accounts.create(alice)
  const { secret } = auth.sessions.open({ accountId, address: '', browser: '' })
  const visitor = openVisitor(site.app.request, 'http://localhost', `jv_session=${secret}`)
  const path = '/environments/scratch/file'
  const refused = await visitor.submit(path, path, { text, version })
  assert.equal(readField(refused, 'text'), [text])
  assert.match(readOutcome(refused), /line 1.*lifetime.*not a duration/is)
  const again = await visitor.submit('/environments', '/environments', {
    name: 'Not good',
    disk: '7',
  })
  assert.equal(readField(again, 'disk'), ['7'])
})

files('who only looks can read and check, not change', async ({ site }) => {
  const viewer = { method: 'POST', body: new URLSearchParams({ text: 'lifetime: 4h' }) }
  assert.is((await site.ask('/environments/scratch/file/check', viewer)).status, 200)
  for (const path of ['', '/scratch/file', '/scratch/file/rename', '/scratch/file/delete'])
    assert.is((await site.ask(`/environments${path}`, viewer)).status, 403, path)
})

files('a text that was only checked still counts as unsaved', async ({ site }) => {
  const body = new URLSearchParams({ text: 'lifetime: 4h' })
  const checked = await site.ask('/environments/scratch/file/check', {
    method: 'POST',
    body,
    headers: { accept: 'text/html' },
  })
  assert.match(await checked.text(), 'action="/environments/scratch/file" data-refused')
})

files.run()
