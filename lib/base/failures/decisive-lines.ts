/**
 * Finds the lines of a log that explain a failure, without knowing the error. Proxmox ends a task with a
 * verdict. If that only says that a program failed, the cause is what the program complained of before.
 */
import { maskOutput } from '../mask/file.ts'
import { withoutSecrets } from '../mask/mask.ts'
import { harmless } from '../sanitize.ts'

/** Patterns with `.*` take quadratic time on very long lines. */
const LONGEST_LINE = 2000
const LONGEST_QUOTE = 300

/** Time, replication job, remote node and level, as migrations and vzdump put them before a line. */
const FRAME =
  /^(?:(?:\d+: )?\d{4}-\d\d-\d\d \d\d:\d\d:\d\d:? (?:\d+-\d+: )?(\[[\w.-]+\] )?)?\s*(?:INFO: )?\s*((?:TASK )?ERROR: )?/
/** From the innermost: the end of one guest says more than the end of its task. */
const VERDICTS = [
  /Backup of VM \d+ failed - |online migrate failure - |end replication job with error: /,
  /migration aborted \(duration [\d:]+\): /,
]
/** `pct start --debug`. LXC logs the output of hooks at this level only. */
const LXC_DEBUG = /\b([A-Z]{4,6}) +\w+ - \S+:\d+ - (.*)/
const HOOK_OUTPUT = /^Script exec .* produced output: (.*)/
/** It begins with a function and its line. Few messages begin with a small letter, and then with the name of a program. */
const LXC_ERROR = /^(?:lxc-start:? \S+ \S+ )?(?:[a-z_\d]+: \d+ (?=[A-Z])|[a-z\d]*_[a-z_\d]+: \d+ )/

const anyOf = (...patterns: RegExp[]): RegExp =>
  new RegExp(patterns.map(({ source }) => source).join('|'), 'i')

/** It says that something has failed, and not why. */
const HOLLOW = anyOf(
  /(?:exit|exited|failed|an error)(?: with)? (?:code|status):? \(?-?\d+\W*$|got signal 13|broken pipe/,
  /job errors$|finished with (?:errors|problems)|^Failed at |migration (?:aborted|problems)$|check log$|^aborting|status error: failed$/,
  /startup for container '\d+' failed|unable to get PID|mounting container failed|occurred in another process|Received container state/,
  /Failed to (?:run lxc\.hook|(?:initialize|spawn|setup) container|receive the container state)/,
  /error before or during data restore|Error is not recoverable|previous errors|using public key$|Some index files failed/,
  /^dpkg: error processing .*:$|^Errors were encountered|^Job for \S+ failed|is not signed\.$|^send\/receive failed/,
)
/** The program went on after it, or only tells what it does. `zfs send` calls its errors warnings. */
const WARNING = anyOf(
  /(?:^|: )warn(?:ing)?\b(?!: cannot send)|\bignor(?:ed|ing)\b|trying to continue|\bskipping\b|^mode failure|monitor socket/,
  /^(?:(?:CT|VM) Name|starting new backup job|run|Ign|Err|Get|Hit|debconf|locale):|^# |^raise |^Use of uninitialized/,
  /^(?:generating cloud-init|stopping swtpm|swtpm_setup: Not overwriting|trying to acquire lock|task started by|OK$)/,
)
/** Words in names and paths do not count: `libgpg-error0`, `/var/log/error.log`. */
const COMPLAINT = anyOf(
  /(?<![\w/.-])(?:errors?|fail(?:ed|ure)|fatal|cannot|can't|could(?: not|n't)|unable|invalid|denied|unauthorized|refused|unexpected|unsupported|corrupt\w*|missing|premature|interrupt(?:ed)?|exceeded|timed out|unreachable)(?![\w/-]|\.\w)/,
  /\b(?:no (?:such|space|route)|not (?:found|installed|exist|permitted|supported|a valid)|already exists|read-only file system|out of (?:space|memory))\b/,
  /^(?:E|kvm|tar|rsync|vma|qemu-img|mount(?:\.\w+)?|ssh|gzip|lzop|zstd|xz): /,
)
/** The task has got over whatever it complained of before. */
const NEXT_PHASE = anyOf(
  /^(?:creating .* archive '|starting (?:first|final) sync|started backup task)/,
  /^starting (?:migration of|online\/live migration)/,
)

/** `isOutput`: it comes from a hook or from another node, and not from the task itself. */
type Line = { text: string; isError: boolean; isEnd: boolean; isOutput?: boolean }

/** The error follows the path or the options, so a long line keeps its end. */
const withoutMiddle = (line: string, most: number): string => {
  if (line.length <= most) return line
  const head = Math.floor(most / 3)
  return `${line.slice(0, head)}…${line.slice(head + 1 - most)}`
}

/** Arguments fill a screen, and may hold secrets. */
const withoutArguments = (text: string): string =>
  text.replace(/command '(?:set -o pipefail && )?([^\s']+) .{40,}' failed/, "command '$1 …' failed")

const parseLine = (raw: string): Line => {
  const line = withoutArguments(withoutMiddle(raw, LONGEST_LINE)).trim()
  const [, level, message = ''] = LXC_DEBUG.exec(line) ?? []
  if (level === 'ERROR') return { text: message, isError: true, isEnd: false }
  if (level) {
    const text = HOOK_OUTPUT.exec(message)?.[1] ?? ''
    return { text, isError: false, isEnd: false, isOutput: true }
  }
  const [frame = '', remote, error] = FRAME.exec(line) ?? []
  const text = line.slice(frame.length)
  return {
    text: text.replace(LXC_ERROR, ''),
    isError: error !== undefined || LXC_ERROR.test(text),
    isEnd: error === 'TASK ERROR: ',
    isOutput: remote !== undefined,
  }
}

/** `at`: its index, or the length of a log that has none. */
const verdictIn = (lines: readonly Line[]): { at: number; text: string | undefined } => {
  for (const pattern of VERDICTS) {
    const at = lines.findIndex(({ text }) => text.search(pattern) === 0)
    const text = lines[at]?.text.replace(pattern, '')
    if (text?.endsWith(':')) return { at, text: `${text} ${lines[at + 1]?.text ?? ''}` }
    if (text) return { at, text }
  }
  const at = lines.findLastIndex(({ isEnd }) => isEnd)
  return { at: at < 0 ? lines.length : at, text: lines[at]?.text }
}

/** LXC has given up with this line, and only cleans up afterwards. */
const LXC_END = /^Failed to (?:initialize|spawn) container/
const LXC_HOOK = /^Failed to run lxc\.hook/
/** Each caller of what has failed adds such a line, without a name or a reason. */
const LXC_CALLER = /^Failed to [\w .-]*$/

/** LXC also logs errors that it gets over, so its last one with a reason counts. If a hook has failed, none does. */
const dropSurvivedErrors = (lines: readonly Line[]): readonly Line[] => {
  const end = lines.findIndex(({ text }) => LXC_END.test(text))
  const before = lines.slice(0, Math.max(end, 0))
  const last = before.findLast(
    ({ text, isError }) =>
      isError && (LXC_HOOK.test(text) || !(HOLLOW.test(text) || LXC_CALLER.test(text))),
  )
  return last ? before.filter((one) => !one.isError || one === last) : lines
}

/** Later complaints follow from the first, or come from cleaning up. QEMU and hooks die with their last. */
const complaintsIn = (lines: readonly Line[], isQemuStart: boolean): string[] => {
  const said = lines
    .slice(lines.findLastIndex(({ text }) => NEXT_PHASE.test(text)) + 1)
    .filter(({ text }) => !HOLLOW.test(text) && !WARNING.test(text))
  const ranked = [
    said.findLast(({ text }) => text.startsWith('kvm: ')),
    // apt sums up its failures, with the address of each.
    ...said.filter(({ text }) => /^E: (?:Failed to fetch|The repository)/.test(text)),
    ...said.filter(({ text }) => text.startsWith('W: Failed to fetch')),
    ...said.filter(({ text, isError }) => isError || COMPLAINT.test(text)),
    said.findLast(({ isOutput }) => isOutput || isQemuStart),
  ]
  return [...new Set(ranked.flatMap((line) => line?.text ?? []))]
}

/** All of it is untrusted, and must pass `quoteLine` before it is shown. */
export type LogExplanation = {
  /** The most decisive first. Empty: the log names no cause. */
  causes: string[]
  /** What Proxmox says at the end, or else the last line. */
  verdict: string
}

export const explain = (log: readonly string[]): LogExplanation => {
  const lines = log
    .flatMap((entry) => entry.split(/[\r\n]+/))
    .map(parseLine)
    .filter(({ text }) => text !== '')
  const { at, text } = verdictIn(lines)
  // A start logs next to nothing but the output of QEMU.
  const isQemuStart = lines[at]?.isEnd === true && text?.startsWith('start failed: ') === true
  const isTelling = text !== undefined && !HOLLOW.test(text)
  return {
    causes: isTelling ? [text] : complaintsIn(dropSurvivedErrors(lines.slice(0, at)), isQemuStart),
    verdict: text ?? lines.at(-1)?.text ?? '',
  }
}

/** Masked before it is cut, so that no part of a secret is left, and cleaned after it. */
export const quoteLine = (line: string): string => {
  const masked = maskOutput(harmless(withoutSecrets(line), LONGEST_LINE))
  return harmless(withoutMiddle(masked, LONGEST_QUOTE), LONGEST_QUOTE)
}
