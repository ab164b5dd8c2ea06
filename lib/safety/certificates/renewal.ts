/** Looks after the served certificate: renews it while the server runs, and tells who serves it. */
import { type Clock, minutes } from '../../base/clock.ts'
import type { Log } from '../../base/log.ts'
import type { PemPair } from './authority.ts'
import { factsOf } from './inspect.ts'
import type { CertificateSource } from './sources.ts'

export type Renewal = {
  /** The certificate in use. */
  served(): PemPair | undefined
  /** Checks now; `now` also repeats an attempt that failed lately. */
  look(how?: { now?: boolean }): Promise<void>
  /** Called with each new certificate, and with undefined when https is switched off. */
  onChange(listener: (pair: PemPair | undefined) => void): void
  /** Checks every minute from now on. */
  start(): void
  close(): void
}

type Options = { source: CertificateSource; clock: Clock; log: Log }

const LOOK_EVERY_MS = minutes(1)

export const createRenewal = ({ source, clock, log }: Options): Renewal => {
  const listeners: ((pair: PemPair | undefined) => void)[] = []
  let served: PemPair | undefined
  let problem: string | undefined
  let isClosed = false
  let cancel = () => {}
  let running = Promise.resolve()

  const publish = () => {
    if (isClosed) return
    const pair = source.current()
    const reason = source.problem()
    if (reason && reason !== problem) log.warn('https: the certificate needs attention', { reason })
    problem = reason
    if (pair?.cert === served?.cert) return
    served = pair
    if (pair) {
      const { names, fingerprint } = factsOf(pair.cert)
      log.info('https: a new certificate is in use', { names: names.join(), fingerprint })
    }
    for (const listener of listeners) listener(pair)
  }
  const look: Renewal['look'] = (how) => {
    // One after the other: an order from an ACME server takes minutes.
    running = running.then(async () => {
      publish()
      await source.renew(how)
      publish()
    })
    return running
  }
  const start = () => {
    if (!isClosed) cancel = clock.after(LOOK_EVERY_MS, () => void look().then(start))
  }

  return {
    served: () => served,
    look,
    onChange: (listener) => void listeners.push(listener),
    start,
    close() {
      isClosed = true
      cancel()
    },
  }
}
