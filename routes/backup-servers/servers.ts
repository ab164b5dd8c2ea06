/** `/backup-servers`: shows the last poll, and starts jobs through the tool executor. */
import * as z from 'zod'
import { paths } from '../../lib/base/urls.ts'
import { jobKinds } from '../../lib/cluster/backups/words.ts'
import { roleToRun } from '../../lib/cluster/pbs/rights.ts'
import { type Caller, covers } from '../../lib/safety/accounts/auth.ts'
import { type ServersPage, serversJson, serversText } from '../../views/backup-servers/servers.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import { actionDone } from '../cluster/schemas.ts'
import type { AppContext } from '../context.ts'
import { text } from '../http/fields.ts'
import { pageTypes, type Route, route } from '../http/route.ts'
import * as files from './files.ts'
import * as schemas from './schemas.ts'

export const readServers = (
  { backupServers, clock, incidents, tools }: AppContext,
  caller: Caller,
): ServersPage => ({
  now: clock.now(),
  servers: backupServers.list(),
  thresholds: incidents.thresholds.of,
  running: tools
    .running()
    .filter(({ tool }) => tool.startsWith('backup_server_'))
    .map(({ label }) => label),
  mayRun: ({ condition, reading }, what) =>
    covers(caller.scope, 'operate') &&
    condition === 'online' &&
    !roleToRun(reading!.permissions, what),
})

const list = route(
  {
    method: 'get',
    path: paths.backupServers(),
    scope: 'view',
    summary: 'The Proxmox Backup Servers with their datastores, jobs and groups.',
    response: schemas.servers,
    types: pageTypes,
    movedTo: paths.backupServerPanels,
  },
  ({ caller, send }, app) => {
    const page = readServers(app, caller)
    return send({
      text: () => serversText(page),
      json: () => serversJson(page),
    })
  },
)

const act = (action: 'run' | 'verify', summary: string, body: () => z.ZodType<object>): Route =>
  route(
    {
      method: 'post',
      path: paths.backupServerAction(':server', action),
      scope: 'operate',
      summary,
      params: { server: 'Its name in jarvis.yaml.' },
      body,
      response: actionDone,
      outcomes: actionOutcomes,
    },
    async ({ c, caller, params, body: fields }, app) => {
      const request = { tool: `backup_server_${action}`, args: { ...fields, ...params }, caller }
      const result = await app.tools.call({ ...request, waitMs: patienceFor(c) })
      return answerAction(c, result, () => '', paths.backupServerPanels())
    },
  )

export const routes = (): Route[] => [
  list,
  act('run', 'Runs a job of a backup server, or the garbage collection of a datastore.', () =>
    z.strictObject({ kind: z.enum(jobKinds), id: text(64) }),
  ),
  act('verify', 'Verifies the failed backups of a datastore again.', () =>
    z.strictObject({ datastore: text(64) }),
  ),
  files.browse,
  files.download,
]
