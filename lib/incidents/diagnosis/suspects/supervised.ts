/** Lists the updates of Core, of an add-on and of custom integrations since a service of Home Assistant OS worked. */

import { basename } from 'node:path'
import { hasSafeMode, readTagVersion } from '../../../cluster/changes/services/supervised.ts'
import type { Survey } from '../../../cluster/changes/services/types.ts'
import type { Change } from '../../../cluster/changes/types.ts'
import { findSlug } from '../../../cluster/inside/home-assistant.ts'
import { isCleared, type OpenChange, type SuspectInquiry } from './inquiry.ts'

const listUpdate = (changes: readonly Change[], { service }: SuspectInquiry): OpenChange[] => {
  const first = changes.findLast((one) => one.kind === 'image')
  const before = readTagVersion(first?.items[0]?.formerTag)
  const after = readTagVersion(service.image?.tag)
  if (!first || !before || before === after) return []
  const { backups } = service.supervised ?? {}
  const update: OpenChange = {
    kind: 'version',
    changes: [first.id],
    at: first.latest,
    earliest: first.earliest,
    subject: findSlug(service.name)?.replace(/^[^_]+_/, '') ?? 'Home Assistant',
    before,
    formerVersion: before,
    after,
    isOwn: true,
    naming: 0,
    // Core needs no backup. The dry run reads unknown backups, and tells the owner of an encrypted one.
    canRevert: !backups || backups.some(({ version }) => version === before),
  }
  return [update]
}

const listIntegrations = (changes: readonly Change[], inquiry: SuspectInquiry): OpenChange[] => {
  const { service, error, around } = inquiry
  const versions = changes.filter((one) => one.kind === 'version')
  const named: string[] = `${error} ${around}`.match(/(?<=custom_components[./])\w+/g) ?? []
  return (service.supervised?.integrations ?? []).flatMap(({ name, version }): OpenChange | [] => {
    const first = versions.findLast(({ items }) => basename(items[0]!.name) === name)
    if (!first) return []
    const { before } = first.items[0]!
    const ofKnown = before === version ? 'edited' : undefined
    return {
      kind: 'version',
      changes: [first.id],
      at: first.latest,
      earliest: first.earliest,
      subject: `the custom integration ${name}`,
      how: before ? ofKnown : 'added',
      before,
      after: version,
      isOwn: true,
      naming: named.includes(name) ? 2 : 0,
      canRevert: false,
    }
  })
}

export const listSupervisedChanges = (inquiry: SuspectInquiry): OpenChange[] => {
  const open = inquiry.changes.filter(
    ({ services, latest }) =>
      services?.includes(inquiry.service.name) && !isCleared(latest, inquiry),
  )
  return [...listUpdate(open, inquiry), ...listIntegrations(open, inquiry)]
}

/** Safe mode shows whether any custom integration is at fault, also one that has not changed. */
export const canRuleOutIntegrations = (survey: Survey | undefined): boolean =>
  survey?.services.some(hasSafeMode) === true
