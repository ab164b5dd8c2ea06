/** What tools take from the pages, so that both show and offer the same. routes/tool-pages/ provides it. */

import { AppError } from '../../base/errors.ts'
import type { Job, JobRequester } from '../../base/job.ts'
import type { SiteId } from '../../base/sites.ts'
import type { Fixer } from '../../base/tools/model-permissions.ts'
import type { WorkAnnouncement } from '../../incidents/diagnosis/presence/announcements.ts'
import type { ReadResult, ToolCall, ToolContext } from '../define-tool.ts'
import type { ExecutorResult, Reader, ToolRequest } from '../types.ts'

/** `isStanding`: no person has asked, and the permission of the guest allows it. */
export type FixRequest = {
  incident: number
  site: SiteId
  vmid: number
  usd: number
  isStanding: boolean
}

export type ModelFixes = {
  /** Throws `conflict` if no model may fix outages. */
  requireFixer(): Fixer
  whyNot(request: FixRequest): Promise<string | undefined>
  start(request: FixRequest, by: JobRequester): Job
}

/** Each function throws `not-found` for what does not exist. */
export type Pages = {
  readIncident(id: number, reader: Reader): Promise<ReadResult>
  /** Returns the first call of a step that the incident offers. */
  resolveStep(incident: number, step: string): ToolCall
  requestStep(incident: number, step: string, from: ToolRequest): Promise<ExecutorResult>
  readUpdates(site: SiteId, vmid: number | undefined, reader: Reader): Promise<ReadResult>
  readBackups(site: SiteId, vmid: number, reader: Reader): Promise<ReadResult>
  /** `of` is the number of a guest, or the name of a node. */
  readChanges(site: SiteId, of: number | string): ReadResult
  readInside(site: SiteId, vmid: number, reader: Reader): Promise<ReadResult>
  readWork(site: SiteId, vmid: number): WorkAnnouncement | undefined
  /** With `ms` 0, it ends the announcement. */
  announceWork(site: SiteId, vmid: number, ms: number, by: string): void
  readJobs(id: number | undefined, reader: Reader): ReadResult
  readReport(): ReadResult
  modelFixes: ModelFixes
}

export const pagesOf = ({ pages }: ToolContext): Promise<Pages> => {
  if (!pages) throw new AppError('conflict', 'This Jarvis serves no pages.')
  return pages()
}
