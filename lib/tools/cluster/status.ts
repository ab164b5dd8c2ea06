import * as z from 'zod'
import { sensorLabel } from '../../base/display-names.ts'
import { age, count, duration, percent } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import { sentenceOf } from '../../base/sentences/problem.ts'
import type { ClusterSnapshot, ClusterState } from '../../cluster/state/types.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { dataAge, formatShare, joinLines } from '../text-table.ts'

const MAX_PROBLEMS = 20

export const clusterStatus = defineReadOnlyTool({
  name: 'cluster_status',
  title: 'State of the cluster',
  description:
    'Summary of the cluster: what is wrong now, quorum, nodes, guests, fullest storages, and the age of the data.',
  topic: 'cluster',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the state of the cluster' },
    taint: 'if suspicious',
  },
  input: () => z.strictObject({}),
  read: async ({ snapshot, problems, clock }) => {
    const now = clock.now()
    const p = snapshot()
    const running = p.tasks.filter((t) => t.outcome === 'running')
    const lost = p.nodes.filter((n) => n.reach !== 'online')
    const wrong = problems()
    const fullest = fullestOf(p)
    return {
      text: joinLines([
        `${nameOf(p.cluster.name) || (p.cluster.standalone ? 'Single node' : 'The cluster')}, ${dataAge(p.parts.resources, now)}.`,
        wrong.length === 0 ? 'No problems.' : 'Problems, the most urgent first:',
        ...wrong.slice(0, MAX_PROBLEMS).map((w) => `! ${sentenceOf(w)}`),
        describeQuorum(p.cluster),
        `Nodes: ${p.nodes.length - lost.length} of ${p.nodes.length} online.`,
        ...lost.map(
          (n) =>
            `! ${nameOf(n.name)} has been ${n.reach === 'offline' ? 'offline' : 'in an unknown state'} for ${age(n.since, now)}.`,
        ),
        describeGuests(p),
        fullest.length > 0 &&
          `Fullest storages: ${fullest.map((s) => `${nameOf(s.id)} ${formatShare(s.use)}${s.fullInDays === undefined ? '' : ` (full in ${duration(s.fullInDays * 86_400)})`}`).join(', ')}.`,
        `Tasks: ${running.length} running.`,
        describeHottest(p),
      ]),
      data: {
        name: nameOf(p.cluster.name) || null,
        quorate: p.cluster.quorate ?? null,
        nodes: p.nodes.map((n) => ({ name: n.name, reach: n.reach })).slice(0, 40),
        guests: p.guests.length,
        running: p.guests.filter((g) => g.condition === 'running').length,
        tasksRunning: running.length,
        problems: wrong
          .slice(0, MAX_PROBLEMS)
          .map(({ object, severity, says }) => ({ object, severity, says })),
        ageS: p.parts.resources.at === undefined ? null : (now - p.parts.resources.at) / 1000,
      },
    }
  },
})

const describeQuorum = ({ standalone, quorate, votes }: ClusterState): string => {
  if (standalone) return 'Quorum: not needed for a single node.'
  if (quorate === undefined) return 'Quorum: unknown.'
  const of = votes ? `${votes.online} of ${votes.total} votes, ${votes.needed} needed` : ''
  return quorate ? `Quorum: yes (${of}).` : `! Quorum: LOST (${of}). Changes are not possible.`
}

const describeGuests = ({ guests }: ClusterSnapshot): string => {
  const by = new Map<string, number>()
  for (const g of guests) by.set(g.condition, (by.get(g.condition) ?? 0) + 1)
  const parts = [...by].map(([condition, n]) => `${n} ${condition}`)
  return `Guests: ${guests.length}${parts.length > 0 ? ` (${parts.join(', ')})` : ''}.`
}

const fullestOf = ({ storages }: ClusterSnapshot) =>
  storages
    .filter((s) => s.use)
    .sort((a, b) => b.use!.used / b.use!.total - a.use!.used / a.use!.total)
    .slice(0, 3)

const describeHottest = ({ nodes }: ClusterSnapshot): string | false => {
  const hot = nodes
    .flatMap((n) => (n.temperatures?.hottest ? [{ node: n.name, ...n.temperatures.hottest }] : []))
    .sort((a, b) => b.celsius / b.warn - a.celsius / a.warn)[0]
  return (
    hot !== undefined &&
    `Nearest to its limit: ${hot.node} ${Math.round(hot.celsius)} °C at ${sensorLabel(hot.name, nameOf)} (warns at ${hot.warn}).`
  )
}

/** `12 % of 4 cores` */
export const formatCpu = (cpu: number | undefined, cores: number | undefined): string =>
  `${percent(cpu)}${cores ? ` of ${count(cores, 'core')}` : ''}`
