/** `/snapshots`: the snapshots of all guests, the oldest first. */

import { html } from 'hono/html'
import { age, count, DASH, someOf } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'

/** `guest`: its ref. `label`: with its name. `at`: milliseconds since 1970. */
export type SnapshotRow = {
  guest: string
  label: string
  name: string
  description: string
  at: number | undefined
  hasMemory: boolean
}

/** `unread`: the labels of the guests whose snapshots are not known. */
export type SnapshotsPage = { now: number; snapshots: SnapshotRow[]; unread: string[] }

export const deleteSnapshotForm = (guest: string, name: string): Html =>
  html`<form method="post" action="${paths.deleteSnapshot(guest)}"><input type="hidden" name="snapshot" value="${shown(name)}">${button({ text: 'Delete…', label: `Delete the snapshot ${shown(name)} of ${guest}` })}</form>`

const tableOf = (now: number, mayAct = false) =>
  createTable<SnapshotRow>({
    class: 'plain long',
    columns: [
      {
        key: 'guest',
        head: 'Guest',
        isRowHead: true,
        text: ({ label }) => shown(label),
        html: ({ guest, label }) =>
          html`<a href="${paths.guest(guest)}#snapshots">${shown(label)}</a>`,
      },
      {
        key: 'name',
        head: 'Snapshot',
        text: ({ name, hasMemory }) => `${shown(name)}${hasMemory ? ' (with memory)' : ''}`,
      },
      {
        key: 'about',
        head: 'Description',
        class: 'note',
        most: 60,
        text: (row) => shown(row.description, ''),
      },
      {
        key: 'age',
        head: 'Age',
        class: 'right',
        align: 'right',
        text: ({ at }) => (at ? age(at, now) : DASH),
      },
      {
        key: 'delete',
        head: 'Action',
        isHeadHidden: true,
        class: 'right',
        html: mayAct && (({ guest, name }) => deleteSnapshotForm(guest, name)),
      },
    ],
  })

const describeUnread = ({ unread }: SnapshotsPage): string =>
  unread.length > 0 ? `Jarvis could not read the snapshots of ${shown(someOf(unread))}.` : ''

const NONE = 'Jarvis has found no snapshots.'

export const snapshotsPage = (page: SnapshotsPage, mayAct: boolean): PageBody => {
  const { now, snapshots } = page
  const list = snapshots.length > 0 ? tableOf(now, mayAct).html(snapshots) : nothing(NONE)
  return {
    title: 'Snapshots',
    assets: ['backups.css'],
    body: html`${head([{ text: 'Snapshots' }], { title: 'Snapshots' })}${panel({
      id: 'all-snapshots',
      title: 'The oldest first',
      state: 'fresh',
      now,
      limit: Number.POSITIVE_INFINITY,
      count: count(snapshots.length, 'snapshot'),
      body: html`${list}<p class="note">A snapshot grows with every change of its guest, and is no backup. ${describeUnread(page)}</p>`,
    })}`,
  }
}

export const snapshotsText = (page: SnapshotsPage): string => {
  const lines = page.snapshots.length > 0 ? tableOf(page.now).text(page.snapshots) : [NONE]
  return [...lines, describeUnread(page)].join('\n').trimEnd()
}
