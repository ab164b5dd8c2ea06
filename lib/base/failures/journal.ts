/** Finds in the journal of a node the words for a failure that no task log explains. */
import { quoteLine } from './decisive-lines.ts'
import { type FailureReason, reasonIn } from './reasons.ts'

/** Only whole lines of a program count: anybody can get words into a log, as the name of a failed login. */
const LINE = /^[A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d \S+ ([\w-]+)(?:\[\d+\])?: (.{1,2000})/

const messagesOf = (journal: readonly string[], ...programs: string[]): string[] =>
  journal.flatMap((line) => {
    const [, program = '', message = ''] = LINE.exec(line) ?? []
    return programs.includes(program) ? message : []
  })

/** `isOnlyShare`: no other network storage of the node is away, so a failed mount is its own. */
export type SoughtStorage = { storage: string; thinPool: string | undefined; isOnlyShare: boolean }

/** pvestatd tries to activate each storage every 10 s, and logs why it cannot (PVE/Storage.pm). */
export const storageReasonIn = (
  journal: readonly string[],
  { storage, thinPool, isOnlyShare }: SoughtStorage,
): FailureReason | undefined => {
  const line = messagesOf(journal, 'pvestatd').findLast(
    (text) =>
      text.startsWith(`${storage}: `) ||
      text.includes(`storage '${storage}'`) ||
      (thinPool !== undefined && text.split(/[\s']/).includes(thinPool)) ||
      (isOnlyShare && text.startsWith('mount error: ')),
  )
  return line === undefined ? undefined : reasonIn([line])
}

const LXC_WORDS = /produced output: (.+)|:\d+ - (.* - Failed to exec .+)/
const FILE_SYSTEM =
  /^(?:EXT4-fs|JBD2|XFS|BTRFS|Buffer I\/O)\b.*\b(?:error|failed|corrupt|can't|bad)/i

/** What LXC said of a container, or the kernel of any file system. It may be unrelated to the start. */
export const startHintIn = (journal: readonly string[], vmid: string): string | undefined => {
  const own = messagesOf(journal, 'lxc', 'lxc-start')
    .filter((text) => text.startsWith(`${vmid}: `))
    .flatMap((text) => LXC_WORDS.exec(text)?.slice(1).find(Boolean) ?? [])
  const line = own.at(-1) ?? messagesOf(journal, 'kernel').find((text) => FILE_SYSTEM.test(text))
  return line && quoteLine(line)
}
