import * as z from 'zod'
import { count } from '../../base/format.ts'
import { keyOf, parseKey } from '../../base/keys.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { paths } from '../../base/urls.ts'
import { toApplicationJson, type WayBackJson } from '../../cluster/applications/json.ts'
import type { JudgedApplication } from '../../cluster/applications/types.ts'
import { listWaysBack } from '../../jobs/versions/ways-back.ts'
import { defineReadOnlyTool, refusal } from '../define-tool.ts'
import { findNode } from '../find-target.ts'
import { MACHINE_FIELDS } from '../inside/machine-input.ts'
import { renderTable } from '../text-table.ts'

const nameWay = ({ kind, version, at }: WayBackJson): string =>
  harmless([kind.replaceAll('-', ' '), version, at?.slice(0, 10)].filter(Boolean).join(' '))

const nameHome = ({ machine, machineName }: JudgedApplication): string => {
  if (!machine) return 'outside'
  const { kind, ref } = parseKey(machine)
  return kind === 'node' ? `node ${ref}` : `${ref} ${nameOf(machineName)}`
}

const listCells = (one: JudgedApplication & { waysBack: WayBackJson[] }): string[] => [
  harmless(one.name),
  nameHome(one),
  one.state,
  one.version ?? '–',
  one.services.map(({ name }) => nameOf(name)).join(', ') || 'unknown',
  one.waysBack.map(nameWay).join(', ') || 'none',
]

const isTroubled = ({ state }: JudgedApplication): boolean =>
  state === 'down' || state === 'degraded'

export const applicationList = defineReadOnlyTool({
  name: 'application_list',
  title: 'List the applications',
  description: 'Lists apps: guest, state, parts, ways back.',
  topic: 'guests',
  asked: [
    {
      title: 'Applications',
      of: ['site', 'guest'],
      page: paths.apps(),
      words:
        'which_apps which_applications list_apps list_applications what_apps what_applications',
    },
  ],
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads what Jarvis has found in guests' },
    taint: 'always',
  },
  input: () => z.strictObject(MACHINE_FIELDS),
  async read({ applications, site, ssh, snapshot, clusterJobs }, { vmid, node }) {
    const name = node && findNode(snapshot(), node).name
    if (vmid && !snapshot().guests.some((guest) => guest.vmid === vmid))
      throw refusal('state', 'not-found', `There is no guest ${vmid}.`)
    const rows = (applications?.list() ?? [])
      .filter((one) => one.site === site || !one.machine)
      .filter(({ machine }) => !vmid || machine === keyOf('guest', vmid))
      .filter(({ machine }) => !name || machine === keyOf('node', name))
      .sort((a, b) => Number(isTroubled(b)) - Number(isTroubled(a)))
      .map((one) => ({ ...one, waysBack: clusterJobs ? listWaysBack(clusterJobs, one) : [] }))
    const head = [
      `Jarvis knows ${count(rows.length, 'application')}${vmid ? ` in guest ${vmid}` : ''}${name ? ` on ${name}` : ''}.`,
    ]
    if (!ssh) head.push('Without SSH, it finds only those that have a check.')
    const titles = ['NAME', 'GUEST', 'STATE', 'VERSION', 'RUNS AS', 'WAYS BACK']
    const { text, shown } = renderTable(head, { titles, rows, cells: listCells })
    return {
      text,
      data: {
        total: rows.length,
        applications: shown.map((one) => toApplicationJson(one, one.waysBack)),
      },
    }
  },
})
