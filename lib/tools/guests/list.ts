import * as z from 'zod'
import { reasonWords } from '../../base/display-names.ts'
import { count, duration, percent } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import type { GuestState } from '../../cluster/state/types.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { findNode, nodeInput } from '../find-target.ts'
import { dataAge, formatShare, renderTable } from '../text-table.ts'

export const guestList = defineReadOnlyTool({
  name: 'guest_list',
  title: 'List of guests',
  description:
    'Lists containers and virtual machines with state, node, CPU, memory and tags. Can be filtered.',
  topic: 'guests',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the list of guests' },
    taint: 'if suspicious',
  },
  input: () =>
    z.strictObject({
      state: z.enum(['running', 'stopped', 'paused', 'unknown', 'other']).optional(),
      node: nodeInput.optional(),
      text: z
        .string()
        .min(1)
        .max(64)
        .optional()
        .meta({ description: 'Part of the name or a tag, or the VMID.' }),
    }),
  read: async (context, { state, node: wanted, text: word }) => {
    const snapshot = context.snapshot()
    const node = wanted === undefined ? undefined : findNode(snapshot, wanted).name
    const found = snapshot.guests
      .filter((g) => state === undefined || g.condition === state)
      .filter((g) => node === undefined || g.node === node)
      .filter((g) => word === undefined || matches(g, word.toLowerCase()))
    const all = snapshot.guests.length
    const head = `${found.length === all ? count(all, 'guest') : `${found.length} of ${count(all, 'guest')}`}, ${dataAge(snapshot.parts.guests, context.clock.now())}.`
    const { text, shown } = renderTable([head], {
      titles: ['ID#', 'NAME', 'KIND', 'NODE', 'STATE', 'CPU#', 'MEM#', 'UP#', 'TAGS'],
      rows: found,
      cells: (g) => [
        String(g.vmid),
        nameOf(g.name, 30),
        g.kind === 'lxc' ? 'CT' : 'VM',
        nameOf(g.node, 24),
        describeState(g),
        g.condition === 'running' ? percent(g.cpu) : '–',
        g.condition === 'running' ? formatShare(g.memory) : '–',
        g.condition === 'running' ? duration(g.uptime) : '–',
        g.tags
          .slice(0, 4)
          .map((t) => nameOf(t, 20))
          .join(','),
      ],
    })
    return { text, data: { total: found.length, guests: shown.map(summaryOf) } }
  },
})

const matches = (g: GuestState, word: string) =>
  String(g.vmid) === word ||
  g.name.toLowerCase().includes(word) ||
  g.tags.some((tag) => tag.toLowerCase().includes(word))

/** `stopped`, `running, locked (backup)`, `unknown: node offline` */
export const describeState = ({ condition, why, lock, template }: GuestState): string =>
  [
    template ? 'template' : why ? `${condition}: ${reasonWords(why)}` : condition,
    lock && `locked (${nameOf(lock, 20)})`,
  ]
    .filter(Boolean)
    .join(', ')

const summaryOf = (g: GuestState) => ({
  vmid: g.vmid,
  name: nameOf(g.name),
  kind: g.kind,
  node: nameOf(g.node),
  state: g.condition,
  lock: g.lock ? nameOf(g.lock) : null,
  tags: g.tags.slice(0, 8).map((t) => nameOf(t)),
})
