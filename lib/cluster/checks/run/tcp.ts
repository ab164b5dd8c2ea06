/** Opens a port, and speaks the first step of the check's protocol if it has one. */
import { DIALOGUES, type Readiness } from '../protocols.ts'
import type { CheckResult } from '../types.ts'
import { type CheckAttempt, coded, connect, type Destination } from './connection.ts'
import { converse } from './converse.ts'
import { greetMysql } from './mysql.ts'

export const RESULTS: Record<Readiness, CheckResult> = {
  ready: { code: 'ok', text: 'answers' },
  locked: { code: 'ok', text: 'answers', isLocked: true },
  barred: { code: 'ok', text: 'answers', refusal: 'no longer admits the address of Jarvis' },
  'out-of-memory': { code: 'status', text: 'refuses writes at its memory limit' },
  'cannot-save': {
    code: 'status',
    text: 'refuses writes, because it cannot save',
    cannotSave: true,
  },
  'refuses-writes': { code: 'status', text: 'refuses writes' },
  starting: { code: 'server-error', text: 'not ready for clients' },
  full: { code: 'server-error', text: 'too many connections' },
  unavailable: { code: 'server-error', text: 'refuses to serve' },
  foreign: { code: 'broken', text: 'answers in another protocol' },
}

export const askTcp = async (attempt: CheckAttempt, to: Destination): Promise<CheckResult> => {
  const { protocol } = attempt.check
  if (!protocol) {
    await connect(attempt, to)
    return { code: 'ok', text: `port ${to.port} is open` }
  }
  const received =
    protocol === 'mysql' && !attempt.tunnel
      ? await greetMysql(attempt, to)
      : await converse(await connect(attempt, to), DIALOGUES[protocol])
  if (!received) throw coded('ECONNRESET')
  return RESULTS[DIALOGUES[protocol].judge(received)]
}
