/** The rows of the list on `/updates`. Each stands for what one button installs. */

import { days } from '../../lib/base/clock.ts'
import { nameApplicationOf } from '../../lib/base/display-names.ts'
import { count, someOf } from '../../lib/base/format.ts'
import { refIn, type SiteId } from '../../lib/base/sites.ts'
import type { Retag } from '../../lib/jobs/updates/images/retag.ts'
import type { PendingImage } from '../../lib/jobs/updates/images/types.ts'
import type { Package } from '../../lib/jobs/updates/packages.ts'
import { shown } from '../components/safe-text.ts'
import { describeTagEdit, tagsOf, unaskedIn } from './images.ts'
import { isOfNote, type LastRun, lastRunWords } from './last-run.ts'
import type { GuestUpdateRow, NodeUpdateRow, SiteUpdates } from './updates.ts'

/** In the order of the list. `manual`: the owner has to do something first. */
const STATES = ['waits', 'manual', 'unknown', 'current'] as const

export type UpdateEntry = {
  of: GuestUpdateRow | NodeUpdateRow
  title: string
  state: (typeof STATES)[number]
  changes: readonly Package[]
  notes: (string | false | undefined)[]
  verb?: 'update' | 'images' | 'application' | 'release' | 'reboot' | undefined
  hasSecurity?: boolean
  /** The application of the guest has an updater of its own, which this row stands for. */
  isOfUpdater?: boolean
  releaseNotes?: readonly { image: string; url: string }[] | undefined
  /** Its button changes the tag of this image. */
  newTag?: Retag | undefined
  last?: LastRun | undefined
}

const OWN =
  'Jarvis runs in this guest, so take a snapshot and update it from the console of Proxmox.'
const OCI =
  'Only a new image updates this container, and Jarvis cannot tell whether there is one. To update it, save its data and create it again.'
const VITAL = 'Jarvis depends on this guest, so update it in a terminal.'

const lastOf = ({ last }: GuestUpdateRow, kind: LastRun['kind']): LastRun | undefined =>
  last && last.kind === kind && isOfNote(last) ? last : undefined

const applicationOf = (guest: GuestUpdateRow): UpdateEntry | [] => {
  if (!guest.application) return []
  const { name, version, latest, fault, obstacle } = guest.application
  const known = latest === version ? 'current' : obstacle ? 'manual' : 'waits'
  const state = latest && version ? known : 'unknown'
  return {
    of: guest,
    title: name,
    state,
    isOfUpdater: true,
    changes: [{ name: '', from: version ?? 'unknown version', to: latest }],
    notes: [
      obstacle ??
        (!latest && (fault ?? 'Only its updater can tell whether there is a newer version.')),
      guest.isVital && VITAL,
    ],
    verb: guest.isVital || obstacle || state === 'current' ? undefined : 'application',
    last: lastOf(guest, 'application'),
  }
}

const releaseOf = (guest: GuestUpdateRow): UpdateEntry => ({
  of: guest,
  title: 'Debian',
  state: 'manual',
  changes: [{ name: '', from: '12', to: '13' }],
  notes: [
    guest.isVital ? VITAL : 'No schedule changes the release. The upgrade reboots the guest.',
    guest.releaseWarning && `${guest.releaseWarning}.`,
  ],
  verb: guest.isVital ? undefined : 'release',
  last: lastOf(guest, 'release'),
})

const TAG = /:([^:/]+)$/
const tagIn = (image: string): string | undefined => TAG.exec(image)?.[1]

/** A registry names only the digest of a newer image, not its version. */
const changeOf = ({ name, replaces, version }: PendingImage): Package =>
  replaces
    ? { name: name.replace(TAG, ''), from: tagIn(replaces), to: tagIn(name) }
    : { name, from: version, to: 'newer image' }

/** The last update of images belongs to the row of those images, and gets its own if none of them waits. */
const withLast = (entries: UpdateEntry[], guest: GuestUpdateRow): UpdateEntry[] => {
  const last = lastOf(guest, 'images')
  if (!last) return entries
  const names = last.names?.map((name) => name.replace(TAG, ''))
  const own = entries.find(
    ({ changes }) => !names || changes.some(({ name }) => names.includes(name.replace(TAG, ''))),
  )
  if (own) return entries.map((one) => (one === own ? { ...one, last } : one))
  const title = someOf(names!.map(nameApplicationOf)) || 'Docker images'
  return [
    ...entries,
    { of: guest, title, state: 'current', changes: [], notes: [], verb: 'images', last },
  ]
}

const imagesOf = (guest: GuestUpdateRow): UpdateEntry[] => {
  const { waiting = [], left = [], releaseNotes = [] } = guest.images?.found ?? {}
  const notesOf = (name: string) => releaseNotes.find(({ image }) => image === name) ?? []
  const unasked = unaskedIn(guest)
  const pulled: UpdateEntry = {
    of: guest,
    title: someOf(waiting.map(({ name }) => nameApplicationOf(name))) || 'Docker images',
    state: waiting.length > 0 ? 'waits' : unasked.length > 0 ? 'unknown' : 'current',
    changes: waiting.map(changeOf),
    notes: unasked,
    releaseNotes: waiting.flatMap(({ name }) => notesOf(name)),
    verb: 'images',
  }
  const manual = (change: Package, note: string, image = change.name): UpdateEntry => ({
    of: guest,
    title: nameApplicationOf(change.name),
    state: 'manual',
    changes: [change],
    notes: [note],
    releaseNotes: [notesOf(image)].flat(),
  })
  const tagged = tagsOf(guest).flatMap((look): UpdateEntry | [] => {
    const { image, newer, changes } = look
    if (!newer) return []
    const tag = newer.minorTag ?? newer.tag
    const change = { name: image.replace(TAG, ''), from: tagIn(image), to: tag }
    if (guest.isVital || changes.length === 0 || look.isDatabaseStep)
      return manual(change, describeTagEdit(look, guest.isVital).trim(), image)
    const major =
      newer.isMajor &&
      `The newest tag, ${newer.tag}, is a major step, so read its release notes first.`
    const entry = manual(change, major || '', image)
    return { ...entry, state: 'waits', verb: 'images', newTag: { image, tag } }
  })
  const outdated = left.filter(({ isOutdated }) => isOutdated)
  const entries = [pulled, ...tagged, ...outdated.map((one) => manual(changeOf(one), one.text))]
  return withLast(entries, guest)
}

const describeDoubt = (of: GuestUpdateRow | NodeUpdateRow, isCounted: boolean): string | false => {
  if (!of.hasStaleLists) return !isCounted && 'Jarvis has not counted them.'
  const cure =
    'vmid' in of
      ? 'An update refreshes them first.'
      : 'Refresh them in Proxmox, under Updates of the node.'
  return `Jarvis has found no package lists of the last week there, so updates may be hidden. ${cure}`
}

const packagesOf = (of: GuestUpdateRow | NodeUpdateRow): UpdateEntry => {
  const { packages = [], left } = of
  const waiting = of.packages?.length ?? of.waiting
  return {
    of,
    title: waiting ? count(waiting, 'package') : 'Packages',
    state: waiting ? 'waits' : waiting === undefined ? 'unknown' : left ? 'manual' : 'current',
    changes: packages.toSorted((a, b) => Number(!a.isSecurity) - Number(!b.isSecurity)),
    notes: [describeDoubt(of, waiting !== undefined), ...(left?.lines ?? [])],
    verb: 'update',
    hasSecurity: packages.some(({ isSecurity }) => isSecurity),
  }
}

const systemOf = (guest: GuestUpdateRow): UpdateEntry[] => {
  if (guest.isOci)
    return [{ of: guest, title: 'OCI image', state: 'unknown', changes: [], notes: [OCI] }]
  const packages: UpdateEntry = { ...packagesOf(guest), last: lastOf(guest, 'packages') }
  if (guest.isVital) {
    packages.notes.push(guest.hasJarvis ? OWN : VITAL)
    packages.verb = undefined
  }
  if (!guest.needsReboot) return [packages]
  const notes = [`It needs a reboot, because ${guest.needsReboot}.`]
  return [packages, { of: guest, title: 'Reboot', state: 'manual', changes: [], notes }]
}

const nodeOf = (node: NodeUpdateRow): UpdateEntry[] => {
  const { kernel, security, last } = node
  const packages = packagesOf(node)
  if (last && isOfNote(last)) packages.last = last
  if (security) Object.assign(packages, { state: 'waits', hasSecurity: true })
  if (!kernel?.needsReboot) return [packages]
  const changes = [{ name: '', from: kernel.running, to: kernel.next }]
  const notes = ['It is installed, and runs after a reboot.']
  return [packages, { of: node, title: 'Kernel', state: 'waits', changes, notes, verb: 'reboot' }]
}

const rankOf = ({ last, state }: UpdateEntry): number => (last ? -1 : STATES.indexOf(state))

export const entriesOf = ({ guests, nodes }: SiteUpdates, now: number): UpdateEntry[] =>
  [
    ...guests.flatMap(applicationOf),
    ...guests.filter(({ hasNextRelease, isOci }) => hasNextRelease && !isOci).map(releaseOf),
    ...guests.flatMap(imagesOf),
    ...guests.flatMap(systemOf),
    ...nodes.flatMap(nodeOf),
  ]
    .filter(({ state, last }) => state !== 'current' || (last && now - last.at < days(1)))
    .sort((a, b) => rankOf(a) - rankOf(b))

const MOST_CHANGES = 5

const describeChange = ({ name, from, to }: Package): string =>
  `${name} ${[from, to].filter(Boolean).join(' → ')}`.trim()

/** Words a row as one line, for the chat and for tools. */
export const describeEntry = (entry: UpdateEntry, site: SiteId, now: number): string => {
  const { of, title, changes, notes, hasSecurity, last } = entry
  const where =
    'vmid' in of ? `in ${refIn(site, of.vmid)} ${of.name}` : `on the node ${refIn(site, of.name)}`
  const listed = changes.length > 0 ? `: ${someOf(changes.map(describeChange), MOST_CHANGES)}` : ''
  const sentences = [
    `${title} ${where}${listed}.`,
    hasSecurity && 'There are security updates among them.',
    ...notes,
    last && `Last result: ${lastRunWords(last, now)}.`,
  ]
  return shown(sentences.filter(Boolean).join(' '))
}
