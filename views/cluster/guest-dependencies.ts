/** What a guest cannot run without: its node and the storages of its disks. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { StorageState } from '../../lib/cluster/state/types.ts'
import { glyph } from '../components/icons.ts'
import { reachWords, use } from '../components/labels.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import type { GuestPage } from './guest.ts'
import { PAGE_LIMIT_MS } from './loaded.ts'

export const dependenciesPanel = (m: GuestPage): Html =>
  panel({
    id: 'dependencies',
    title: 'Depends on',
    state: 'fresh',
    at: m.at,
    now: m.now,
    limit: PAGE_LIMIT_MS,
    body: html`<table class="plain"><tbody>${nodeRow(m)}${m.storages?.map(storageRow)}</tbody></table>${
      m.storages ? '' : html`<p class="note">Its storages cannot be read now.</p>`
    }`,
  })

const nodeRow = ({ guest, node, ...moment }: GuestPage) =>
  row({
    name: `Node ${shown(guest.node)}`,
    href: paths.node(guest.node),
    isUp: node?.reach === 'online',
    state: node ? reachWords(node.reach, node.since, moment) : 'unknown',
  })

const storageRow = (s: StorageState) =>
  row({
    name: `Storage ${shown(s.storage)}`,
    href: paths.storage(s.id),
    isUp: s.condition === 'available',
    state: s.condition === 'available' ? use(s.use) : s.condition,
  })

const row = (r: { name: string; href: string; isUp: boolean; state: string }) =>
  html`<tr><td class="sign">${glyph(r.isUp ? 'well' : 'attention')}</td>
<th scope="row"><a href="${r.href}">${r.name}</a></th><td class="right">${r.state}</td></tr>`
