/**
 * Reads the journal of a node through the API, without SSH. Anyone who reaches a port can write to
 * it.
 */

import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { count } from '../../base/format.ts'
import { LOG_SCOPE } from '../../base/mask/log-access.ts'
import { paths } from '../../base/urls.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import {
  DEFAULT_LINES,
  findOnlineNode,
  linesInput,
  nodeInput,
  sinceInput,
  sinceMs,
} from '../find-target.ts'
import { renderLog } from '../text-table.ts'

const TIMEOUT_MS = seconds(15)
/** Lines to search for those of one unit. */
const LINES_TO_SEARCH = 5000

export const readLog = defineReadOnlyTool({
  name: 'read_log',
  title: 'Log of a node',
  description: 'Newest journal lines of a node. Filters: unit, time.',
  topic: 'nodes',
  scope: LOG_SCOPE,
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the log of a node' },
    taint: 'always',
  },
  asked: [
    {
      title: 'System log',
      words: 'log syslog journal journalctl dmesg system_log',
      beside: 'error problem',
      of: ['node'],
      page: paths.nodes(),
    },
  ],
  input: () =>
    z.strictObject({
      node: nodeInput,
      lines: linesInput.optional(),
      unit: z
        .string()
        .regex(/^[\w@][\w@.:-]{0,79}$/, 'expected the name of a systemd unit')
        .optional()
        .meta({ description: 'Such as pvedaemon or ssh.service.' }),
      since: sinceInput.optional(),
    }),
  read: async (
    { proxmox, snapshot, clock },
    { node: wanted, lines = DEFAULT_LINES, unit, since },
  ) => {
    const now = clock.now()
    const { name, clockOffset = 0 } = findOnlineNode(snapshot(), wanted, now)
    const range =
      since === undefined
        ? { last: unit === undefined ? lines : LINES_TO_SEARCH }
        : { since: Math.floor((now + clockOffset - sinceMs(since)) / 1000) }
    const journal = await proxmox.nodes.journal(name, range, { timeout: TIMEOUT_MS })
    const entries = journal.filter((line) => !CURSOR.test(line)).filter(ofUnit(unit))
    const newest = entries.slice(-lines)
    const of = [unit && ` of ${unit}`, since && ` of the last ${since}`].filter(Boolean).join('')
    const title = `Journal of ${name}${of}: ${count(newest.length, 'line')}, newest last.`
    return renderLog(title, newest, { node: name, unit: unit ?? null, since: since ?? null })
  },
})

/** The API returns journal cursors before and after the lines. */
const CURSOR = /^s=[0-9a-f]{8,};/

/** Matches the word after the host name: `Nov 26 12:00:00 Home pvedaemon[812]: …` */
const ofUnit = (unit: string | undefined) => (line: string) => {
  if (unit === undefined) return true
  const tag = /^\w{3} [ \d]\d [\d:.]+ \S+ ([^\s[:]+)/.exec(line)?.[1]
  return tag?.toLowerCase() === unit.replace(/\.service$/, '').toLowerCase()
}
