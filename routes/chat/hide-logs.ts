/** A viewer and the chat in Telegram get no log, and so no line of a log that an incident quotes. */

import { TELEGRAM } from '../../lib/assistant/chat/in-telegram.ts'
import { mayReadLogs } from '../../lib/base/mask/log-access.ts'
import type { Requester } from '../../lib/base/requester.ts'
import type { Evidence } from '../../lib/base/sentences/problem.ts'
import { withoutLogLines } from '../../lib/incidents/problems/log-evidence.ts'

export const hideLogsFrom = <One extends { evidence: Evidence[] }>(
  reader: Requester | undefined,
  incident: One,
): One => (mayReadLogs(reader) && reader?.from !== TELEGRAM ? incident : withoutLogLines(incident))
