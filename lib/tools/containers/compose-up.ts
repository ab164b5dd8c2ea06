/**
 * Runs `docker compose up` for a project that the host already knows, with the files that it was
 * started with. No path comes from the caller.
 */
import * as z from 'zod'
import { minutes } from '../../base/clock.ts'
import { composeWords } from '../../cluster/inside/compose.ts'
import {
  defineActionTool,
  type PreparedAction,
  type ReadBack,
  type ToolContext,
} from '../define-tool.ts'
import { joinNames } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import { changeOf, findProject } from './compose-project.ts'
import {
  containersOn,
  describeState,
  findHost,
  hostInput,
  outcomeOf,
  runEngine,
  steadyState,
} from './engine.ts'

/** Images may have to be pulled. */
const TIME_LIMIT_MS = minutes(10)

export const projectInput = z
  .string()
  .regex(/^[a-z0-9][a-z0-9_-]{0,63}$/, 'expected the name of a compose project')
  .meta({ description: 'Name of the compose project.' })

export const composeUp = defineActionTool({
  name: 'compose_up',
  title: 'Start a compose project',
  description:
    'Runs docker compose up -d for an existing project: starts stopped containers and recreates those whose configuration changed. Needs approval.',
  topic: 'containers',
  scope: 'operate',
  proof: 'every container of the project is running or has exited with code 0',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'containers are recreated from the current compose file',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Bring up {label}',
    button: 'Bring up',
    event: 'compose up of',
    noun: 'Compose up',
    doing: 'being started with compose',
    afterFailure: 'See compose_ps.',
  },
  tasks: [],
  input: () => z.strictObject({ host: hostInput, project: projectInput }),
  key: ({ host, project }) => `compose/${host.toLowerCase()}/${project}`,
  async prepare(context, { host: wanted, project }): Promise<PreparedAction> {
    const host = findHost(context, wanted)
    const found = await findProject(context, host, project)
    const { files, envFiles, containers } = found
    const { recreated, whyNot, fingerprint } = await changeOf(context, host, found)
    const words = composeWords(found)
    const label = `${project} on ${host}`
    return {
      label,
      targets: [{ kind: 'container', id: `${host}/${project}` }],
      fingerprint: [words, fingerprint, containers.map((c) => c.id + steadyState(c.state))].join(
        '|',
      ),
      plan: {
        before: `${label}: ${containers.map((c) => `${c.name} ${describeState(c)}`).join('; ')}.`,
        calls: [`ssh ${host} docker ${[...words, 'up', '-d'].join(' ')}`],
        expected: `Every container of ${label} is running or has exited with code 0.`,
        undo: 'none; restore the old compose file and run compose up again',
        goes:
          recreated.length > 0
            ? `Data outside volumes is lost in containers that are recreated: ${joinNames(recreated)}`
            : 'Only a container whose image was built or pulled anew is recreated, and loses its data outside volumes',
        stays: 'Volumes, and containers whose configuration is unchanged',
        checked: [
          `Compose files: ${files.join(', ')}`,
          `Files with variables: ${envFiles.join(', ') || '.env, if there is one'}`,
        ],
      },
      whyNot,
      run: async ({ stopped }) => ({
        outcome: runEngine(context, host, [...words, 'up', '-d'], {
          timeoutMs: TIME_LIMIT_MS,
          signal: stopped,
        }).then(outcomeOf),
      }),
      readBack: (_since, retry) => readBack(context, { host, project, label }, retry),
    }
  },
})

type ProjectTarget = { host: string; project: string; label: string }

const readBack = (
  context: ToolContext,
  { host, project, label }: ProjectTarget,
  retry: boolean,
): Promise<ReadBack> =>
  readUntilExpected({ clock: context.clock, label, retry }, async () => {
    const all = (await containersOn(context, host)).filter((c) => c.project === project)
    const down = all.filter((c) => c.state !== 'running' && c.exitCode !== 0)
    return {
      asExpected: all.length > 0 && down.length === 0,
      text:
        down.length > 0
          ? `Not running in ${label}: ${joinNames(down.map((c) => c.name))}.`
          : `${all.length} containers of ${label} are running or have exited with code 0.`,
      data: { host, project, containers: all.map(({ name, state }) => ({ name, state })) },
    }
  })
