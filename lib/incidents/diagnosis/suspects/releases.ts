/** Makes one change of a new release, with the files and packages that its updater has changed along with it. */
import { minutes } from '../../../base/clock.ts'
import { isBelow } from '../../../base/sanitize.ts'
import { identifyProgram } from '../../../cluster/changes/programs/program.ts'
import { isCleared, type OpenChange, ROUNDING_MS, type SuspectInquiry } from './inquiry.ts'

/** A survey takes these files for settings, although they come with a release. */
const OF_RELEASE = /\/\.[\w-]+\/|lock\.|pnpm-|pyproject|\.config\.|[jt]sconfig|compose|example/

const PROVES_MS = minutes(3)

/** No restart proves the release of a site, so its check does. */
export const dropProvedReleases = (inquiry: SuspectInquiry): SuspectInquiry => {
  const { service, changes, passedAt } = inquiry
  if (!service.program?.isSite || inquiry.doubtsChecks) return inquiry
  const open = changes.filter(
    ({ kind, latest }) => kind !== 'version' || latest + PROVES_MS > passedAt,
  )
  return { ...inquiry, changes: open }
}

/** `others` are the open changes of files and packages. `numbered` is the likeliest of the versions that have changed, which may be that of a library. */
export const joinRelease = (
  others: readonly OpenChange[],
  numbered: OpenChange | undefined,
  inquiry: SuspectInquiry,
): OpenChange[] => {
  const { service } = inquiry
  const steps = inquiry.changes
    .filter((one) => one.kind === 'version')
    .filter((one) => one.services?.includes(service.name) && !isCleared(one.latest, inquiry))
    .filter(({ items }) => items[0]?.from)
  const first = steps.at(-1)
  if (!first) return others.concat(numbered ?? [])
  const { name, before, from, places = [] } = first.items[0]!
  if (service.program && identifyProgram(service.program) === from) return [...others]
  const release: OpenChange = {
    kind: 'version',
    changes: [first.id],
    at: first.latest,
    earliest: first.earliest,
    subject: numbered?.subject ?? name,
    before: numbered?.before,
    after: numbered?.after,
    formerVersion: !numbered || numbered.subject === name ? before : undefined,
    isOwn: true,
    naming: 0,
    canRevert: true,
  }

  const along = others.filter(({ at }) => at >= first.earliest - ROUNDING_MS)
  const inside = along.filter(({ subject }) => places.some((place) => isBelow(subject, place)))
  const isLauncher = ({ subject }: OpenChange): boolean =>
    service.roots.some(({ path }) => path === subject) &&
    !/\.(?:env|conf|ya?ml|toml|ini|json)$/.test(subject)
  const isSmall = !steps.some(({ items }) => items[0]!.isRelease)
  if (isSmall && inside.some((one) => one.canRevert && isLauncher(one))) return [...others]

  const shipped = inside.filter(
    (one) => isLauncher(one) || OF_RELEASE.test(one.subject) || one.how === 'unproved',
  )
  const settings = along.filter(
    (one) => one.kind === 'files' && one.isOwn && one.canRevert && !shipped.includes(one),
  )
  const units = settings.filter(({ subject }) => subject.includes('/systemd/'))
  const runtime = along.find(({ kind }) => kind === 'packages')
  const listIds = (all: readonly OpenChange[]): number[] => all.flatMap(({ changes }) => changes)
  release.changes = listIds([release, ...units])
  release.runtime = runtime && { changes: runtime.changes, packages: runtime.packages ?? [] }
  release.migrated = listIds(settings.filter((one) => one.how === 'edited' && !units.includes(one)))
  release.naming = Math.max(
    numbered?.naming ?? 0,
    ...shipped.map(({ naming }) => naming),
    runtime?.naming ?? 0,
  )
  // The other changes stay suspects, but come before the release only if the error names them.
  const rest = others
    .filter((one) => !shipped.includes(one) && one.how !== 'unproved')
    .filter(
      (one) => !inside.includes(one) || one.naming > 0 || one.how === 'permissions' || isSmall,
    )
    .map((one) => (along.includes(one) && !isSmall ? { ...one, isOwn: false } : one))
  return [release, ...rest]
}
