import { minutes } from '../../base/clock.ts'
import type { ChatOptions } from './chat.ts'
import type { ChatStep, ChatStore } from './store.ts'

/** Approvals that expire send no event, so waiting turns are also checked on a timer. */
const CHECK_INTERVAL_MS = minutes(5)

/** Calls `resumeAfter` with each waiting step whose approval or action may have ended. */
export const watchWaitingSteps = (
  {
    store,
    clock,
    bus,
    safety: { approvals },
  }: Pick<ChatOptions, 'clock' | 'bus' | 'safety'> & { store: ChatStore },
  resumeAfter: (step: ChatStep) => void,
) => {
  const check = () => {
    for (const step of store.waiting()) resumeAfter(step)
  }
  const scheduleCheck = () =>
    clock.after(CHECK_INTERVAL_MS, () => {
      check()
      cancelCheck = scheduleCheck()
    })
  let cancelCheck = scheduleCheck()
  const unsubscribe = [
    bus.on('job.ended', check),
    bus.on('approval.ended', ({ id }) => {
      for (const step of store.waiting())
        if (step.approval && approvals.current(step.approval)?.id === id) resumeAfter(step)
    }),
    bus.on('action.finished', ({ id }) => {
      for (const step of store.waiting()) {
        const { action, approval } = step
        if (action === id || (approval && approvals.current(approval)?.action === id))
          resumeAfter(step)
      }
    }),
  ]

  return {
    check,
    close() {
      cancelCheck()
      for (const stop of unsubscribe) stop()
    },
  }
}
