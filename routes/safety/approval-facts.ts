/** Facts for an approval: the plan, dependants of the target, the last backup. */

import { isRepair } from '../../lib/assistant/runbooks/job.ts'
import { isFresh } from '../../lib/base/clock.ts'
import { guestRef, siteOfKey, splitKey } from '../../lib/base/sites.ts'
import { ownerCaveat } from '../../lib/cluster/backups/condition.ts'
import { readDifference, readFaultyPassage } from '../../lib/cluster/changes/difference.ts'
import { onlySite } from '../../lib/cluster/sites/rows.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { Approval } from '../../lib/safety/approvals.ts'
import { riskOf } from '../../lib/safety/risk.ts'
import type { Safety } from '../../lib/safety/safety.ts'
import type { Listing, Plan } from '../../lib/tools/define-tool.ts'
import { toolNamed } from '../../lib/tools/registry.ts'
import { whenOf } from '../../views/cluster/time-range.ts'
import { actionWords, toolWords, verbWords } from '../../views/components/action-labels.ts'
import type { CardFacts } from '../../views/components/approval-card.ts'
import { safeJson, shown } from '../../views/components/safe-text.ts'
import { shownListing } from '../../views/safety/listings.ts'
import type { AppContext } from '../context.ts'

export type ApprovalContext = Pick<AppContext, 'safety' | 'clock' | 'cluster' | 'config' | 'jobs'>

export const factsOf = (app: ApprovalContext, a: Approval): CardFacts => {
  const plan = a.plan as Partial<Plan>
  // What a plan does not say is not promised.
  const goes = said(plan.goes) ?? ''
  const stays = said(plan.stays) ?? ''
  const leaning = isForSeveral(a) || a.rule === 'protection' ? [] : leaningOn(app.safety, a)
  const isRisky = a.tier === 'RED' && !plan.isHarmless
  return {
    id: a.id,
    risk: riskOf(a),
    action: actionWords(a),
    verb: said(plan.button) ?? verbWords(a.tool),
    label: shown(a.label),
    why: whyAsked(a),
    showsWhy: a.rule !== 'tier' || !goes,
    isRaised: a.rule !== 'tier',
    summary: said(plan.summary ?? plan.expected) ?? '',
    warnings: [plan.permanent ?? [], plan.warnings ?? []]
      .flat()
      .map((warning) => shown(warning))
      .concat(isRisky ? leaning : []),
    goes,
    stays,
    checked: [
      ...(plan.checked ?? [plan.before ?? '']).map((line) => shown(line, '')).filter(Boolean),
      ...(isRisky ? [] : leaning),
      ...(plan.namesBackups || isForSeveral(a) ? [] : lastBackup(app, a)),
    ].map((line) => line.replace(/\.$/, '')),
    exact: `${a.tool} ${oneLine(a.args)}`,
    calls: (plan.calls ?? []).map((call) => shown(call)),
    showsCalls: plan.showsCalls === true,
    listings: (plan.listings ?? []).map(shownListing),
    expected: said(plan.expected),
    undo: undoWords(plan.undo),
    by: shown(a.askedBy),
    kind: a.askedKind,
    isOfRunbook: isRepair(app.jobs.find(Number(a.plan.job ?? 0))),
    reason: a.reason === undefined ? undefined : shown(a.reason, ''),
    typed: a.typed,
    option: plan.option,
    replaces: a.replaces,
  }
}

const MOST_DIFFERENCES = 10

/** Returns the masked lines that a plan changes in files. They are only for an admin in a browser. */
export const listDifferences = ({ sites }: Pick<AppContext, 'sites'>, a: Approval): Listing[] => {
  const { differences = [] } = a.plan as Partial<Plan>
  return differences.slice(0, MOST_DIFFERENCES).flatMap((file) => {
    const copies = sites.find(siteOfKey(a.target))?.changes.copies
    const lines = copies && readDifference(file, copies)
    const whole = shownListing({
      title: `What changes in ${file.path}`,
      lines: lines ?? ['Jarvis does not have copies of both versions.'],
      isDiff: lines !== undefined,
    })
    const faulty = copies && file.faulty && readFaultyPassage(file.faulty, file.after?.id, copies)
    // The signs of the whole difference run the other way, so the line stands without a sign.
    const line = faulty?.lines.find((one) => one.startsWith('+'))?.slice(2)
    if (!faulty || line === undefined) return whole
    return [{ ...shownListing({ title: faulty.title, lines: [line] }), leads: true }, whole]
  })
}

/** Its target is only the first of them, which may even be left out. */
export const isForSeveral = ({ args }: Pick<Approval, 'args'>): boolean =>
  Array.isArray(args.vmids) && args.vmids.length > 1

/** A request may lack its reason, and viewers see none for a command. */
const whyAsked = ({ plan, tier }: Approval): string => {
  if (typeof plan.whyAsked === 'string') return shown(plan.whyAsked)
  return tier === 'RED'
    ? 'This needs approval because it can lose data or interrupt something that works.'
    : 'This needs approval because the automation settings ask for it.'
}

const said = (text: string | undefined) => (text === undefined ? undefined : shown(text, ''))

const oneLine = (args: Record<string, unknown>) =>
  safeJson(args)
    .replace(/(?<!\s)\s*\n\s*/g, ' ')
    .trim()

/** A tool that undoes the action is shown by its verb; other texts are shown unchanged. */
const undoWords = (undo: string | undefined) =>
  undo && toolNamed(undo) ? toolWords(undo) : said(undo)

const kindAndId = (target: string): [string, string] => {
  const at = target.indexOf('/')
  return [target.slice(0, at), target.slice(at + 1)]
}

/** Why the target is protected. The graph cannot prove that nothing depends on it. */
const leaningOn = (safety: Pick<Safety, 'protectionIn'>, { target }: Approval): string[] => {
  const { site, key } = splitKey(target)
  const [kind, id] = kindAndId(key)
  // The graph has no files, so it does not know those that extend this one. Nor has it schedules.
  if (kind === 'environment-file' || id === 'schedule') return []
  const protection = safety.protectionIn(site)
  if (!protection) return ['Its dependants are not known now']
  const protectedObject = protection.of({ kind: kind as 'guest', id })
  if (!protectedObject) return []
  return [`${shown(protectedObject.label)} is protected: ${shown(protectedObject.why[0])}`]
}

const lastBackup = (app: ApprovalContext, { target }: Approval): string[] => {
  const [kind, id] = kindAndId(target)
  if (kind !== 'guest') return []
  const snapshot: ClusterSnapshot = onlySite(app.cluster.snapshot(), siteOfKey(target))
  const now = app.clock.now()
  const known = snapshot.backups.find((b) => guestRef(b) === id)
  if (!known || !isFresh(snapshot.parts.backups, now)) return ['its backups are not known now']
  if (!known.last) return ['no backup found']
  const when = whenOf(known.last.at, { now, timeZone: app.config.timeZone })
  return [`last backup ${when} on ${shown(known.last.storage)}${ownerCaveat(known)}`]
}
