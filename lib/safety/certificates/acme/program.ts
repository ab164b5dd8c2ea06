/**
 * A program of the owner that changes DNS records, called as lego's provider `exec` calls it:
 * `PROGRAM present|cleanup NAME. VALUE`. It ends when the record can be read.
 */

import { execFile } from 'node:child_process'
import { minutes } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { clean } from '../../../base/log.ts'
import { withoutSecrets } from '../../../base/mask/mask.ts'
import type { DnsProvider } from './dns.ts'

const TIMEOUT_MS = minutes(10)

export const createProgram = (path: string): DnsProvider => {
  const run = (verb: 'present' | 'cleanup', name: string, value: string) =>
    new Promise<void>((done, fail) => {
      const options = { timeout: TIMEOUT_MS, env: ownEnvironment() }
      execFile(path, [verb, `${name}.`, value], options, (error, _, said) => {
        if (!error) return done()
        const reason = clean(
          withoutSecrets(said.trim()) || String(error.code ?? 'it was stopped'),
        ).slice(0, 300)
        fail(new AppError('failed', `${path} ${verb} failed: ${reason}`))
      })
    })
  return {
    settleMs: 0,
    set: (name, value) => run('present', name, value),
    remove: (name, value) => run('cleanup', name, value),
  }
}

/** Without the secrets of Jarvis. */
const ownEnvironment = () =>
  Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('JARVIS_')))
