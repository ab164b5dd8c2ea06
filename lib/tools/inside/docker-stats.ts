/** Measures the CPU and memory of the Docker containers in a guest, which takes Docker two seconds. */

import { seconds } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { bytes, percent } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import { paths } from '../../base/urls.ts'
import { describePlace } from '../../cluster/machine.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { DOCKER } from './docker.ts'
import { machineInput } from './machine-input.ts'
import { reachMachine } from './reach.ts'

/** `cpu`: in cores. `memory`: in bytes, without the cache. Docker reports 0 B if it has no memory cgroup. */
export type ContainerUse = { name: string; cpu: number; memory: number | null }

const FORMAT = '{{.Name}}|{{.CPUPerc}}|{{.MemUsage}}'
const ROW = /^([\w.-]+)\|([\d.]+)%\|([\d.]+(?:e\+\d+)?)(B|KiB|MiB|GiB|TiB) \//
/** Docker prints dashes for a container that has stopped or does not answer meanwhile. */
const UNMEASURED = /^[\w.-]+\|--\|/
const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB']

const parseRow = (line: string): ContainerUse => {
  const [, name, cpu, size, unit = ''] = ROW.exec(line) ?? []
  if (!name)
    throw new AppError(
      'failed',
      `Jarvis does not understand this answer of docker stats: ${harmless(line, 120)}`,
    )
  const memory = Math.round(Number(size) * 1024 ** UNITS.indexOf(unit))
  return { name, cpu: Number(cpu) / 100, memory: memory || null }
}

export const parseStats = (output: string): ContainerUse[] =>
  output
    .split('\n')
    .filter((line) => line && !UNMEASURED.test(line))
    .map(parseRow)

const describeUse = ({ name, cpu, memory }: ContainerUse): string =>
  `${name}: ${percent(cpu)} of a core${memory ? `, ${bytes(memory)} of memory` : ''}`

export const guestDockerStats = defineReadOnlyTool({
  name: 'guest_docker_stats',
  title: 'Load of the Docker containers in a guest',
  description: 'Measures the CPU and memory of each running Docker container inside a guest.',
  topic: 'guests',
  // It runs a program of the guest as root.
  scope: 'operate',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the load of containers' },
    taint: 'if suspicious',
  },
  asked: [
    {
      title: 'Load of Docker containers',
      words: 'docker_stats',
      claims: /\b(which|what) (docker )?containers? (in|on|of) \S+ (uses?|takes?|eats?)\b/,
      of: ['guest'],
      page: paths.guests(),
      tainted: true,
    },
  ],
  input: () => machineInput({}),
  async read(context, { vmid, node }) {
    const { label, ref, run } = await reachMachine(context, { vmid, node })
    const args = ['docker', 'stats', '--no-stream', '--format', FORMAT]
    const { code, stdout } = await run({ script: DOCKER, args, timeoutMs: seconds(15) })
    if (code !== 0)
      throw new AppError('conflict', `Docker does not answer ${describePlace({ label, ref })}.`)
    const containers = parseStats(stdout).sort((a, b) => (b.memory ?? 0) - (a.memory ?? 0))
    const text =
      containers.map(describeUse).join('\n') ||
      `No container runs ${describePlace({ label, ref })}.`
    return { text, data: { containers } }
  },
})
