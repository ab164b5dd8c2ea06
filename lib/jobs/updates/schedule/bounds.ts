/** What a schedule of updates covers, and its bounds in words. Pure. */
import { capitalised, count } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import type { UpdateKind } from '../looks.ts'
import type { Bounds } from './store.ts'

export const kindsOf = ({ packages, images, applications }: Bounds): UpdateKind[] => [
  ...(packages === 'none' ? [] : (['packages'] as const)),
  ...(images ? (['images'] as const) : []),
  ...(applications ? (['application'] as const) : []),
]

/** `setting`: the tags as a configuration has them. Proxmox ignores their case, unless it is told otherwise. */
export const hasTag = (setting: string | undefined, tag: string): boolean =>
  (setting ?? '').toLowerCase().split(/[;, ]/).includes(tag.toLowerCase())

export const covers = ({ tag }: Bounds, { tags, template }: GuestState): boolean =>
  !template && (tag === undefined || hasTag(tags.join(';'), tag))

const PACKAGES = { all: ['all package updates'], security: ['security updates'], none: [] }

const clockTime = (hour: number): string => `${String(hour % 24).padStart(2, '0')}:00`

const nameDay = ({ day }: Bounds): string => (day === 'daily' ? 'day' : capitalised(day))

export const describeStart = (bounds: Bounds): string =>
  `every ${nameDay(bounds)} at ${clockTime(bounds.hour)}`

export const describeKinds = (bounds: Bounds): string => {
  const what = [...PACKAGES[bounds.packages], ...(bounds.images ? ['newer Docker images'] : [])]
  if (bounds.applications) what.push('newer applications from the community scripts')
  return what.join(' and ')
}

/** Who gets what and when, in one sentence. */
export const summariseBounds = (bounds: Bounds | undefined): string => {
  if (!bounds) return 'No guests are updated on a schedule.'
  const { hour, tag } = bounds
  const who = `the guests${tag === undefined ? '' : ` with the tag ${harmless(tag)}`} that can take part`
  return `Every ${nameDay(bounds)} between ${clockTime(hour)} and ${clockTime(hour + bounds.hours)}, ${who} get ${describeKinds(bounds)}.`
}

export const describeBounds = (bounds: Bounds | undefined): string =>
  bounds ? sentencesOf(bounds).join(' ') : summariseBounds(bounds)

export const sentencesOf = (bounds: Bounds): string[] => {
  const { waitDays } = bounds
  return [
    summariseBounds(bounds),
    ...(waitDays > 0 ? [`A version must have waited ${count(waitDays, 'day')}.`] : []),
    bounds.reboot
      ? 'A guest is rebooted if its update needs that.'
      : 'No guest is rebooted for its update.',
    `The probation lasts ${count(bounds.probationHours, 'hour')}.`,
  ]
}
