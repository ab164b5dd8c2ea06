/** What the later repairs of a guest go by: its snapshots, its tested backups and its protection. */
import { days, isWithin } from '../../base/clock.ts'
import { parseKey } from '../../base/keys.ts'
import { lazy } from '../../base/lazy.ts'
import { splitKey } from '../../base/sites.ts'
import { listPastOutages } from '../../incidents/past-outages.ts'
import type { GuestFacts } from '../../incidents/repairs/repair.ts'
import type { Incident } from '../../incidents/store.ts'
import type { Needs } from './services.ts'

type Known = Needs<'config' | 'clock' | 'sites' | 'records' | 'safety' | 'incidents' | 'probations'>

/** After that, the backup may have been pruned. */
const PROOF_MS = days(1)

export const guestFactsOf =
  ({ config, clock, sites, records, safety, incidents, probations }: Known) =>
  (object: string, incident: Incident | undefined): GuestFacts | undefined => {
    const { site, key } = splitKey(object)
    const { kind, ref } = parseKey(key)
    if (kind !== 'guest') return undefined
    const [vmid, now] = [Number(ref), clock.now()]
    const began = (): number => (incident ? incidents.beganAt(incident) : now)
    return {
      now,
      timeZone: config.timeZone,
      // A rollback to the snapshot of a broken state would bring that fault back.
      snapshots: lazy(() => {
        const all = sites.find(site)?.changes.snapshotsOf(vmid) ?? []
        const outages = all.length > 0 ? listPastOutages(incidents, object, all.at(-1)!.at) : []
        const reverts = probations.of(site, vmid).filter(({ isRevert }) => isRevert)
        return all
          .filter(({ name }) => !reverts.some(({ snapshot }) => snapshot === name))
          .filter(
            ({ at }) => !outages.some(({ earliest, latest }) => at >= earliest && at <= latest),
          )
      }),
      workingBackup() {
        const since = began()
        const { backup, backupAt } =
          records.tests
            .of(site, vmid)
            .find(
              ({ at, proof }) => proof === 'checks' && at >= since && isWithin(at, PROOF_MS, now),
            ) ?? {}
        return backup && backupAt ? { volid: backup, at: backupAt } : undefined
      },
      hasFailedTest: (volid) =>
        records.tests
          .of(site, vmid)
          .find(({ backup, outcome }) => backup === volid && outcome !== 'not-run')?.outcome ===
        'failed',
      isVital: () => safety.protectionIn(site)?.of({ kind, id: ref })?.vital === true,
      whyProtected() {
        const protection = safety.protectionIn(site)
        if (!protection) return 'what depends on it is unknown now'
        return protection.of({ kind, id: ref })?.why[0]
      },
    }
  }
