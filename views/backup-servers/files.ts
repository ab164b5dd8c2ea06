/** `/backup-files/:guest`: one folder of a backup. Its names were chosen inside the guest. */
import { html } from 'hono/html'
import { bytes, count, dateTime } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { BackupFile } from '../../lib/cluster/proxmox/files/file-restore.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { linkButton } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import { isoOr } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'

export type FilesPage = {
  now: number
  timeZone: string
  guest: string
  volid: string
  /** The folders from the top down to this one. */
  folders: { name: string; path: string }[]
  files: BackupFile[]
}

/** Text and JSON have all of them. */
const MOST_ROWS = 2000

const labelOf = ({ name, kind }: BackupFile): string =>
  `${shown(name, '?')}${kind === 'folder' ? '/' : ''}`

const tableOf = ({ guest, volid, timeZone }: FilesPage) =>
  createTable<BackupFile>({
    class: 'plain pbs',
    columns: [
      {
        ...{ key: 'name', head: 'Name', text: labelOf, isRowHead: true, most: 80 },
        html: (file) =>
          file.kind === 'folder'
            ? html`<a href="${paths.backupFiles(guest, volid, file.path)}">${labelOf(file)}</a>`
            : labelOf(file),
      },
      {
        key: 'size',
        head: 'Size',
        text: ({ size }) => (size === undefined ? '' : bytes(size)),
        align: 'right',
      },
      {
        key: 'time',
        head: 'Modified',
        text: ({ modified }) => (modified ? dateTime(modified, timeZone) : ''),
      },
      { key: 'path', head: 'Path', text: ({ path }) => path, html: false, most: 6000 },
      {
        ...{ key: 'action', head: 'Action', isHeadHidden: true, class: 'does' },
        html: ({ canDownload, kind, name, path }) =>
          canDownload
            ? html`<a class="btn" href="${paths.backupDownload(guest, volid, path)}">Download${kind === 'folder' ? ' zip' : ''}<span class="unseen"> ${shown(name, '?')}</span></a>`
            : '',
      },
    ],
  })

const folderOf = ({ folders }: FilesPage): string =>
  `/${folders.map(({ name }) => shown(name, '?')).join('/')}`

export const filesPage = (m: FilesPage): PageBody => {
  const { guest, volid, folders, files, now } = m
  const path = [
    { text: 'Backups', href: paths.backups() },
    { text: guest, href: paths.guestBackups(guest) },
    { text: 'Files', href: paths.backupFiles(guest, volid) },
    ...folders.map(({ name, path }) => ({
      text: shown(name, '?'),
      href: paths.backupFiles(guest, volid, path),
    })),
  ]
  const up = linkButton({ text: 'Up', href: paths.backupFiles(guest, volid, folders.at(-2)?.path) })
  return {
    // Each reading is audited.
    isStill: true,
    title: `Files of ${guest}`,
    assets: ['backup-servers.css'],
    body: html`${head(path, { title: `Files of ${guest}`, facts: [volid] })}
${folders.length === 0 && files.some(({ name }) => name.endsWith('pxar.didx')) ? html`<p class="note">The files of a container are in the archive below. Open it as a folder.</p>` : ''}${panel(
  {
    ...{ id: 'files', title: 'Folder', state: 'fresh', now, limit: Number.POSITIVE_INFINITY },
    count: `${files.length > MOST_ROWS ? `the first ${MOST_ROWS} of ` : ''}${count(files.length, 'entry', 'entries')}`,
    action: folders.length > 0 ? up : undefined,
    body: files.length > 0 ? tableOf(m).html(files.slice(0, MOST_ROWS)) : nothing('It is empty.'),
  },
)}`,
  }
}

export const filesText = (m: FilesPage): string =>
  [`${m.volid}  ${folderOf(m)}`, ...tableOf(m).text(m.files)].join('\n')

export const filesJson = (m: FilesPage) => ({
  backup: m.volid,
  folder: folderOf(m),
  files: m.files.map(({ name, path, kind, size, modified, canDownload }) => ({
    ...{ name, path, kind, sizeBytes: size ?? null, modified: isoOr(modified) },
    download: canDownload ? paths.backupDownload(m.guest, m.volid, path) : null,
  })),
})
