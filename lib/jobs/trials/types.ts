/** A trial is one attempt at a repair or an update: keep, change, judge, and undo if it is broken. `kinds.ts` lists its kinds. */

import type { AppError } from '../../base/errors.ts'
import type { Left } from '../../base/job.ts'
import type { JobResult } from '../../base/sentences/facts.ts'
import type { Application } from '../../cluster/applications/types.ts'
import type { DataRollback } from '../../cluster/changes/data/inspect.ts'
import type { Change, FaultyFile, FileVersion, RevertDiff } from '../../cluster/changes/types.ts'
import type { ServiceOwner } from '../../cluster/inside/types.ts'
import type { Machine } from '../../cluster/machine.ts'
import type { Backup } from '../backups/plan.ts'
import type { Jobs } from '../jobs.ts'
import type { Goal } from '../judge/goal.ts'
import type { Verdict } from '../judge/verdict.ts'
import type { Room } from '../steps/guard.ts'
import type { ApprovedGuest, GuestMark } from '../steps/guest-mark.ts'
import type { InSite, JobSite, Step } from '../steps/types.ts'
import type { JobStep, WindUpContext } from '../types.ts'
import type { ProjectData } from '../updates/images/types.ts'
import type { UpdateServices } from '../updates/services.ts'
import type { RequestedScript } from './script/types.ts'

export type MarkedGuest = ApprovedGuest & { mark: GuestMark }

export type InGuest = {
  services: UpdateServices
  site: JobSite
  /** Stored jobs have this name for a node too. Only a guest that the API has shown has a mark. */
  guest: { label: string; ref: Machine; mark?: GuestMark | undefined }
}

export type TrialPlace = Pick<InGuest, 'site'> & { guest: Pick<InGuest['guest'], 'label' | 'ref'> }

/** How the whole guest is kept: in a backup on `saveTo`, or else in a snapshot. `losses` are for the card. */
export type WayOfReturn = {
  /** The guest gets neither, which the card says. */
  isUnsecured?: boolean
  /** The sentence that says why not. */
  why?: string
  saveTo: string | undefined
  room: Room[]
  leftOut: string[]
  losses: string[]
}

/** A missing version means that there is no file. The content of `to` is in `backup`, or else in the copies. */
export type FileWrite = {
  path: string
  from: FileVersion | undefined
  to: FileVersion | undefined
  backup?: string | undefined
  /** The first line that a revert changes. */
  line?: number
}

export type Edit = { path: string; passage: string; replacement: string }

/** `path` has no link in it. With `source`, the edits apply to that kept version of the file. */
export type EditedFile = {
  path: string
  exists: boolean
  edits: Edit[]
  source?: string | undefined
}

/** The arguments of the tool. `changes` has those of all kinds, the earliest first. */
export type TrialRequest = InGuest & {
  changes: readonly Change[]
  packages?: readonly string[] | undefined
  lines?: readonly number[] | undefined
  /** An open problem suspects these files. */
  faulty?: readonly FaultyFile[]
  /** The job whose change is undone. */
  undo?: number | undefined
  jobs: Pick<Jobs, 'find' | 'list' | 'saved'>
  /** The deleted containers of the application of `service` are created again. */
  recreate?: boolean | undefined
  /** `packages` are installed once more. Without any, an interrupted installation is finished. */
  reinstall?: boolean | undefined
  /** These paths go back to the baseline. */
  differences?: readonly string[] | undefined
  /** These lines of the running state block traffic, and are removed. */
  rules?: readonly string[] | undefined
  lock?: string | undefined
  backup?: string | undefined
  service?: ServiceOwner | undefined
  files?: readonly EditedFile[] | undefined
  restart?: Pick<Application, 'id' | 'name' | 'services'> | undefined
  /** The restart of Docker brings the containers of `restart` back. */
  viaDocker?: boolean | undefined
  script?: RequestedScript | undefined
  /** The newest comes first. */
  findBackups(): Promise<Backup[]>
  /** `data` is where its changed containers write. */
  planReturn(data: readonly ProjectData[]): Promise<WayOfReturn>
}

/**
 * How the job starts a service after the change and after the return. `compose` creates a container anew if its
 * Compose files ask for that. With `none`, the kind starts the service itself, and the job only judges it.
 */
export type ServiceStart = ServiceOwner & {
  how: 'restart' | 'compose' | 'none'
  /** An edit pulls missing images, and starts these new services of the project. Its undo drops them. */
  adds?: string[] | undefined
  drops?: string[] | undefined
  /** The trial removes or restores this Compose file, so it counts while it exists, whatever the container's labels say. */
  override?: string | undefined
}

/** What a `restarted` service has overwritten is written again. */
export type TrialReadBack = { restarted: readonly ServiceStart[]; isUndone?: boolean }

export type PlannedPart<Part> = {
  /** Plain JSON without secrets. It is stored with the job, and an approval ends when it changes. */
  part: Part
  /** An approval goes by this instead, if the part also holds what varies without changing the plan. */
  identity?: unknown
  /** The heading of the card, without the guest: `Revert /etc/caddy/Caddyfile`. */
  title: string
  button?: string | undefined
  /** Whole sentences that say what happens, and how the present state is kept. */
  summary: string
  calls: string[]
  starts: ServiceStart[]
  /** It only sets aside a lock file that is older than the boot, which undoes nobody's work. */
  isLeftFromBoot?: boolean
  /** Its change stays even if the application still fails. */
  stays?: boolean | undefined
  /** These checks of other machines must still pass. */
  checks?: string[]
  /** These services are uninstalled, so their end is no fault. */
  removes?: string[]
  /** A former program returns, so its data is compared before and after its start. */
  going?: DataRollback | undefined
  warnings?: string[]
  /** What may be lost, without a full stop. It makes the card red. */
  goes?: string | undefined
  /** Only a part that loses nothing and opens no access has this. It names each change, the same way each time. */
  takesBack?: string[] | undefined
  /** The card shows admins how these versions differ. */
  differences?: RevertDiff[]
  /** The card shows these lines in full. */
  listings?: { title: string; lines: string[]; isDiff?: true; isScript?: true }[]
}

export type PlannedTrialPart = PlannedPart<unknown> & { kind: string }

/** `folder` is where this job may set files aside in the guest. */
export type TrialRun = InGuest & {
  step: Step
  folder: string
  /** With the button Undo, this is the job that has made the change. */
  earlier?: Pick<Step, 'job' | 'savedBy'>
}

/** A job that has ended badly can only read what its steps have stored. */
export type EndedRun = Omit<TrialRun, 'step'> & { step: Pick<Step, 'job' | 'savedBy'> }

/** The stages of a trial. By them, `recall` finds what a step has stored, whatever its kind calls that step. */
export const FETCH = 'Download'
export const KEEP = 'Keep the present state'
export const CHANGE = 'Make the change'
export const START = 'Start the services'
export const CHECK = 'Check the services'
export const RETURN = 'Return if it has not helped'
export const ROLL_BACK = 'Roll back'
export const RESULT = 'Result'

/** A trial runs the stages that have an entry. Stored jobs resume by the `name`, which is that of the stage by default. */
export type TrialSteps = Record<string, Partial<Omit<JobStep<unknown>, 'run'>> | undefined>

export const CANNOT_UNDO = 'Jarvis cannot undo its change.'

/**
 * Jarvis may die at any point, so each function must bear being called again. What concerns the whole trial, such as
 * its steps, its verdict and its result, is asked of the kind of its first part.
 */
export type TrialKind<Part> = {
  steps?(part: Part): TrialSteps
  /** It asks for the approval itself before it does harm, so that a change which has begun is still judged. */
  continuesAfterAbsence?: boolean
  /**
   * Only reads. Returns undefined if the request has nothing of this kind, and refuses by throwing `conflict`.
   * A kind without this function is planned by a tool of its own.
   */
  plan?(request: TrialRequest): Promise<PlannedPart<Part> | undefined>
  /** Downloads what the change needs, and names it. Undefined means that there is nothing to change. */
  fetch?(run: TrialRun, part: Part): Promise<string | undefined>
  /** Changes nothing that a service reads. Returns a sentence that says where the present state is kept. */
  keep?(run: TrialRun, part: Part): Promise<string>
  /** A text that it returns says what it has done. */
  change?(run: TrialRun, part: Part): Promise<unknown>
  /** Makes the change take effect, once all parts are changed. It may return a text too. */
  start?(run: TrialRun, part: Part): Promise<unknown>
  /** A fault of `change` or `start` leads back, and any other error ends the job. By default, each error is a fault. */
  isFault?(error: AppError): boolean
  /** Asks the judge in a trial that has no goal. Undefined means that a fault has decided already. */
  judge?(run: TrialRun, part: Part): Promise<Verdict | undefined>
  /** Has the last word after the judge. */
  confirm?(run: TrialRun, verdict: Verdict, part: Part): Promise<Verdict>
  /** Takes back only what `change` has done, also half of it. It may return a sentence for the result. */
  undo?(run: TrialRun, part: Part): Promise<string | undefined>
  /** Returns the files that have lost the change. */
  readBack?(run: TrialRun, part: Part, options: TrialReadBack): Promise<string[]>
  /** Returns a sentence if this part is not undone, although its kind has an undo. */
  whyStays?(run: TrialRun, part: Part): string | undefined | Promise<string | undefined>
  /** Lists the services, as `KIND:NAME`, that `change` and `undo` may stop. The job starts them even if the change fails. */
  listStopped?(part: Part): string[]
  /** Starts what `change` has started itself, once all parts are undone. */
  startAgain?(run: TrialRun, part: Part): Promise<void>
  /** Takes the whole guest back, unless `undo` has helped. */
  rollBack?(run: TrialRun, part: Part): Promise<void>
  /** Asks the judge after the stage `RETURN` or `ROLL_BACK`, which makes sense if the machine has worked before. */
  judgeReturn?(run: TrialRun, part: Part, stage: string): Promise<Verdict>
  /** Runs after a failure, a cancellation or STOP. What it returns replaces the usual account of what is left. */
  windUp?(run: EndedRun, part: Part, context: WindUpContext<unknown>): Promise<Left | undefined>
  /** Runs once the change has helped. It may return a sentence for the result. */
  finish?(run: TrialRun, part: Part): Promise<string | undefined>
  /** Replaces the result of a repair, whether or not the change has stayed. Throws if the job has failed. */
  conclude?(run: TrialRun, part: Part): Promise<string>
  /** Gives that result as fields, from which pages and messages word it. */
  result?(saved: Pick<Step, 'savedBy'>, part: Part): JobResult | []
}

export type TrialInput = InSite & {
  guest: InGuest['guest']
  title: string
  /** When it was approved (ms). */
  at: number
  /** The folder of the guest for what the job replaces. Default: `KEPT_IN`. */
  keptIn?: string
  /** They are kept and changed in this order, and undone in reverse. */
  parts: { kind: string; part: unknown }[]
  starts: ServiceStart[]
  removes?: string[]
  going?: DataRollback | undefined
  /** An update has no goal. Nor has a guest that stays off, which is not judged. */
  expected?: Goal | undefined
  /** Jarvis cannot look into the guest before the change. */
  isBlind?: boolean
  /** The change may start or reboot the guest. */
  boots?: boolean
  /** The error names what is reverted, so another error afterwards is progress. */
  isNamed?: boolean
  /** The cause may have ended by itself, so the services first get a plain start. */
  triesStart?: boolean
  /** The ids of the changes that it takes back, by which Jarvis knows them if a person makes them again. */
  takesBack?: string[] | undefined
  /** The ids of the changes and the paths of the differences that go back whole. */
  reverted?: (number | string)[] | undefined
  /** An incident tells of the outage already. */
  hasIncident: boolean
  /** That incident only had the word of a person, while the application ran. */
  wasOnlyReported?: boolean | undefined
}
