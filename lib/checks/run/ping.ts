import { execFile } from 'node:child_process'
import type { Result } from '../types.ts'
import type { Attempt } from './connection.ts'

/** Node cannot send ICMP. With `-w`, ping asks once a second until one reply arrives (man ping). */
export const askPing = ({ check, address = '', signal }: Attempt): Promise<Result> =>
  new Promise((resolve) => {
    const words = ['-n', '-c', '1', '-w', String(check.timeoutSeconds), address]
    const env = { PATH: process.env.PATH, LC_ALL: 'C' }
    execFile('ping', words, { env, signal }, (error, stdout, stderr) => {
      const ms = /time[=<]([\d.]+) ?ms/.exec(stdout)?.[1]
      if (ms !== undefined) return resolve({ code: 'ok', text: 'replies', ms: Number(ms) })
      if (error?.code === 'ENOENT')
        return resolve({
          code: 'cannot-run',
          text: 'ping is not installed: apt install iputils-ping',
        })
      if (/unreachable|no route/i.test(stdout + stderr))
        return resolve({ code: 'unreachable', text: 'host unreachable' })
      if (/permi/i.test(stderr))
        return resolve({
          code: 'cannot-run',
          text: 'Jarvis may not ping: see net.ipv4.ping_group_range',
        })
      resolve({ code: 'timeout', text: 'no reply' })
    })
  })
