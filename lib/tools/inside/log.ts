import { seconds } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { count } from '../../base/format.ts'
import { LOG_SCOPE } from '../../base/mask/log-access.ts'
import { guestScript } from '../../cluster/machine.ts'
import { defineReadOnlyTool, refusal } from '../define-tool.ts'
import { DEFAULT_LINES, linesInput } from '../find-target.ts'
import { renderLog } from '../text-table.ts'
import { machineInput } from './machine-input.ts'
import { maskLog, reachMachine, requireApplication } from './reach.ts'
import { unitInput } from './unit-restart.ts'

const NO_LOG = 69

/** The guest agent logs each command that it runs, and indents the further lines of a script. */
const WITHOUT_AGENT = `awk '/ qemu-ga(\\[[0-9]+\\])?: info: guest-/ { skip = 1; next } !/^ / { skip = 0 } !skip'`
/** So many entries are read, to leave enough without those of the agent. */
const MOST_READ = 5000

/** Alpine and Devuan have no journal. */
export const LOG = guestScript(
  'log',
  `if command -v journalctl >/dev/null; then
  [ -z "$2" ] || exec journalctl --quiet --no-pager --no-hostname -n "$1" --unit="$2"
  journalctl --quiet --no-pager --no-hostname -n ${MOST_READ} | ${WITHOUT_AGENT} | tail -n "$1"
  exit
fi
for file in /var/log/syslog /var/log/messages; do
  [ -f "$file" ] || continue
  grep -F -- " \${2%.service}" "$file" | ${WITHOUT_AGENT} | tail -n "$1"
  exit
done
exit ${NO_LOG}`,
)

export const guestLog = defineReadOnlyTool({
  name: 'guest_log',
  title: 'Log of a guest',
  description:
    'Reads the newest lines of the journal or syslog in a guest or node, or those of one unit.',
  topic: 'guests',
  scope: LOG_SCOPE,
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the log of a guest' },
    taint: 'always',
  },
  input: () => machineInput({ lines: linesInput.optional(), unit: unitInput.optional() }),
  async read(context, { vmid, node, lines = DEFAULT_LINES, unit }) {
    const { run, label, ref } = await reachMachine(context, { vmid, node })
    if (unit) requireApplication(ref, unit)
    const args = unit ? [String(lines), unit] : [String(lines)]
    const done = await run({ script: LOG, args, timeoutMs: seconds(15) })
    if (done.timedOut) throw new AppError('timeout', `${label} did not send its log in time.`)
    if (done.code === NO_LOG)
      throw refusal('state', 'conflict', `${label} has neither a journal nor a syslog file.`)
    if (done.code !== 0 && !done.truncated)
      throw refusal(
        'state',
        'conflict',
        `${label} did not run the command that reads its log.`,
        'This needs Linux, and in a VM a guest agent that may run commands.',
      )
    const newest = maskLog(context, ref, done.stdout).slice(-lines)
    return renderLog(`Log of ${label}: ${count(newest.length, 'line')}, newest last.`, newest, {
      vmid,
      node,
    })
  },
})
