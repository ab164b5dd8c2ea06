/** Gives a model the mandate to run scripts in one guest, for one outage. Its work is in lib/assistant/investigations/. */
import * as z from 'zod'
import { dollars } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { describePowers, FIX_MINUTES, FIX_USD } from '../../base/tools/model-permissions.ts'
import { paths } from '../../base/urls.ts'
import { seeGuest } from '../../jobs/steps/guest-mark.ts'
import { planWholeGuest } from '../../jobs/trials/script/plan.ts'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { jobRequester } from '../environments/target.ts'
import { vmidInput } from '../guests/target.ts'
import { reachGuest } from '../inside/reach.ts'
import { ADMIN_CHANGE } from '../presets.ts'
import { clusterJobsOf } from '../start-job.ts'
import { planReturn } from '../trials/revert-return.ts'
import { pagesOf } from './pages.ts'

const MOST_USD = 20
const UNCOVERED = 'Its backup leaves files out, so a person has to approve the work of a model.'

export const incidentModelFix = defineActionTool({
  name: 'incident_model_fix',
  title: 'Let a model fix an outage',
  description: `Lets a model run scripts as root in the guest of an outage, for ${FIX_MINUTES} minutes and a sum of money. Only an admin in person can request it.`,
  topic: 'guests',
  scope: 'admin',
  hidden: true,
  proof: 'the job runs; each of its scripts is judged',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'a model gets root in the guest' },
    taint: 'if suspicious',
    ...ADMIN_CHANGE,
    exemptions: ['as mandated'],
  },
  words: {
    action: 'Let a model fix the outage in {label}',
    button: 'Let it fix the outage',
    event: 'work of a model in',
    noun: 'Work of a model',
    doing: 'being handed to a model',
    afterFailure: 'See the incident.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      incident: z.int().min(1),
      usd: z.number().min(0.1).max(MOST_USD).optional(),
    }),
  // Under the key of the guest, its incidents would take the call for a repair.
  key: ({ vmid }) => keyOf('work', vmid),
  async prepare(context, { vmid, incident, usd = FIX_USD }, onBehalfOf): Promise<PreparedAction> {
    const { modelFixes } = await pagesOf(context)
    const { clusterJobs: services, site } = clusterJobsOf(context)
    const { label, ref, targets } = await reachGuest(context, vmid)
    const { mark } = await seeGuest(site, ref)
    const at = { services, site, guest: { label, ref, mark } }
    const way = await planWholeGuest({ ...at, planReturn: () => planReturn(context, ref, []) })
    const { title, id, side } = modelFixes.requireFixer()
    const isStanding = onBehalfOf.mandate !== undefined
    const money = side === 'paid' ? ` and about ${dollars(usd)}` : ''
    const secures = way.saveTo ? `backs the guest up to ${way.saveTo}` : 'takes a snapshot'
    const request = { incident, site: site.id, vmid, usd, isStanding }
    const isUncovered = isStanding && way.leftOut.length > 0
    let job: number | undefined
    return {
      label,
      targets,
      fingerprint: [label, id, way.saveTo, way.losses].join('|'),
      whyNot: isUncovered ? UNCOVERED : await modelFixes.whyNot(request),
      notForMachines: isStanding
        ? undefined
        : 'Only an admin in person can give a model this right.',
      plan: {
        title: `Let ${title} fix the outage in ${label}`,
        button: `Let ${title} fix it`,
        before: `${label} has an outage.`,
        summary: `For at most ${FIX_MINUTES} minutes${money}, ${title} runs scripts in ${label} without further questions. Jarvis first ${secures}, and undoes each script that does not help, as far as it has copied its folders. You can watch each script on the incident, and STOP ends the work.`,
        calls: [`let ${title} call guest_script in ${label}`],
        expected: 'The application works again.',
        undo: 'Undo on the incident, or a rollback of the guest, for a day',
        goes: 'The services of the guest may be interrupted',
        warnings: [
          describePowers(title, label),
          'Nothing undoes what a script does over the network.',
          ...way.losses.map((loss) => `${loss}.`),
        ],
      },
      async run() {
        job = modelFixes.start(request, { ...jobRequester(onBehalfOf), scope: 'admin' }).id
        return { outcome: Promise.resolve({ result: 'ok' }) }
      },
      readBack: async () =>
        job === undefined
          ? { asExpected: false, text: 'No job was started.' }
          : {
              asExpected: true,
              job,
              text: `${title} is working on it. See ${paths.incident(incident)}.`,
              data: { job, url: paths.incident(incident) },
            },
    }
  },
})
