/** `/backup-files/:guest`: browse a backup and download from it. Every file of a guest is in reach, so admins only. */
import type { Readable } from 'node:stream'
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { harmless } from '../../lib/base/sanitize.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { findGuest } from '../../lib/cluster/state/find-guest.ts'
import { filesJson, filesPage, filesText } from '../../views/backup-servers/files.ts'
import { guestArgs } from '../cluster/actions.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { formOf, sendDownload } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import * as schemas from './schemas.ts'

const ON_PBS = /^([A-Za-z][\w.-]*):backup\/(?:vm|ct)\/(\d+)\/[\dT:-]+Z$/

const described = {
  method: 'get',
  scope: 'admin',
  params: { guest: 'The number of the guest, which may have been deleted.' },
  // A listing takes up to 25 s, and a download follows one.
  limits: { ms: 90_000 },
  query: () =>
    z.object({
      backup: z
        .string()
        .max(300)
        .optional()
        .meta({ description: 'Its volume on a backup server.' }),
      path: z
        .string()
        .regex(/^[A-Za-z0-9+/]{2,5600}={0,2}$/, 'expected a path from a listing')
        .optional()
        .meta({ description: 'Base64, as in the listing.' }),
    }),
  outcomes: {
    404: 'The guest has no such backup on a backup server, or the backup no such file.',
    502: 'Proxmox cannot read the backup.',
    503: 'No node reaches the storage, or a disk of a VM is still being opened.',
  },
} as const

/** In Latin-1 each byte is one character, so names that are not UTF-8 survive. */
const foldersOf = (path = ''): { name: string; path: string }[] => {
  const parts = Buffer.from(path, 'base64').toString('latin1').split('/').filter(Boolean)
  if (parts.some((part) => /^\.\.?$|\0/.test(part)))
    throw new AppError('invalid', 'The path is not one from a listing.')
  return parts.map((part, i) => ({
    name: Buffer.from(part, 'latin1').toString(),
    path: Buffer.from(`/${parts.slice(0, i + 1).join('/')}`, 'latin1').toString('base64'),
  }))
}

const locate = (app: AppContext, ref: string, volid = '') => {
  const { vmid, cluster: id } = guestArgs(ref)
  const [, name, owner] = ON_PBS.exec(volid) ?? []
  if (Number(owner) !== vmid)
    throw new AppError('not-found', `This is no backup of ${vmid} on a backup server.`, {
      next: `Only those can be opened file by file. Choose one at ${paths.guestBackups(ref)}.`,
    })
  const snapshot = app.sites.of(id).cluster.snapshot()
  const online = snapshot.storages
    .filter(({ storage, condition }) => storage === name && condition === 'available')
    .flatMap(({ nodes }) => nodes)
    .filter((node) => snapshot.nodes.some((one) => one.name === node && one.reach === 'online'))
  const node = online.find((one) => one === findGuest(snapshot, vmid)?.node) ?? online[0]
  if (node === undefined)
    throw new AppError('unreachable', `No node reaches the storage ${name} now.`, {
      next: 'If its server sleeps, wake it and try again.',
    })
  return { node, volid, guest: guestRef({ site: id, vmid }), reader: app.backupFiles(id) }
}

const stillOpening = (error: unknown): never => {
  if (!(error instanceof AppError) || error.details?.status !== '503') throw error
  throw new AppError('unreachable', 'Proxmox is still opening this backup.', {
    next: 'Load the page again. The disk of a VM can take a minute.',
  })
}

const shownPath = (folders: readonly { name: string }[]): string =>
  harmless(`/${folders.map(({ name }) => name).join('/')}`, 1000)

export const browse = route(
  {
    ...described,
    path: paths.backupFiles(':guest'),
    summary: 'One folder of a backup on a backup server.',
    response: schemas.files,
    types: pageTypes,
  },
  async ({ c, params, query, send }, app) => {
    if (!query.backup && formOf(c) === 'html')
      return c.redirect(paths.guestBackups(params.guest), 303)
    const folders = foldersOf(query.path)
    const { reader, node, volid, guest } = locate(app, params.guest, query.backup)
    const path = folders.at(-1)?.path ?? '/'
    const files = await reader.list({ node, volid, path }).catch(stillOpening)
    record(c, app, 'backup-file.list', 'done', { guest, backup: volid, path: shownPath(folders) })
    const page = {
      now: app.clock.now(),
      timeZone: app.config.timeZone,
      guest,
      volid,
      folders,
      files,
    }
    return send({
      html: () => filesPage(page),
      text: () => filesText(page),
      json: () => filesJson(page),
    })
  },
)

export const download = route(
  {
    ...described,
    path: paths.backupDownload(':guest'),
    summary: 'A file of a backup, or a folder as zip.',
    types: ['application/octet-stream'],
  },
  async ({ c, params, query }, app) => {
    const folders = foldersOf(query.path)
    const { reader, node, volid, guest } = locate(app, params.guest, query.backup)
    // Proxmox answers 200 before it looks for the file, and sends no length.
    const parent = { node, volid, path: folders.at(-2)?.path ?? '/' }
    const file = (await reader.list(parent).catch(stillOpening)).find(
      ({ path, canDownload }) =>
        canDownload && foldersOf(path).at(-1)?.path === folders.at(-1)?.path,
    )
    if (!file) throw new AppError('not-found', `The backup has no file ${shownPath(folders)}.`)
    record(c, app, 'backup-file.download', 'done', {
      guest,
      backup: volid,
      path: shownPath(folders),
    })
    const name =
      file.kind === 'folder'
        ? `${file.name.replace(/\.p?pxar\.didx$|\.mpxar\.didx$/, '')}.zip`
        : file.name
    if (c.req.method === 'HEAD') return sendDownload(c, null, name, file.size)
    const stream = await reader.download({ node, volid, path: file.path }, c.req.raw.signal)
    const isWhole = (size: number, end: Buffer): boolean =>
      file.kind === 'folder' ? end.includes(ZIP_END) : size === (file.size ?? size)
    return sendDownload(c, checked(stream, isWhole), name, file.size)
  },
)

/** Begins the last 22 bytes of a zip file. */
const ZIP_END = Buffer.from('PK\x05\x06', 'latin1')

/** At a damaged chunk Proxmox just ends its answer. Breaking ours makes browsers and curl report it. */
const checked = (stream: Readable, isWhole: (size: number, end: Buffer) => boolean) => {
  const chunks = (stream as AsyncIterable<Buffer>)[Symbol.asyncIterator]()
  let size = 0
  let end = Buffer.alloc(0)
  return new ReadableStream<Uint8Array>({
    async pull(controller) {
      const { done, value } = await chunks.next()
      if (done && isWhole(size, end)) return controller.close()
      if (done) return controller.error(new Error('Proxmox ended the download early.'))
      size += value.length
      end = Buffer.concat([end, value.subarray(-22)]).subarray(-22)
      controller.enqueue(value)
    },
    cancel: () => void stream.destroy(),
  })
}
