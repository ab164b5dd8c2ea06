/**
 * Allows one set-up session at a time: two would replace each other's tokens. A session ends when
 * the file is written, or after 30 minutes without a step.
 */

import { minutes } from '../../../base/clock.ts'
import type { Config } from '../../../base/config/config.ts'
import { AppError } from '../../../base/errors.ts'
import { duration } from '../../../base/format.ts'
import type { SiteId } from '../../../base/sites.ts'
import { createHostKeys } from '../../../cluster/ssh/host-keys.ts'
import { enterDemo, leaveDemo } from '../demo.ts'
import { forgetHostKeys, type RemovedSite, removeSite } from '../site-file.ts'
import type { WizardOptions } from './state.ts'
import { createWizard, type Wizard } from './wizard.ts'

const IDLE_LIMIT_MS = minutes(30)

/** The set-up session of one operator at a time. */
export type WizardLock = {
  file: string
  /**
   * The wizard of this operator; started if there is none. Throws `conflict` while another operator
   * uses it.
   */
  of(owner: string): Wizard
  /** Runs one step at a time; throws `busy` while another step is running. */
  runStep<T>(owner: string, work: (wizard: Wizard) => T | Promise<T>): Promise<T>
  /** Takes a site out of the file, with its secrets and host keys. */
  removeSite(id: SiteId): RemovedSite
  /** Prepares a restart into the demo, or out of it. Throws `busy` while a step is running. */
  switchDemo(config: Config, owner: string): Promise<void>
  /** Ends the session of this operator. */
  end(owner: string): void
  close(): void
}

export const createWizardLock = (options: WizardOptions): WizardLock => {
  const { clock, file } = options
  type ActiveSession = {
    owner: string
    wizard: Wizard
    since: number
    busy: boolean
  }
  let active: ActiveSession | undefined
  let cancel = () => {}
  const close = () => {
    cancel()
    active?.wizard.close()
    active = undefined
  }
  const sessionFor = (owner: string): ActiveSession => {
    if (active && active.owner !== owner)
      throw new AppError(
        'conflict',
        `${active.owner} has been using the set-up for ${age(active.since)}.`,
        {
          next: 'Wait until it is finished. It is released 30 minutes after the last step.',
        },
      )
    active ??= { owner, wizard: createWizard(options), since: clock.now(), busy: false }
    cancel()
    cancel = clock.after(IDLE_LIMIT_MS, close)
    return active
  }
  const age = (since: number) => duration((clock.now() - since) / 1000)
  return {
    file,
    of: (owner) => sessionFor(owner).wizard,
    async runStep(owner, work) {
      const session = sessionFor(owner)
      if (session.busy)
        throw new AppError('busy', 'The last step is still running.', {
          next: 'Try again in a few seconds.',
        })
      session.busy = true
      try {
        return await work(session.wizard)
      } finally {
        session.busy = false
      }
    },
    removeSite(id) {
      // The restart that follows would lose tokens that exist only in the wizard.
      if (active?.busy || active?.wizard.values().tokens)
        throw new AppError('conflict', `${active.owner} is in the middle of the set-up.`, {
          next: 'Finish it first. It is released 30 minutes after the last step.',
        })
      const removed = removeSite(options, id)
      forgetHostKeys(createHostKeys(options), removed.site)
      return removed
    },
    switchDemo(config, owner) {
      const change = config.mode === 'lab' ? leaveDemo : enterDemo
      if (active?.busy)
        throw new AppError('busy', `${active.owner} is in the middle of the set-up.`)
      return change({ config, db: options.db, clock }, owner)
    },
    end: (owner) => {
      if (active?.owner === owner) close()
    },
    close,
  }
}
