/** Runs one check within its time limit. */
import { isIP } from 'node:net'
import { type Clock, seconds } from '../../../base/clock.ts'
import { AppError, errorText } from '../../../base/errors.ts'
import type { Check, CheckResult, ResultCode } from '../types.ts'
import { type CheckAttempt, connectAndUpgrade, connectSecurely, lookUp } from './connection.ts'
import { askDns } from './dns.ts'
import { askHttp } from './http.ts'
import { askPing } from './ping.ts'
import { askForTls, starttlsOf } from './starttls.ts'
import { askTcp } from './tcp.ts'

/** Never rejects. `tunnel`: opens the connection, in place of the network. */
export const runCheck = (
  check: Check,
  clock: Clock,
  tunnel?: CheckAttempt['tunnel'],
): Promise<CheckResult> =>
  new Promise((resolve) => {
    const ended = new AbortController()
    const attempt: CheckAttempt = { check, clock, signal: ended.signal, tunnel, address: undefined }
    const needsName = !tunnel && check.host !== undefined && !isIP(check.host)
    const began = clock.monotonic()
    const finish = (result: CheckResult) => {
      cancel()
      ended.abort(ENDED)
      const ms = result.code === 'ok' ? (result.ms ?? clock.monotonic() - began) : undefined
      resolve({ ...result, ms, address: attempt.address, certificate: attempt.certificate })
    }
    const cancel = clock.after(seconds(check.timeoutSeconds), () =>
      finish(
        needsName && attempt.address === undefined
          ? NO_RESOLVER
          : { code: 'timeout', text: `no answer within ${check.timeoutSeconds} s` },
      ),
    )
    const run = async () => {
      if (check.lacksSecrets) return LACKS_SECRETS
      attempt.address = needsName ? await lookUp(check.host!) : check.host
      ended.signal.throwIfAborted()
      return ask(attempt)
    }
    run().then(finish, (error) => finish(resultOf(error)))
  })

/** Without a reason, each abort would build an error with a stack. */
const ENDED = new Error('The check has ended.')

const ask = async (attempt: CheckAttempt): Promise<CheckResult> => {
  const { type, host = '', port = 0 } = attempt.check
  if (type === 'http') return askHttp(attempt)
  if (type === 'dns') return askDns(attempt)
  if (type === 'ping') return askPing(attempt)
  const to = { host, address: attempt.address ?? '', port }
  if (type === 'tcp') return askTcp(attempt, to)
  const protocol = starttlsOf(attempt.check)
  if (protocol) await connectAndUpgrade(attempt, to, (socket) => askForTls(socket, protocol))
  else await connectSecurely(attempt, to)
  return { code: 'ok', text: 'certificate accepted' }
}

const LACKS_SECRETS: CheckResult = {
  code: 'cannot-run',
  text: 'its secrets were not in the backup',
  advice: 'Enter its query, headers, body or login again, and save the check.',
}

const NO_RESOLVER: CheckResult = { code: 'no-resolver', text: 'name lookup failed' }

const FAILURES: Record<string, [ResultCode, string]> = {
  ECONNREFUSED: ['refused', 'connection refused'],
  ETIMEDOUT: ['timeout', 'connection timed out'],
  EHOSTUNREACH: ['unreachable', 'host unreachable'],
  EHOSTDOWN: ['unreachable', 'host unreachable'],
  ENETUNREACH: ['unreachable', 'network unreachable'],
  ENETDOWN: ['unreachable', 'network unreachable'],
  EADDRNOTAVAIL: ['unreachable', 'network unreachable'],
  ECONNRESET: ['broken', 'connection reset'],
  EPIPE: ['broken', 'connection reset'],
  ENOTFOUND: ['unknown-name', 'host name not found'],
  EAI_AGAIN: [NO_RESOLVER.code, NO_RESOLVER.text],
  EAI_FAIL: [NO_RESOLVER.code, NO_RESOLVER.text],
  EMFILE: ['cannot-run', 'Jarvis has too many open files'],
  CERT_HAS_EXPIRED: ['certificate', 'certificate has expired'],
  CERT_NOT_YET_VALID: ['certificate', 'certificate is not valid yet'],
  ERR_TLS_CERT_ALTNAME_INVALID: ['certificate', 'certificate is for another name'],
  UNTRUSTED: ['certificate', 'certificate is self-signed or not trusted'],
  NO_TLS: ['broken', 'TLS handshake failed'],
  OUTDATED_TLS: ['certificate', 'TLS of the server is outdated'],
  NO_STARTTLS: ['certificate', 'the server refuses STARTTLS'],
  HPE_HEADER_OVERFLOW: ['broken', 'headers larger than 256 KiB'],
}

const resultOf = (error: unknown): CheckResult => {
  if (error instanceof AppError) return { code: 'unreachable', text: errorText(error) }
  const known = FAILURES[String((error as NodeJS.ErrnoException | undefined)?.code)]
  const [code, text] = known ?? ['broken', 'invalid response']
  return { code, text }
}
