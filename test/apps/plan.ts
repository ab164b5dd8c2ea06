/** What the runner and the process in a bed tell each other. */
import type { BootEdit } from './boot-edits.ts'
import type { Application } from './damage/applications.ts'
import type { Fault } from './fault-files.ts'
import type { GuestFile } from './guest-files.ts'

/** `layers` is the `lowerdir` of its overlay. `files` holds what it wrote during the set-up. */
export type BedGuest = GuestFile & { layers: string; files?: string }

export type Job =
  | { is: 'setup'; saveTo: string }
  | { is: 'up' }
  | { is: 'boot'; edits: BootEdit[] }
  | { is: 'survey'; application: Application }
  | { is: 'try'; fault: Fault }
  | {
      is: 'dry' | 'play'
      fault: Fault
      trace: string
      keep: boolean
      mcp: boolean
      answers?: string | undefined
    }

export type Plan = { job: Job; guests: BedGuest[]; hosts: string }

export type Result = {
  right: boolean
  clicks: number
  downtimeS: number
  falselyResolved: boolean
  /** What the model would have cost. */
  usd?: number
  /** The files that a surveyed application opens. */
  files?: string[]
  /** The reasons for which the run is wrong. */
  why: string[]
}

/** The runner answers `wants` with the same path, once it has tried to fetch that package. */
export type Report =
  | { is: 'started' }
  | { is: 'wants'; path: string }
  | { is: 'ended'; result: Result }

export const toResult = (why: string[]): Result => ({
  right: why.length === 0,
  clicks: 0,
  downtimeS: 0,
  falselyResolved: false,
  why,
})
