import { Readable } from 'node:stream'
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import type { BackupFile } from '../../../lib/cluster/proxmox/files/file-restore.ts'
import { openSite, type Site } from '../../support/site.ts'
import { suite } from '../../support/uvu.ts'

const test = suite('single files from a backup')
const NAME = '<b>"é\r\n\u202e.html'
const coded = (path: string) => Buffer.from(path).toString('base64')
/** Proxmox lists paths below the top without their first slash. */
const entry = (name: string, kind: BackupFile['kind'], size?: number): BackupFile => ({
  ...{ name, kind, size, path: coded(`root.pxar.didx/${name}`) },
  ...{ canDownload: kind !== 'other', modified: undefined },
})
let site: Site
let volid: string

const at = (page: typeof paths.backupFiles, name: string, guest = 303) =>
  page(guest, volid, coded(`/root.pxar.didx/${name}`))
const download = (name: string) => site.ask(at(paths.backupDownload, name), { as: 'admin' })

test.before(async () => {
  site = await openSite()
  site.needs.sites.home.cluster.snapshot = () => site.world.snapshot
  volid = `${site.world.snapshot.storages[0]!.storage}:backup/ct/303/2026-11-20T02:00:00Z`
  site.needs.backupFiles = () => ({
    list: async () => [
      entry(NAME, 'file', 5),
      entry('cut', 'file', 9),
      entry('etc', 'folder'),
      entry('link', 'other'),
    ],
    download: async () => Readable.from([Buffer.from('hel'), Buffer.from('lo')]),
  })
})
test.after(() => site.close())

test('names stay text, and a file is an attachment that is audited', async () => {
  const page = await (await site.ask(at(paths.backupFiles, ''), { as: 'admin' })).text()
  assert.match(page, '&lt;b&gt;')
  const response = await download(NAME)
  assert.is(await response.text(), 'hello')
  assert.is(response.headers.get('content-type'), 'application/octet-stream')
  assert.match(
    response.headers.get('content-disposition')!,
    /^attachment; filename="[\w.]+"; filename\*=UTF-8''_b__%C3%A9_+\.html$/,
  )
  assert.equal(
    site.needs.auditLog.list({ limit: 2 }).map(({ what }) => what),
    ['backup-file.download', 'backup-file.list'],
  )
})

test('a file or zip that ends early breaks the download', async () => {
  for (const name of ['cut', 'etc'])
    assert.match(await (await download(name)).text().catch(String), 'ended the download early')
})

test('refuses other roles, backups of other guests, and paths that were not listed', async () => {
  for (const page of [paths.backupFiles, paths.backupDownload]) {
    assert.is((await site.ask(at(page, 'cut'), { as: 'operate' })).status, 403)
    assert.is((await site.ask(at(page, 'cut', 302), { as: 'admin' })).status, 404)
    assert.is((await site.ask(at(page, '../x'), { as: 'admin' })).status, 422)
  }
  for (const name of ['link', 'none']) assert.is((await download(name)).status, 404)
})

test.run()
