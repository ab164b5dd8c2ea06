/** What problems declare: the tables that are generated from it, and what the compiler cannot check. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { repairs, runbooks } from '../../../../lib/assistant/runbooks/registry.ts'
import { duration } from '../../../../lib/base/format.ts'
import { clusterTopics, nodeTopics, sharedCommands } from '../../../../lib/cluster/probes/topics.ts'
import {
  isFromLog,
  kindInfo,
  kinds,
  ownProbes,
  subjects,
} from '../../../../lib/incidents/problems/registry.ts'
import { sharedThresholds } from '../../../../lib/incidents/problems/thresholds.ts'
import type { ProblemRule, SnapshotPart } from '../../../../lib/incidents/problems/types.ts'
import { tierOf } from '../../../../lib/tools/docs-table.ts'
import { toolNamed } from '../../../../lib/tools/registry.ts'
import { keepTableCurrent } from '../../../support/generated.ts'

const declared = suite('what problems declare')

const row = (...cells: string[]): string => `| ${cells.join(' | ')} |`
const code = (name: string): string => `\`${name}\``
const time = (ms: number): string => duration(ms / 1000).replace('\u2009', ' ')

type Source = [needs: string, every: string]

const otherSources: Record<SnapshotPart | 'checks' | 'backupServers' | 'hostContainers', Source> = {
  checks: ['[checks](../checks.md)', 'their interval'],
  backupServers: ['[backup server](backup-servers.md)', '1 min'],
  poll: ['API', 'poll'],
  storageStates: ['API', '`poll.storageSeconds`'],
  backupLists: ['API', '`poll.backupMinutes`'],
  rates: ['API', '1 min'],
  temperatures: ['SSH', '30 s; disks 5 min'],
  inside: ['SSH; in a VM its agent', '`poll.insideMinutes`'],
  hostContainers: ['SSH, `containers.hosts`', '1 min'],
}
const commands = [...sharedCommands, ...ownProbes]
const sources: Record<string, Source> = Object.fromEntries([
  ...Object.entries(otherSources),
  ['checkup', ['SSH', '10 min; 20 s while the API fails']],
  ['lacksSpareKey', ['SSH', '12 h']],
  ...Object.entries({ ...nodeTopics, ...clusterTopics }).map(([name, { every }]) => [
    name,
    ['API', time(every)],
  ]),
  ...commands.map(({ name, every }) => [name, ['SSH', time(every)]]),
])
const sourceOf = ({ reads }: ProblemRule): Source =>
  sources[typeof reads === 'string' ? reads : reads.name]!

declared('docs/reference/problems.md is up to date', () => {
  const rows = kinds.map((kind) => {
    const { title, rule, opensAfter, repair } = kindInfo(kind)
    const [needs, every] = sourceOf(rule)
    const source = isFromLog(kind) ? `${needs}, log` : needs
    const lasts = opensAfter > 0 ? time(opensAfter) : ''
    return row(title, code(kind), source, every, lasts, repair ? code(repair.name) : '')
  })
  keepTableCurrent('docs/reference/problems.md', rows)
})

declared('docs/reference/repairs.md is up to date', () => {
  const rows = repairs.flatMap(({ name, title, when, needsClick, tools, onRealNode }) => {
    const head = [`${title}${needsClick ? ', on a click' : ''} (${code(name)})`, when]
    return tools.map((toolName, i) => {
      const tool = toolNamed(toolName)!
      const step = [code(toolName), tierOf(tool), tool.kind === 'action' ? tool.proof : '']
      return i === 0 ? row(...head, ...step, onRealNode) : row('', '', ...step, '')
    })
  })
  keepTableCurrent('docs/reference/repairs.md', rows)
})

declared('every file of a subject has its entry in lib/incidents/problems/registry.ts', () => {
  const files = readdirSync(
    join(import.meta.dirname, '../../../../lib/incidents/problems/subjects'),
  )
  assert.is(subjects.length, files.length)
})

declared('no kind, threshold, probe or runbook takes the name of another', () => {
  for (const names of [
    subjects.flatMap(({ problems }) => Object.keys(problems)),
    [sharedThresholds, ...subjects.map(({ thresholds }) => thresholds)].flatMap(Object.keys),
    [...Object.keys({ ...nodeTopics, ...clusterTopics }), ...commands.map(({ name }) => name)],
    ['all', ...runbooks.map(({ name }) => name)],
    runbooks.map(({ title }) => title),
  ])
    assert.equal(
      names.filter((name, i) => names.indexOf(name) < i),
      [],
    )
})

declared.run()
