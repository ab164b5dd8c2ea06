/** The runbook that comes with a problem: fixed steps, each an ordinary tool call. */

import type { Phrase } from '../../base/action-names.ts'
import { parseKey } from '../../base/keys.ts'
import { parseRef } from '../../base/sites.ts'
import type { ToolName } from '../../base/tools/generated.ts'
import { paths } from '../../base/urls.ts'
import type { Application } from '../../cluster/applications/types.ts'
import type { Survey } from '../../cluster/changes/services/types.ts'
import type { PastSnapshot } from '../../cluster/changes/types.ts'
import type { ClusterSnapshot } from '../../cluster/state/types.ts'
import type { Flaw } from '../diagnosis/errors/flaws.ts'
import type { AtWork } from '../diagnosis/presence/signs.ts'
import type { Suspect } from '../diagnosis/record.ts'
import type { Finding, FindingButton } from '../problems/types.ts'
import type { OutageDecision, StepKind } from './decide.ts'

type Found = Finding & { kind: string }
export type AnyStep = { tool: string; args: Record<string, unknown> }
export type RepairStep = {
  tool: ToolName
  args: Record<string, unknown>
  /** The next step does not wait for it. Needs `overWithinMs`, because only the end of the problem proves it. */
  isDetached?: boolean
}

/** What is known about the guest of a problem. Times in ms. */
export type GuestFacts = {
  now: number
  timeZone: string
  /** The newest first. */
  snapshots(): readonly PastSnapshot[]
  /** The checks have passed in a copy of it since the problem came. */
  workingBackup(): { volid: string; at: number } | undefined
  hasFailedTest(volid: string): boolean
  /** Jarvis depends on it, so the policy forbids a restore over it. */
  isVital(): boolean
  /** Undefined unless it is protected, or that is unknown. */
  whyProtected(): string | undefined
}

/** What a runbook may look at besides its problem. */
export type RepairScene<Problem = Found> = {
  snapshot: ClusterSnapshot
  /** In ms. Default: the time of the snapshot. */
  now?: number
  /** When the problem last came (ms). It stands in for the `since` of a problem that has none. */
  seenSince?: number | undefined
  /** The last action on the object, if a person has taken it. `endedAt` (ms) is the present while it runs. */
  personsAction?: { endedAt: number; isRunning: boolean } | undefined
  /** When the last trial on the object ended (ms), if it was an Undo after which the application did not work. */
  failedAfterUndoAt?: number | undefined
  /** Somebody works in the guest, and a package manager runs there. */
  atWork?: AtWork | undefined
  isInstalling?: boolean | undefined
  /** Everything that is wrong now with the same object. */
  problems: readonly Problem[]
  problemsOf?: ((object: string) => readonly Problem[]) | undefined
  /** The runbooks that were carried out in vain since the problem came. `hasFailed`: one of their steps has failed. */
  tried?: readonly { runbook: string; hasFailed: boolean }[] | undefined
  /** The steps of those runbooks, and the steps that were just refused. */
  spentSteps?: readonly AnyStep[] | undefined
  /** When Jarvis takes these steps unless somebody answers (ms), if it has announced them. */
  answerDueAt?(steps: readonly AnyStep[]): number | undefined
  /** The suspects whose revert `decideStep` offers now, the likeliest first. */
  toRevert?: readonly Suspect[] | undefined
  /** Two restarts of its service have each ended the problem only for a while. */
  keepsRelapsing?: boolean | undefined
  guest?: GuestFacts | undefined
  /** That of the guest or node of the problem. */
  survey?: Survey | undefined
  applications?: readonly Application[] | undefined
  /** The address that wakes a node: configured or learnt. */
  macOf?: ((node: string) => string | undefined) | undefined
}

export type RepairWords = {
  action: string
  phrase: Phrase
  why?: string | undefined
  /** If the step helps, the recovery names this cause in place of the first suspect. */
  past?: string | undefined
  /** It continues the subject of the alert that offers the step. */
  news?: string
}

/** How the tries of a repair are counted. */
export type Tries = {
  /** It only starts what is down, so Jarvis repeats it with growing pauses. */
  losesNothing?: boolean | undefined
  /** Jarvis takes the step at most this often by itself. */
  mostTries?: number | undefined
  /** Tries before this time (ms) met other conditions, so they do not count. */
  countsFrom?: number | undefined
  /** It stays the next step although it has failed, because the harsher ones cannot help yet. */
  staysNext?: boolean | undefined
  /** It loses what the guest has written since this time (ms). */
  losesSince?: number | undefined
  /** What the log of its service proves now, and the id of the faulty file's content. */
  flaw?: Flaw | undefined
  faultyVersion?: string | undefined
}

/**
 * After the steps, while the problem lasts. `starting`: it is worth waiting for. `other-cause`: the steps
 * have done their part.
 */
export type RepairOutcome = 'starting' | 'other-cause' | undefined

export type Repair = {
  /** `start-guest` */
  name: string
  /** `Start it again`, as shown on pages. */
  title: string
  /** What it does, for sentences, unless `words` says it. Without either, sentences quote the title. */
  phrase?: Phrase
  /** When it runs, in words. */
  when: string
  /** The tools that its steps may call. */
  tools: readonly ToolName[]
  /**
   * The steps for this problem. Undefined: it is not for it, or a person should look first. Pure, and
   * only from what Proxmox, the kernel or systemd report themselves.
   */
  steps(problem: Found, scene: RepairScene): RepairStep[] | undefined
  /**
   * How long the problem may last after the last step (ms). Unset: the check of the last tool is the
   * proof, because the reading behind the problem is only repeated much later.
   */
  overWithinMs?: number | undefined
  /** `action` names its result, on its button; `why` is a sentence. Without them, the rule advises. */
  words?(problem: Found, scene: RepairScene, decision?: OutageDecision): RepairWords | undefined
  /** Its steps always have this tier, although its tools allow a lower one. */
  tier?: 'RED'
  /** It acts on the whole guest of its problem, so an application on a node does without it. */
  needsGuest?: boolean | undefined
  /** It never starts by itself, unless `isProved` says so. */
  needsClick?: boolean | undefined
  /** Its steps take back the proved cause, so an admin may allow them for the case that nobody answers. */
  isProved?(problem: Found, scene: RepairScene): boolean
  /** It only starts what is down, so Jarvis repeats it with growing pauses. */
  losesNothing?: boolean | undefined
  /** It has the main button, while Jarvis goes on with the earlier steps that it may take by itself. */
  leads?: boolean | undefined
  /** It has a second button while a milder repair is the next step. */
  isAlternative?: boolean | undefined
  /** What lib/incidents/repairs/decide.ts goes by. Default: `choice` with `needsClick`, and else `routine`. */
  does?: StepKind | ((problem: Finding) => StepKind)
  /** For this problem, it moves ahead of the reboot in its sequence. */
  precedesReboot?(problem: Finding): boolean
  /** It takes the place of `losesNothing`. */
  tries?(problem: Found, scene: RepairScene): Tries
  outcome?(problem: Finding, steps: readonly AnyStep[]): RepairOutcome
  /** Once it has run in vain, the next repair takes its place. */
  isTriedOnce?: boolean | undefined
  /** It leaves its object alone, and finds what the next repair needs. */
  isPreparation?: boolean | undefined
  /** For the manual: whether it has repaired the fault on a real node. */
  onRealNode: `${'yes' | 'no' | 'in part'}${string}`
}

export const vmidOf = ({ object }: Pick<Finding, 'object'>): number => Number(parseKey(object).ref)

/** Returns the argument with which a tool names the guest or node that has this key. */
export const toMachineArgs = (key: string): { vmid: number } | { node: string } => {
  const { kind, ref } = parseKey(key)
  return kind === 'node' ? { node: ref } : { vmid: Number(ref) }
}

export const nodeOf = ({ object }: Finding): string | undefined => {
  const { kind, ref } = parseKey(object)
  return kind === 'node' ? ref : undefined
}

/** One step on the node of the problem; `more` takes its detail, such as a unit or a card. */
export const onNode =
  (tool: ToolName, more: (detail: string) => Record<string, unknown> = () => ({})) =>
  (problem: Finding): RepairStep[] | undefined => {
    const node = nodeOf(problem)
    return node === undefined
      ? undefined
      : [{ tool, args: { node, ...more(problem.detail ?? '') } }]
  }

const GUEST_BUTTONS = {
  start: { tool: 'guest_start', pathOf: (ref) => paths.guestAction(ref, 'start') },
  backup: { tool: 'guest_backup', pathOf: (ref) => paths.guestAction(ref, 'backup') },
  unlock: { tool: 'guest_unlock', pathOf: (ref) => paths.guestAction(ref, 'unlock') },
  addToJob: { tool: 'backup_job_add', pathOf: (ref) => paths.backupAction(ref, 'add-to-job') },
  test: { tool: 'backup_test', pathOf: (ref) => paths.backupAction(ref, 'test') },
} satisfies Record<string, { tool: ToolName; pathOf(ref: string): string }>

/** `ref` names the guest with its site. */
export const buildGuestButton = (
  text: string,
  verb: keyof typeof GUEST_BUTTONS,
  ref: string,
): FindingButton => {
  const { tool, pathOf } = GUEST_BUTTONS[verb]
  const { site, name } = parseRef(ref)
  const vmid = Number(name)
  return {
    text,
    path: pathOf(ref),
    call: { tool, args: site ? { vmid, cluster: site } : { vmid } },
  }
}
