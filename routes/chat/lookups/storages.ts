/** What is stored on a storage. */

import {
  type Asked,
  forEach,
  type Lookup,
  type Said,
} from '../../../lib/assistant/chat/lookups/lookup.ts'
import { plainText } from '../../../lib/assistant/chat/lookups/saying.ts'
import { storeLabel } from '../../../lib/assistant/chat/lookups/stores.ts'
import { bytes } from '../../../lib/base/format.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { StorageState } from '../../../lib/cluster/state/types.ts'
import { createLive, type LiveLookupContext } from './live.ts'

export const storageLookups = (app: LiveLookupContext): Lookup[] => {
  const live = createLive(app)
  const { nodes } = app.proxmox
  const contentOf = (asked: Asked, store: StorageState): Said => {
    const online = asked.snapshot.nodes.find(
      (n) => n.reach === 'online' && store.nodes.includes(n.name),
    )
    const node = online?.name ?? store.nodes[0] ?? ''
    const kind = asked.says('iso') ? 'iso' : asked.says('template') ? 'vztmpl' : undefined
    if (kind && !store.content.includes(kind)) return `${storeLabel(store)}: none.`
    // The token for reading cannot see backups (lib/cluster/state/build.ts).
    const role = !kind && store.content.includes('backup') ? ({ role: 'operate' } as const) : {}
    return live(
      asked,
      { node, label: storeLabel(store) },
      (o) => nodes.storageContent(node, store.storage, kind, { ...o, ...role }),
      (rows) =>
        rows.length === 0
          ? 'none, as far as I may see'
          : rows
              .toSorted((a, b) => (b.size ?? 0) - (a.size ?? 0))
              .map(
                ({ volid, size }) => `${plainText(volid.replace(/^[^:]+:/, ''))}, ${bytes(size)}`,
              ),
    )
  }

  return [
    {
      title: 'Content',
      words: 'iso content stored',
      weak: 'what_is_on what_is_in template image file volume',
      beside: 'storage room space container',
      page: paths.nodesAt('storage'),
      tainted: true,
      store: (asked, stores) => forEach(stores, (store) => contentOf(asked, store)),
      all(asked) {
        const kind = asked.says('iso') ? 'iso' : asked.says('template') && 'vztmpl'
        const stores = asked.snapshot.storages.filter(
          ({ content }) => kind && content.includes(kind),
        )
        return kind ? forEach(stores, (store) => contentOf(asked, store)) : undefined
      },
    },
  ]
}
