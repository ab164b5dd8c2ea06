/** The memory as text. */
import { count } from '../../lib/base/format.ts'
import type { MemoryEntry } from '../../lib/tools/memory/entries.ts'
import { shown } from '../components/safe-text.ts'
import { columns } from '../components/text-table.ts'
import { endWords, type MemoryPage, NOTHING } from './memory.ts'

export const entriesOf = (m: MemoryPage): readonly MemoryEntry[] =>
  m.found ?? m.shelves.flatMap((shelf) => shelf.entries)

export const memoryText = (m: MemoryPage): string => {
  const entries = entriesOf(m)
  const lines = [`MEMORY  ${count(entries.length, 'entry', 'entries')}`]
  if (m.total === 0) return [...lines, NOTHING.join(' ')].join('\n')
  if (entries.length === 0) return [...lines, 'No entry matches.'].join('\n')
  return [
    ...lines,
    ...columns<MemoryEntry>(
      [
        { head: 'ID', text: (e) => String(e.id), align: 'right' },
        { head: 'TIER', text: (e) => e.tier },
        { head: 'SURE', text: (e) => `${Math.round(e.confidence * 100)} %`, align: 'right' },
        { head: 'ENDS', text: (e) => endWords(e, m.now) },
        { head: 'FROM', text: (e) => shown(e.source), most: 20 },
        { head: 'ABOUT', text: (e) => shown(e.about, '') },
        { head: 'WHAT', text: wholeOf, most: 2100 },
      ],
      entries,
    ),
  ].join('\n')
}

const wholeOf = (e: MemoryEntry): string =>
  `${e.tainted ? '[UNTRUSTED] ' : ''}${e.pinned ? '[pinned] ' : ''}${e.verified ? '' : '[not verified] '}${shown(e.text)}`
