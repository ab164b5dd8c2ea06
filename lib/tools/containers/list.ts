import * as z from 'zod'
import { count } from '../../base/format.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { renderTable } from '../text-table.ts'
import {
  type ContainerState,
  containersOn,
  describeState,
  findHost,
  forEachHost,
  hostInput,
  requireHosts,
  requireSsh,
} from './engine.ts'

export const dockerList = defineReadOnlyTool({
  name: 'docker_list',
  title: 'List of containers',
  description:
    'Lists Docker or Podman containers on the configured hosts with state, uptime, health, image and ports. All hosts, or one.',
  topic: 'containers',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the list of containers' },
    taint: 'if suspicious',
  },
  input: () => z.strictObject({ host: hostInput.optional() }),
  read: async (context, { host: wanted }) => {
    requireSsh(context)
    const hosts = wanted === undefined ? requireHosts(context) : [findHost(context, wanted)]
    const answers = await forEachHost(hosts, (host) => containersOn(context, host))
    const unreachable = answers.filter((a) => a.failure !== undefined)
    const rows = answers
      .flatMap(({ host, value = [] }) => value.map((c) => ({ host, ...c })))
      .sort((a, b) => Number(isHealthy(a)) - Number(isHealthy(b)))
    const down = rows.filter((c) => c.state !== 'running').length
    const head = `${count(rows.length, 'container')}, ${down} not running, read just now.`
    const { text, shown } = renderTable(
      [head, ...unreachable.map((a) => `${a.host}: ${a.failure}`)],
      {
        titles: ['HOST', 'NAME', 'STATE', 'IMAGE', 'PORTS', 'PROJECT'],
        rows,
        cells: (c) => [
          c.host,
          c.name,
          describeState(c),
          c.image,
          c.ports.join(','),
          c.project ?? '–',
        ],
      },
    )
    return {
      text,
      data: {
        total: rows.length,
        containers: shown,
        notReached: unreachable.map(({ host, failure }) => ({ host, failure })),
      },
    }
  },
})

const isHealthy = ({ state, health }: ContainerState) =>
  state === 'running' && health !== 'unhealthy'
