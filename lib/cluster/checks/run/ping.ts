import { execFile } from 'node:child_process'
import type { CheckResult } from '../types.ts'
import type { CheckAttempt } from './connection.ts'

type Failure = { code?: string | number | null | undefined; signal?: string | null | undefined }

const cannotRun = (text: string): CheckResult => ({ code: 'cannot-run', text })

/** Only what ping reports about the host counts against it. */
const resultOf = (error: Failure | null, stdout = '', stderr = ''): CheckResult => {
  const ms = /time[=<]([\d.]+) ?ms/.exec(stdout)?.[1]
  if (ms !== undefined) return { code: 'ok', text: 'replies', ms: Number(ms) }
  if (error?.code === 'ENOENT') return cannotRun('ping is not installed: apt install iputils-ping')
  // Linux refuses a program whose effective file capabilities it cannot grant (capabilities(7)).
  if (error?.code === 'EPERM')
    return cannotRun('Jarvis may not start ping: setcap cap_net_raw+p /usr/bin/ping')
  if (error?.code === 'EACCES') return cannotRun('Jarvis may not start ping')
  if (/unreachable|no route/i.test(stdout + stderr))
    return { code: 'unreachable', text: 'host unreachable' }
  if (/permi/i.test(stderr)) return cannotRun('Jarvis may not ping: see net.ipv4.ping_group_range')
  if (/packets transmitted/.test(stdout)) return { code: 'timeout', text: 'no reply' }
  return cannotRun(`ping failed to run (${error?.code ?? error?.signal ?? 0})`)
}

/** Node cannot send ICMP. With `-w`, ping asks once a second until one reply arrives (man ping). */
export const askPing = ({ check, address = '', signal }: CheckAttempt): Promise<CheckResult> =>
  new Promise<CheckResult>((resolve) => {
    const words = ['-n', '-c', '1', '-w', String(check.timeoutSeconds), address]
    const env = { PATH: process.env.PATH, LC_ALL: 'C' }
    execFile('ping', words, { env, signal }, (...ended) => resolve(resultOf(...ended)))
    // `execFile` throws some errors, EPERM among them, and passes the others to its callback.
  }).catch(resultOf)
