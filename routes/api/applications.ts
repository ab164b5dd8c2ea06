import * as z from 'zod'
import { paths } from '../../lib/base/urls.ts'
import { toApplicationJson, WAYS_BACK } from '../../lib/cluster/applications/json.ts'
import { PART_STATES, STATES } from '../../lib/cluster/applications/types.ts'
import { listWaysBack } from '../../lib/jobs/versions/ways-back.ts'
import { sendJson } from '../http/respond.ts'
import { route } from '../http/route.ts'

export const application = () =>
  z.strictObject({
    id: z.string().meta({ example: '303-home-assistant' }),
    name: z.string(),
    machine: z
      .string()
      .nullable()
      .meta({ description: 'Such as guest/303; null for an outside address' }),
    state: z.enum(STATES),
    version: z.string().nullable(),
    update: z
      .string()
      .nullable()
      .meta({ description: 'The version that waits in Home Assistant OS' }),
    waysBack: z
      .array(
        z.strictObject({
          kind: z.enum(WAYS_BACK),
          version: z.string().nullable(),
          at: z.string().nullable(),
        }),
      )
      .meta({ description: 'What Jarvis has if it breaks, the mildest first' }),
    needs: z
      .array(z.string())
      .meta({ description: 'The ids of the applications on its machine that it uses' }),
    parts: z.array(
      z.strictObject({
        kind: z.enum(['unit', 'container', 'check', 'file']),
        name: z.string(),
        state: z.enum(PART_STATES).nullable().meta({ description: 'Null for a file' }),
      }),
    ),
  })

export const listApplications = route(
  {
    method: 'get',
    path: paths.applications(),
    scope: 'view',
    // A guest chooses the names of its units, containers and files.
    taints: (c) => c.req.path,
    summary:
      'The applications that Jarvis has found, with their units, containers, checks and files.',
    response: () => z.strictObject({ applications: z.array(application()) }),
  },
  ({ c }, { applications, clusterJobs }) =>
    sendJson(c, {
      applications: applications
        .list()
        .map((one) => toApplicationJson(one, listWaysBack(clusterJobs, one))),
    }),
)
