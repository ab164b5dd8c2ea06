/** Shows the newest log lines of a container; stdout and stderr are merged by time. */

import * as z from 'zod'
import { count } from '../../base/format.ts'
import { LOG_SCOPE } from '../../base/mask/log-access.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { DEFAULT_LINES, linesInput } from '../find-target.ts'
import { renderLog } from '../text-table.ts'
import {
  containerInput,
  describeState,
  engineError,
  findContainer,
  findHost,
  hostInput,
  runEngine,
} from './engine.ts'

export const dockerLogs = defineReadOnlyTool({
  name: 'docker_logs',
  title: 'Log of a container',
  description: 'Reads the newest log lines of a container on a configured Docker host.',
  topic: 'containers',
  scope: LOG_SCOPE,
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the log of a container' },
    taint: 'always',
  },
  input: () =>
    z.strictObject({
      host: hostInput,
      container: containerInput,
      lines: linesInput.optional(),
    }),
  read: async (context, { host: wanted, container, lines = DEFAULT_LINES }) => {
    const host = findHost(context, wanted)
    const found = await findContainer(context, host, container)
    const done = await runEngine(context, host, [
      'logs',
      '--timestamps',
      '--tail',
      String(lines),
      found.name,
    ])
    if (done.code !== 0 && !done.truncated) throw engineError(host, done)
    const entries = [...parseLines(done.stdout), ...parseLines(done.stderr)]
      .sort((a, b) => (a.at < b.at ? -1 : a.at > b.at ? 1 : 0))
      .slice(-lines)
    const cut = done.truncated ? ' The output was too long and is truncated.' : ''
    return renderLog(
      `Log of ${found.name} on ${host} (${describeState(found)}): ${count(entries.length, 'line')}, newest last, times in UTC.${cut}`,
      entries.map(({ at, text }) => (at ? `${at.slice(5, 19).replace('T', ' ')} ${text}` : text)),
      { host, container: found.name, state: found.state },
    )
  },
})

type Line = { at: string; text: string }

/** Docker prefixes each line with its time. A line without one belongs to the line above. */
const parseLines = (output: string): Line[] => {
  let at = ''
  return output.split('\n').flatMap((line) => {
    if (line === '') return []
    const [, time, text] = /^(\d{4}-\d\d-\d\dT\S{8,30}) ?(.*)$/s.exec(line) ?? []
    if (time !== undefined) at = time
    return [{ at, text: text ?? line }]
  })
}
