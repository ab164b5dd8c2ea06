import * as z from 'zod'
import { age, count } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { CheckState } from '../../cluster/checks/types.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { joinLines } from '../text-table.ts'

const MAX_SHOWN = 50

export const checkList = defineReadOnlyTool({
  name: 'check_list',
  title: 'Service checks',
  description: 'Whether web, DNS and other services answer their checks.',
  topic: 'cluster',
  reach: 'all sites',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the last results of the checks' },
    // Names of checks can come from guests and from imported files.
    taint: 'always',
  },
  input: () => z.strictObject({}),
  read: async ({ checks, clock }) => {
    const all = checks?.list() ?? []
    const isUp = ({ status }: CheckState) => Number(status === 'up')
    const shown = all.toSorted((a, b) => isUp(a) - isUp(b)).slice(0, MAX_SHOWN)
    const down = all.filter(({ status }) => status === 'down').length
    return {
      text: joinLines([
        `${count(all.length, 'check')}, ${down} down.`,
        ...shown.map((state) => lineOf(state, clock.now())),
      ]),
      data: {
        total: all.length,
        checks: shown.map(({ check: { name, guest = null }, status }) => ({
          name: harmless(name),
          guest,
          status,
        })),
      },
    }
  },
})

const lineOf = ({ check, status, since, last }: CheckState, now: number): string =>
  `- ${harmless(check.name)}${check.guest ? ` (guest ${check.guest})` : ''}: ${status} for ${age(since, now)}${last ? `, ${harmless(last.text)}` : ''}`
