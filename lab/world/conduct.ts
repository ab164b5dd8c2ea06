/** How a simulated unit or container that runs treats its clients. Without a conduct, it serves them. */

export type Conduct = {
  /** A number is a status of HTTP. `closed`: it does not listen. `slow`: it answers after 20 s. */
  answers: 'silent' | 'closed' | 'slow' | number
  /** Its processes were stopped by a signal. */
  isFrozen?: boolean
  /** It uses half a processor core. */
  isWorking?: boolean
  /** It takes connections, so that none waits in its queue. */
  isAccepting?: boolean
}

export type Running = {
  conduct?: Conduct | undefined
  /** Its processor time in ticks, and when that was counted (ms). */
  cpu?: { ticks: number; at: number }
  /** Called after each start, when its conduct has been reset. */
  onStart?: (() => void) | undefined
}

export const CONDUCTS = {
  frozen: { answers: 'silent', isFrozen: true },
  deadlocked: { answers: 'silent' },
  busy: { answers: 'silent', isWorking: true },
  migrating: { answers: 503, isWorking: true },
} satisfies Record<string, Conduct>

export const begin = (service: Running): void => {
  service.conduct = undefined
  service.onStart?.()
}

/** Counts on to `now` (ms). An idle service uses a thousandth of a core. */
export const ticksOf = (service: Running, now: number): number => {
  const { ticks = 0, at = now } = service.cpu ?? {}
  const share = service.conduct?.isWorking ? 0.5 : service.conduct?.isFrozen ? 0 : 0.001
  service.cpu = { ticks: ticks + ((now - at) / 10) * share, at: now }
  return Math.floor(service.cpu.ticks)
}
