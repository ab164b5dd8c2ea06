/** Lists compose projects with their services, by the labels that compose sets on containers. */
import * as z from 'zod'
import { count } from '../../base/format.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { joinNames, unknownName } from '../find-target.ts'
import { renderTable } from '../text-table.ts'
import { type ContainerState, containersOn, describeState, findHost, hostInput } from './engine.ts'

export const composePs = defineReadOnlyTool({
  name: 'compose_ps',
  title: 'Compose projects',
  description:
    'Lists the compose projects of a host: each service with its container, state, image and ports.',
  topic: 'containers',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the list of compose projects' },
    taint: 'if suspicious',
  },
  input: () =>
    z.strictObject({
      host: hostInput,
      project: z
        .string()
        .regex(/^[a-z0-9][a-z0-9_-]{0,63}$/, 'expected the name of a compose project')
        .optional()
        .meta({ description: 'Only this project.' }),
    }),
  read: async (context, { host: wanted, project }) => {
    const host = findHost(context, wanted)
    const all = (await containersOn(context, host)).filter((c) => c.project !== undefined)
    const names = [...new Set(all.map((c) => c.project!))].sort()
    if (project !== undefined && !names.includes(project))
      throw unknownName('project', project, names, `On ${host}: ${joinNames(names)}.`)
    const rows = all
      .filter((c) => project === undefined || c.project === project)
      .sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1))
    const up = rows.filter((c) => c.state === 'running').length
    const head = `${host}: ${count(project === undefined ? names.length : 1, 'project')}, ${up} of ${count(rows.length, 'container')} running, read just now.`
    const { text, shown } = renderTable([head], {
      titles: ['PROJECT', 'SERVICE', 'CONTAINER', 'STATE', 'IMAGE', 'PORTS'],
      rows,
      cells: (c) => [
        c.project!,
        c.service ?? '–',
        c.name,
        describeState(c),
        c.image,
        c.ports.join(','),
      ],
    })
    return { text, data: { host, projects: names.slice(0, 60), containers: shown } }
  },
})

const sortKey = ({ project, service, name }: ContainerState) =>
  `${project} ${service ?? ''} ${name}`
