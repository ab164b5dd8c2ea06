/** The versions that were taken back in a guest, and that no update brings again. */
import { isSameTag, partsOf } from '../../updates/images/registry.ts'
import { newerTag } from '../../updates/images/tags.ts'
import type { GuestInSite, LookStore } from '../../updates/looks.ts'
import type { Package } from '../../updates/packages.ts'

/** Only an image has `digests`. Its `name` is then its tag, and its `version` is for people. */
export type HeldVersion = { name: string; version: string; digests?: string[] }

/** `job` has taken it back at the time `at` (ms). */
export type Hold = HeldVersion & { job: number; at: number }

export const listHolds = (looks: LookStore, guest: GuestInSite): Hold[] =>
  looks.of(guest, 'holds')?.found ?? []

export const dropHolds = (
  looks: LookStore,
  guest: GuestInSite,
  isOver: (hold: Hold) => boolean,
): void => {
  const { at = 0, found = [] } = looks.of(guest, 'holds') ?? {}
  if (found.some(isOver))
    looks.set(guest, 'holds', { at, found: found.filter((one) => !isOver(one)) })
}

/** Can be repeated. */
export const addHolds = (
  looks: LookStore,
  guest: GuestInSite,
  versions: readonly HeldVersion[],
  { job, at }: Pick<Hold, 'job' | 'at'>,
): void => {
  const earlier = listHolds(looks, guest).filter((one) => one.job !== job)
  looks.set(guest, 'holds', {
    at,
    found: [...earlier, ...versions.map((one) => ({ ...one, job, at }))],
  })
}

export const isHeld = (looks: LookStore, guest: GuestInSite, { name, to = '' }: Package): boolean =>
  listHolds(looks, guest).some((hold) =>
    hold.digests ? hold.digests.includes(to) : hold.name === name && hold.version === to,
  )

/** No look asks for the digest of a tag that the guest has left, so such a hold ends with a later tag. */
export const hasLaterTag = (
  looks: LookStore,
  guest: GuestInSite,
  { name, digests }: Hold,
): boolean => {
  const { repository, tag } = partsOf(name)
  const related = (looks.of(guest, 'tags')?.found ?? []).filter(
    ({ image }) => partsOf(image).repository === repository,
  )
  if (!digests || related.some(({ image }) => isSameTag(image, name))) return false
  return (
    newerTag(
      tag,
      related.flatMap(({ newer }) => newer?.tag ?? []),
    ) !== undefined
  )
}

/** Debian Policy 5.6.12: numbers count by their value, a tilde comes before the end, and letters before other signs. */
const toSortKey = (version: string): string => {
  const [, epoch = '0', upstream, revision = '0'] =
    /^(?:(\d+):)?(.*?)(?:-([^-]*))?$/.exec(version) ?? []
  return `${epoch}#${upstream}#${revision}#`
    .replaceAll('~', '!')
    .replace(/[.+-]/g, '|$&')
    .replace(/\d+/g, (digits) => digits.padStart(20, '0'))
}

/** `seen` are versions that wait or were installed. A registry offers only the newest image of a tag. */
export const isSuperseded = ({ name, version, digests }: Hold, seen: readonly Package[]): boolean =>
  seen.some(({ name: other, to = '' }) =>
    digests
      ? to.startsWith('sha256:') && isSameTag(name, other) && !digests.includes(to)
      : name === other && toSortKey(to) > toSortKey(version),
  )
