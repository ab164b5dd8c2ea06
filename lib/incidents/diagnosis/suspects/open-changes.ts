/** Lists what differs from the state in which a service last worked, and whether an error names it. */

import { basename } from 'node:path'
import type { Change, PackageChange } from '../../../cluster/changes/types.ts'
import { listFileChanges } from './file-changes.ts'
import { isCleared, type OpenChange, ROUNDING_MS, type SuspectInquiry } from './inquiry.ts'
import { dropProvedReleases, joinRelease } from './releases.ts'
import { listSupervisedChanges } from './supervised.ts'

/** Joins the steps of each package into the way from its proved version to its present one. */
const joinVersions = (
  changes: readonly Change[],
  inquiry: SuspectInquiry,
): (PackageChange & { change: Change })[] => {
  const joined = new Map<string, PackageChange & { change: Change }>()
  for (const change of changes.toReversed())
    for (const item of change.items as PackageChange[])
      if (!isCleared(item.at ?? change.latest, inquiry))
        joined.set(item.name, {
          ...(joined.get(item.name) ?? { ...item, change }),
          after: item.after,
        })
  return [...joined.values()].filter(
    ({ before, after }) => before !== undefined && before !== after,
  )
}

const toStem = (name: string): string =>
  name
    .toLowerCase()
    .replace(/^(?:python3|php[\d.]*|ruby|node|libnginx-mod|libapache2-mod)-|[\d.-]+(?:t64)?$/g, '')

/** A package deletes the links that enable it, and they are of no use without it. */
const wentWith = (file: OpenChange, { kind, after, subject, at }: OpenChange): boolean =>
  kind === 'packages' &&
  !after &&
  file.how === 'deleted' &&
  at >= file.earliest - ROUNDING_MS &&
  basename(file.subject).includes(toStem(subject))

const listVersionChanges = (
  kind: 'packages' | 'version' | 'image',
  inquiry: SuspectInquiry,
): OpenChange[] => {
  const { service, changes, error, flaw } = inquiry
  const own = changes.filter(
    (one) => one.kind === kind && (one.services?.includes(service.name) ?? true),
  )
  const isOwn = ({ name }: PackageChange): boolean =>
    kind !== 'packages' || service.packages.includes(name)
  // A service has its own name in every line of its log.
  const isNamed = ({ name, after }: PackageChange): boolean => {
    const stem = toStem(name)
    const mayBeMeant = flaw?.kind === 'missing-program' || after === undefined
    return (
      mayBeMeant &&
      stem.length > 2 &&
      !service.name.includes(stem) &&
      error.toLowerCase().includes(stem)
    )
  }
  const isLibrary = ({ name }: PackageChange): boolean =>
    service.libraries.includes(name) ||
    service.mapped?.includes(name) ||
    ((service.kind === 'container' || service.name === 'docker.service') &&
      /^(?:docker|containerd|runc)/.test(name))
  const rank = (item: PackageChange): number =>
    4 * Number(isNamed(item)) + 2 * Number(isOwn(item)) + Number(service.name.includes(item.name))
  const all = joinVersions(own, inquiry)
    .filter((item) => isOwn(item) || isLibrary(item) || isNamed(item))
    .sort((a, b) => rank(b) - rank(a))
  const [main] = all
  if (!main) return []
  const items = all.filter((item) => isOwn(item) || isNamed(item) || rank(main) < 2)
  return [
    {
      changes: [...new Set(items.map(({ change }) => change.id))],
      packages: kind === 'packages' ? items.map(({ name }) => name) : undefined,
      kind,
      at: main.at ?? main.change.latest,
      earliest: main.at ?? main.change.earliest,
      subject: main.name,
      before: main.before,
      after: main.after,
      isOwn: isOwn(main),
      naming: isNamed(main) ? 2 : 0,
      canRevert: kind !== 'version',
    },
  ]
}

export const listOpenChanges = (inquiry: SuspectInquiry): OpenChange[] => {
  if (inquiry.service.supervised)
    return [...listSupervisedChanges(inquiry), ...listFileChanges(inquiry)]
  const versions = listVersionChanges('packages', inquiry)
  const files = listFileChanges(inquiry).filter(
    (file) => !versions.some((one) => wentWith(file, one)),
  )
  const [image] = listVersionChanges('image', inquiry)
  if (!image) {
    const open = dropProvedReleases(inquiry)
    return joinRelease([...files, ...versions], listVersionChanges('version', open)[0], open)
  }
  // A new tag stands in the Compose file, so the two are one change.
  const steps = inquiry.changes.flatMap((one) =>
    one.kind === 'image' && image.changes.includes(one.id) ? one.items : [],
  )
  const { tag, formerTag } = steps[0]!
  // An image without a version is named by its id or tag, which a button leaves out.
  image.formerVersion = /^v?\d\S*$/.exec(image.before ?? '')?.[0]
  const hasNewTag = tag !== formerTag
  if (hasNewTag)
    Object.assign(image, { before: formerTag, after: inquiry.service.image?.tag ?? tag })
  else image.subject = tag
  const tagged = files.filter(
    ({ subject }) => hasNewTag && /compose[^/]*\.ya?ml$|\/(?:stack)?\.env$/.test(subject),
  )
  image.changes = [...image.changes, ...tagged.flatMap(({ changes }) => changes)]
  return [image, ...files.filter((one) => !tagged.includes(one)), ...versions]
}
