/** Up to schema 52, these facts were stored only in sentences. */
import type {
  ActionFacts,
  EndCause,
  JobFacts,
  LoggedAction,
  Progress,
} from '../base/account/facts.ts'
import { keyOf } from '../base/keys.ts'

export const formerActionFacts = (text: string): ActionFacts => {
  const job = / See \/jobs\/(\d+)\.$/.exec(text)?.[1]
  if (job) return { job: Number(job) }
  const doubt = text.split(': The task succeeded, but: ')[1]
  return doubt ? { seen: doubt, isInDoubt: true } : { seen: /^[\w -]+ done: (.*)/s.exec(text)?.[1] }
}

type JobRow = { kind: string; state: string; text: string | null; left_behind: string | null }

export const formerJobFacts = ({ kind, state, text, left_behind }: JobRow): JobFacts => {
  if (text?.startsWith('Jarvis was restored from a backup')) return { code: 'restored' }
  if (text?.endsWith('The problem persists.')) return { code: 'persists' }
  // A restore test without a result offered to be repeated.
  const hasResult = kind === 'restore-test' && !left_behind?.includes('"followUp"')
  return hasResult && state === 'failed' ? { code: 'bad-backup' } : {}
}

export const formerStepFacts = (text: string): { hasFailed?: true } =>
  text.startsWith('failed:') ? { hasFailed: true } : {}

export const formerLoggedAction = (text: string): LoggedAction => {
  const [, name = text, outcome = 'running'] =
    /^(.+): (begun|done|warnings|failed|stopped|unknown)$/.exec(text) ?? []
  return { name, outcome: outcome as Progress }
}

export const formerEndCause = (endedBy: string): EndCause => {
  if (endedBy === 'by itself') return { is: 'itself' }
  const into = /^merged into incident #(\d+)/.exec(endedBy)?.[1]
  if (into) return { is: 'merged', into: Number(into) }
  const [, who, action] = /^(.+?): (.+)$/.exec(endedBy) ?? []
  return who && action ? { is: 'action', who, actions: [action] } : { is: 'moot', why: endedBy }
}

/** Up to schema 55, the checks of an outage were the labels of the first lines of its evidence. */
export const formerOutage = (
  kind: string,
  evidence: readonly { label: string }[],
): { checks: string[]; diagnoses: [] } | undefined => {
  if (kind !== 'check.down') return undefined
  const labels = evidence.map(({ label }) => label)
  const end = labels.findIndex((label) =>
    ['Cause', 'Runs as', 'Affected services', 'Recent update', 'Same name'].includes(label),
  )
  return { checks: end < 0 ? labels : labels.slice(0, end), diagnoses: [] }
}

type Placed = { vmid?: number; machine?: string }
type Needs = { errorIn?: Placed; failedNeed?: Placed; doubtfulNeed?: Placed }

/** Release 0.5.0 named the guest of a suspect or of a need by its VMID. */
export const withMachineKeys = <Outage extends { suspects?: Placed[]; diagnoses?: Needs[] }>(
  outage: Outage,
): Outage => {
  const { suspects = [], diagnoses = [] } = outage
  const needs = diagnoses.flatMap((one) => [one.errorIn, one.failedNeed, one.doubtfulNeed])
  for (const one of [...suspects, ...needs]) {
    if (one?.vmid === undefined) continue
    one.machine = keyOf('guest', one.vmid)
    delete one.vmid
  }
  return outage
}
