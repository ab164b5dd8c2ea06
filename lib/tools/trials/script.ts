/** Runs a script in a guest as a trial. Its kind is in lib/jobs/trials/script/. */
import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import { isPlainPath } from '../../base/sanitize.ts'
import { keyIn } from '../../base/sites.ts'
import { USUAL_MINUTES } from '../../jobs/trials/script/plan.ts'
import { defineActionTool, type PreparedAction, type ToolContext } from '../define-tool.ts'
import { vmidInput } from '../guests/target.ts'
import { unitInput } from '../inside/unit-restart.ts'
import { RUNS_COMMAND } from '../presets.ts'
import { prepareChange } from './prepare.ts'

const LONGEST_SCRIPT = 6000
export const MOST_MINUTES = 15

/** An admin must see exactly what runs. The brackets stand around a masked password. */
const UNREADABLE = /[^\P{Cc}\n\t]|[\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}⟦⟧]/u

const readable = (most: number): z.ZodString =>
  z
    .string()
    .min(1)
    .max(most)
    .refine(
      (text) => !UNREADABLE.test(text),
      'expected no invisible characters and no masked password; read a password from its file',
    )

export const scriptShape = () => ({
  purpose: readable(200).meta({ description: 'For the owner, at most 200 characters.' }),
  script: readable(LONGEST_SCRIPT).meta({
    description: 'Runs as root under bash -e, without input.',
  }),
  keep: z
    .array(
      z
        .string()
        .overwrite((path) => path.replace(/(?<=.)\/+$/, ''))
        .refine(isPlainPath, 'expected an absolute path, without .. or wildcards'),
    )
    .max(10)
    .optional()
    .meta({ description: 'The folders and files that it changes.' }),
  minutes: z
    .int()
    .min(1)
    .max(MOST_MINUTES)
    .optional()
    .meta({ description: `Default: ${USUAL_MINUTES}.` }),
  onlyLooks: z.boolean().optional().meta({ description: 'No cure: only return its output.' }),
  mayLoseData: z.boolean().optional().meta({
    description:
      'It deletes or replaces a database, or changes data in another machine. Needs an admin.',
  }),
})

const findFailingService = ({ incidents, site }: ToolContext, vmid: number): string | undefined =>
  (incidents?.active() ?? [])
    .filter(({ object }) => object === keyIn(site, keyOf('guest', vmid)))
    .flatMap(({ outage }) => outage?.diagnoses ?? [])
    .find(({ service }) => service)?.service?.name

export const guestScript = defineActionTool({
  name: 'guest_script',
  title: 'Run a script in a guest',
  description:
    'Runs a cure in a VM or unprivileged container, behind a snapshot. Starts and checks the service, and puts the kept folders back if it still fails or data is gone: see job_status. Needs approval.',
  topic: 'guests',
  scope: 'admin',
  proof: 'the job runs; it checks the services and compares the files afterwards',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'a script can do anything in its guest' },
    taint: 'always',
    ...RUNS_COMMAND,
    hiddenFromViewers: 'contents',
    exemptions: ['as mandated'],
  },
  joinsRepair: true,
  words: {
    action: 'Run a script in {label}',
    button: 'Run the script',
    event: 'script in',
    tag: 'running a script',
    noun: 'Script',
    doing: 'running a script',
    afterFailure: 'The page of its job says which state it has left.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      ...scriptShape(),
      service: unitInput.optional().meta({ description: 'The failing unit or container.' }),
    }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, ...args }, onBehalfOf): Promise<PreparedAction> {
    const { mandate } = onBehalfOf
    const service = args.service ?? findFailingService(context, vmid)
    const script = { ...args, service, mandate: mandate?.job }
    const prepared = await prepareChange(context, { vmid, service, script }, onBehalfOf)
    if (mandate && args.mayLoseData)
      prepared.notForMachines =
        'Only an admin can approve a script that may lose data. Propose it in your report.'
    return prepared
  },
})
