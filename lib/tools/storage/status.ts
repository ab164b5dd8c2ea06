import * as z from 'zod'
import { reasonWords } from '../../base/display-names.ts'
import { bytes, count, duration } from '../../base/format.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { findStorages, joinNames } from '../find-target.ts'
import { dataAge, formatShare, renderTable } from '../text-table.ts'

export const storageStatus = defineReadOnlyTool({
  name: 'storage_status',
  title: 'State of storages',
  description: 'Lists storages with used and total space, days until full, state and nodes.',
  topic: 'storage',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the usage of storages' },
    taint: 'if suspicious',
  },
  input: () =>
    z.strictObject({
      storage: z
        .string()
        .min(1)
        .max(100)
        .optional()
        .meta({ description: 'Name such as local, or Home/local for one node.' }),
    }),
  read: async (context, { storage: wanted }) => {
    const snapshot = context.snapshot()
    const found = wanted === undefined ? snapshot.storages : findStorages(snapshot, wanted)
    const now = context.clock.now()
    const head = `${count(found.length, 'storage')}, ${dataAge(snapshot.parts.storages, now)}.`
    const sorted = [...found].sort((a, b) => shareIn(b) - shareIn(a))
    const { text, shown } = renderTable([head], {
      titles: [
        'STORAGE',
        'TYPE',
        'STATE',
        'USED#',
        'TOTAL#',
        'SHARE#',
        'FULL IN#',
        'NODES',
        'HOLDS',
      ],
      rows: sorted,
      cells: (s) => [
        nameOf(s.id, 36),
        nameOf(s.plugin, 12),
        s.why ? `${s.condition}: ${harmless(reasonWords(s.why), 24)}` : s.condition,
        bytes(s.use?.used),
        bytes(s.use?.total),
        formatShare(s.use),
        s.fullInDays === undefined ? '–' : duration(s.fullInDays * 86_400),
        s.shared ? joinNames(s.nodes) : nameOf(s.nodes[0]),
        s.content.map((c) => nameOf(c, 12)).join(','),
      ],
    })
    return {
      text,
      data: {
        total: found.length,
        storages: shown.map((s) => ({
          id: nameOf(s.id),
          state: s.condition,
          used: s.use?.used ?? null,
          total: s.use?.total ?? null,
          fullInDays: s.fullInDays ?? null,
          shared: s.shared,
          nodes: s.nodes.slice(0, 20),
        })),
      },
    }
  },
})

const shareIn = ({ use }: { use?: { used: number; total: number } | undefined }) =>
  use ? use.used / use.total : -1
