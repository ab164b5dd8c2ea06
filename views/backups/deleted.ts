/** The deleted guests on `/backups` that a backup can bring back. */
import { html } from 'hono/html'
import { age, count } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { DeletedGuest } from '../../lib/cluster/state/types.ts'
import { storedPanel } from '../checks/form.ts'
import { linkButton } from '../components/button.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'

/** `ref` is `303` or `berlin:303`. */
export type DeletedRow = DeletedGuest & { ref: string }

type Deleted = { deleted: readonly DeletedRow[]; now: number; mayAct: boolean }

const MOST_SHOWN = 100

/** Proxmox's default note is the guest's name; Jarvis adds a comma and the purpose. */
const nameOf = ({ notes = '' }: DeletedRow): string | undefined =>
  /^[a-z0-9][\w.-]{0,62}(?=$|[,\n])/i.exec(notes)?.[0]

const titleOf = (row: DeletedRow): string => `${row.ref} ${nameOf(row) ?? ''}`.trim()

const tableOf = ({ now, mayAct }: Deleted) =>
  createTable<DeletedRow>({
    class: 'plain backup-rows',
    columns: [
      {
        key: 'guest',
        head: 'Guest',
        isRowHead: true,
        most: 100,
        text: titleOf,
        html: (row) => html`<a href="${paths.guestBackups(row.ref)}">${titleOf(row)}</a>`,
      },
      {
        key: 'last',
        head: 'Newest backup',
        most: 100,
        text: ({ last }) => `${age(last.at, now)} ago on ${shown(last.storage)}`,
      },
      { key: 'kept', head: 'Kept', text: (row) => count(row.count, 'backup') },
      {
        key: 'fix',
        head: 'Actions',
        isHeadHidden: true,
        class: 'fix',
        html: (row) => (mayAct ? restoreLink(row) : ''),
      },
    ],
  })

const restoreLink = (row: DeletedRow): Html =>
  html`<div class="steps">${linkButton({ text: 'Restore…', label: `Restore… ${titleOf(row)}`, href: `${paths.guestBackups(row.ref)}#restore` })}</div>`

export const deletedPanel = (m: Deleted): Html | '' => {
  if (m.deleted.length === 0) return ''
  const rest =
    m.deleted.length > MOST_SHOWN
      ? html`<p class="note">These ${MOST_SHOWN} have the newest backups. <a href="${paths.backups()}?as=text">List all ${m.deleted.length} as text</a>.</p>`
      : ''
  return storedPanel(
    'deleted',
    'Deleted guests',
    html`${tableOf(m).html(m.deleted.slice(0, MOST_SHOWN))}${rest}`,
  )
}

export const deletedLines = (m: Deleted): string[] =>
  m.deleted.length === 0 ? [] : ['', 'Deleted guests:', ...tableOf(m).text(m.deleted)]

export const deletedJson = (row: DeletedRow) => ({
  guest: row.ref,
  vmid: row.vmid,
  name: nameOf(row) ?? null,
  last: { at: iso(row.last.at), storage: row.last.storage, size: row.last.size ?? null },
  kept: row.count,
})
