/** What an owner's runbook may still name from an earlier release. It would never match or run, so it is a mistake. */

const REMOVED_TOOLS: ReadonlyMap<string, string> = new Map([
  ['guest_revert_change', 'use change_revert, with changes: [ID] in place of change: ID'],
])

export const explainRemovedTool = (name: string): string | undefined => {
  const step = REMOVED_TOOLS.get(name.toLowerCase())
  return step && `this tool was removed; ${step}`
}

/** The kinds of problem, what they said, and what they say today. */
const REWORDED: readonly [kinds: RegExp, former: string, today: string][] = [
  [/^node\.api$/, 'is on, but its API does not answer', 'is online, but its API is not responding'],
  [/^(cluster\.unreachable|share\.silent|process\.stuck)$/, 'does not answer', 'is not responding'],
  [/^replication\./, 'fails, so its copy gets old', 'is failing'],
  [/^ceph\./, 'has no disk, so it stores nothing', 'has no OSDs'],
  [/certificate|expiring/, 'ends', 'expires'],
  [/^cluster\.unreachable$/, 'refuses the token', 'rejects the API token'],
  [/\.degraded$/, 'has a disk pool that is not complete', 'has a degraded disk pool'],
  [/^guest\.crash-loop$/, 'stops again and again', 'is in a crash loop'],
  [/^guest\.(crashed|stopped)$/, 'cause unknown', 'for an unknown reason'],
  [/^guest\.panicked$/, 'an error of QEMU', 'a QEMU error'],
  [/^guest\.ha-error$/, 'was given up by HA', 'is in HA error state'],
  [/\.memory$/, 'has hardly any memory left', 'is low on memory'],
  [/^node\.cpu$/, 'has had no free processor time for a while', 'has high CPU usage'],
  [/^node\.swap$/, 'has used up its swap, so everything on it gets slow', 'has high swap usage'],
  [/^node\.io-wait$/, 'waits for its disks most of the time', 'has high IO delay'],
  [/^network\.hangs$/, 'has a network card that hangs again and again', 'has repeated NIC hangs'],
  [/^jarvis\./, 'the copy of a restore test', 'its temporary copy of a guest'],
  [/^job\./, 'cancelled halfway', 'cancelled'],
  [/^node\.lost$/, 'is lost', 'is offline'],
  [/^service\.failed$/, 'has a service that failed', 'has a failed service'],
  [/^samba\.errors$/, 'has errors of Samba', 'has Samba errors'],
  [/^storage\.disabled$/, 'is switched off', 'is disabled'],
  [/^updates\./, 'wait on', 'are available on'],
  [/^quorum\.lost$/, 'has lost its quorum: nothing can be changed, since', 'lost its quorum when'],
  [/^node\.hot$/, 'k10temp', 'CPU'],
  [/^node\.hot$/, 'coretemp', 'CPU'],
]

/** The sentence of a failed check named its results, or the state or the guest of its service. */
const FORMER_OUTAGE =
  /\bdown: |^(: )?in \d+ \S+, |(service|container) is (stopped|running)|running but not|card of its guest/

const hasWords = (text: string, words: string): boolean =>
  new RegExp(`(?<![a-z])${words.replace(/[^\w ]/g, '\\$&')}(?![a-z])`).test(text)

export const explainFormerWords = (kind: string, contains: string): string | undefined => {
  if (kind === 'check.down' && FORMER_OUTAGE.test(contains))
    return 'this problem now names its cause; copy the words from one of its incidents'
  // A single word of a former sentence may be the name of a service or a guest.
  const isPartOf = (former: string, today: string): boolean =>
    contains.includes(' ') && hasWords(former, contains) && !today.includes(contains)
  const [, former, today] =
    REWORDED.find(
      ([kinds, former, today]) =>
        kinds.test(kind) && (hasWords(contains, former) || isPartOf(former, today)),
    ) ?? []
  return former && `this problem now says "${today}" in place of "${former}"`
}
