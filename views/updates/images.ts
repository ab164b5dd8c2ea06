/** The Docker images of the guests on `/updates`: which are outdated, and which are left alone. */
import { age, count } from '../../lib/base/format.ts'
import type { TagLook } from '../../lib/jobs/updates/images/tag-look.ts'
import type { PendingImage, Versioned } from '../../lib/jobs/updates/images/types.ts'
import type { UpdateLook } from '../../lib/jobs/updates/looks.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'

type Looks = { images: UpdateLook<'images'> | undefined; tags?: TagLook[] | undefined }
export type GuestImages = Looks & { vmid: number; name: string; isVital: boolean }

export const withDocker = <G extends GuestImages>(guests: readonly G[]): G[] =>
  guests.filter(({ images }) => images?.found?.hasDocker || images?.error)

/** For each image that has a version tag now. */
export const tagsOf = ({ images, tags }: Looks): (TagLook & Versioned)[] =>
  (images?.found?.versioned ?? []).map((one) => {
    const unasked = { changes: [], whyUnknown: 'its registry has not been asked for its tags' }
    return { ...one, ...(tags?.find(({ image }) => image === one.image) ?? unasked) }
  })

/** Includes the images that Jarvis leaves alone, and those with a newer tag. */
export const countOutdated = (looks: Looks): number => {
  const { waiting = [], left = [] } = looks.images?.found ?? {}
  const names = new Set(
    [...waiting, ...left.filter((one) => one.isOutdated)].map(({ name }) => name),
  )
  for (const { image, newer } of tagsOf(looks)) if (newer) names.add(image)
  return names.size
}

const countCurrent = (looks: Looks): number =>
  (looks.images?.found?.current ?? 0) -
  tagsOf(looks).filter(({ isCurrent, newer, whyUnknown }) => isCurrent && (newer || whyUnknown))
    .length

const headOf = (guest: GuestImages, now: number): string => {
  const { at, found } = guest.images!
  const state = found
    ? `${count(countOutdated(guest), 'newer image')}, ${countCurrent(guest)} up to date`
    : 'unknown'
  return `${guest.vmid} ${shown(guest.name, '')}: ${state} (asked ${age(at, now)} ago)`
}

const describeWaiting = ({ name, replaces, version }: PendingImage): string =>
  replaces
    ? `${shown(replaces)} runs, and its files now name ${shown(name)}.`
    : `${shown(name)} has a newer image${version ? ` than version ${version}` : ''}.`

/** Each of its sentences begins with a space. */
export const describeTagEdit = ({ newer, changes }: TagLook, isVital: boolean): string => {
  const edits = changes.map(({ file, line, text }) => `line ${line} of ${file} to "${text}"`)
  const major = newer?.isMajor
    ? ` The newest tag, ${newer.tag}, is a major step, so read its release notes first.`
    : ''
  const apply = isVital
    ? 'run docker compose up -d, because Jarvis depends on this guest'
    : 'update the images'
  const how = edits.length > 0 ? ` Change ${edits.join(' and ')}, and then ${apply}.` : ''
  return `${major}${how}`
}

const describeTag = (look: TagLook, isVital: boolean): string[] => {
  if (!look.newer) return []
  const { tag, minorTag } = look.newer
  const tags = minorTag ? `tags ${minorTag} and ${tag}` : `tag ${tag}`
  return [`${shown(look.image)} has the newer ${tags}.${describeTagEdit(look, isVital)}`]
}

const newerOf = (guest: GuestImages): string[] => {
  const { waiting = [], left = [] } = guest.images?.found ?? {}
  return [
    ...waiting.map(describeWaiting),
    ...tagsOf(guest).flatMap((tag) => describeTag(tag, guest.isVital)),
    ...left
      .filter((one) => one.isOutdated)
      .map(({ name, text }) => `${shown(name)} has a newer image, but ${shown(text)}`),
  ]
}

const notesOf = (guest: GuestImages): string[] => {
  const { error, found } = guest.images ?? {}
  if (error) return [shown(error)]
  return [
    ...(found?.left ?? []).filter((one) => !one.isOutdated).map(({ text }) => shown(text)),
    ...tagsOf(guest).flatMap(({ image, whyUnknown }) =>
      whyUnknown ? `${shown(image)} may have a newer tag, but ${whyUnknown}.` : [],
    ),
  ]
}

const UNASKED = ['registry-down', 'rate-limit', 'login', 'not-found', 'slow']

/** Why it is not known whether its images are current, as sentences. */
export const unaskedIn = ({ images }: Looks): string[] =>
  images?.error
    ? [images.error]
    : (images?.found?.left ?? []).flatMap((one) => (UNASKED.includes(one.reason) ? one.text : []))

export const imageLines = (guests: readonly GuestImages[], now: number): string[] =>
  withDocker(guests).flatMap((guest) => [
    headOf(guest, now),
    ...[...newerOf(guest), ...notesOf(guest)].map((line) => `  ${line}`),
  ])

export const imagesJson = (looks: Looks) => {
  const { images } = looks
  if (!images || images.found?.hasDocker === false) return null
  const { at, found, error = null } = images
  return {
    at: iso(at),
    error,
    current: countCurrent(looks),
    newerTags: tagsOf(looks).flatMap(({ image, newer, changes }) =>
      newer ? { image, tag: newer.tag, major: newer.isMajor, changes } : [],
    ),
    waiting: (found?.waiting ?? []).map(({ name, from = '', to = '' }) => ({
      image: name,
      from,
      to,
    })),
    leftAlone: (found?.left ?? []).map(({ name, reason, text, isOutdated = false }) => ({
      image: name,
      reason,
      text,
      outdated: isOutdated,
    })),
  }
}
