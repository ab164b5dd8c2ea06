/** Tells a monitor outside of the cluster that Jarvis is watching, and people when it was not. */
import { seconds } from '../../base/clock.ts'
import { dateTime, duration } from '../../base/format.ts'
import { withoutSecrets } from '../../base/mask/mask.ts'
import { harmless } from '../../base/sanitize.ts'
import { reasonOf, splitLogin, urlMistake } from './channels/http.ts'
import type { AlertMessage } from './types.ts'

/** Who knows the address can hide an outage, so it is in the secret store. */
export const HEARTBEAT_URL = 'heartbeat-url'
/** Its name in the schedule. */
export const HEARTBEAT = 'heartbeat: send'

/**
 * Throws unless the monitor has counted it. Uptime Kuma takes GET in every version and answers
 * `{"ok":true}`. Healthchecks takes POST always, and ignores GET for checks that ask for POST.
 */
export const sendHeartbeat = async (url: string): Promise<void> => {
  const mistake = urlMistake(url)
  if (mistake) throw new Error(mistake)
  const { address, login } = splitLogin(url)
  const isKuma = address.pathname.includes('/api/push/')
  const failure = (what: string) =>
    new Error(`${address.host} ${harmless(withoutSecrets(what, [url]), 160)}`)
  const answer = await fetch(address, {
    method: isKuma ? 'GET' : 'POST',
    headers: login,
    redirect: 'manual',
    signal: AbortSignal.timeout(seconds(10)),
  }).catch((cause: unknown) => {
    throw failure(`cannot be reached: ${reasonOf(cause)}`)
  })
  const text = (await answer.text().catch(() => '')).slice(0, 20_000)
  // A page is the login of a proxy, or the wrong address. `OK (…)` gives a reason for not counting it.
  const isCounted = isKuma ? /"ok"\s*:\s*true/.test(text) : !/^\s*(?:<|OK \()/.test(text)
  if (!answer.ok || !isCounted)
    throw failure(`answered ${answer.status}: ${text.replace(/<[^>]*>/g, ' ')}`)
}

/** `from` and `to` in ms since 1970. */
export const outageMessage = (from: number, to: number, timeZone: string): AlertMessage => ({
  topic: 'failure',
  severity: 'warn',
  subject: `Jarvis was down for ${duration((to - from) / 1000)}`,
  text: `From ${dateTime(from, timeZone)} to ${dateTime(to, timeZone)} it watched nothing, repaired nothing and sent no alerts. It is running again.`,
})
