/** What the rules of one site get for the diagnosis of its failed checks. */

import type { OnStop } from '../../base/cleanup.ts'
import { seconds } from '../../base/clock.ts'
import { keyOf, parseKey } from '../../base/keys.ts'
import { keyIn } from '../../base/sites.ts'
import type { ApplicationsOf } from '../../cluster/applications/types.ts'
import { OBSTACLES } from '../../cluster/inside/obstacles.ts'
import { sshOfSite } from '../../cluster/sites/site-ssh.ts'
import type { Site } from '../../cluster/sites/types.ts'
import { createExaminer } from '../../incidents/diagnosis/evidence/examiner.ts'
import type { DiagnosisReaders } from '../../incidents/problems/types.ts'
import { checksIn } from './checks.ts'
import type { Needs } from './services.ts'

type ForDiagnosis = Needs<'clock' | 'log' | 'bus' | 'ssh' | 'sites' | 'checks' | 'applications'>

/** The end of a container is known only as exactly as a look takes. */
const STOP_MS = seconds(30)
const MOST_STOPS = 50

export const openDiagnosis = (
  needs: ForDiagnosis,
  site: Site,
  onStop: OnStop,
): DiagnosisReaders => {
  const { clock, log, bus } = needs
  const { id, insides, cluster, virtualHosts } = site
  const { of: addressOf, lastOf: lastAddressOf, isMissing: lacksAddress } = site.guestAddresses
  const applicationsOf: ApplicationsOf = (machine) => needs.applications.of(id, machine)
  if (!insides) {
    const why = site.hasSsh ? 'Looking into guests is switched off' : 'Jarvis has no SSH'
    return {
      addressOf,
      lastAddressOf,
      lacksAddress,
      applicationsOf,
      changes: site.changes,
      whyUnseen: () => why,
    }
  }
  const actedAt = new Map<string, number>()
  onStop(bus.on('action.started', ({ target }) => void actedAt.set(target, clock.now())))
  const examiner = createExaminer({
    clock,
    log,
    ssh: sshOfSite(needs.ssh, id),
    insides,
    virtualHosts,
    snapshot: () => cluster.snapshot(),
    checks: () => checksIn(needs, site),
    actedAt: (machine) => actedAt.get(keyIn(id, machine)),
    addressOf,
    runCheck: (name) => void needs.checks.runNow(name),
    onSample: cluster.lookSoon,
  })
  onStop(examiner.close)
  onStop(bus.on('checks.changed', examiner.wake))
  onStop(
    bus.on('checks.changed', () => {
      // The first alert of an outage names the settings, and the files of its node, that have changed.
      for (const { status, check, since } of checksIn(needs, site)) {
        if (status !== 'down' || !check.guest) continue
        site.inventory.readAfter(Number(check.guest), since)
        site.changes.surveyAround(keyOf('guest', check.guest), since)
      }
    }),
  )

  const stops: { target: string; from: number; until: number }[] = []
  onStop(
    bus.on('action.finished', ({ tool, target, state, tookS }) => {
      if (!['guest_docker_stop', 'application_stop'].includes(tool) || state !== 'done') return
      stops.push({
        target,
        from: clock.now() - seconds(tookS) - STOP_MS,
        until: clock.now() + STOP_MS,
      })
      stops.splice(0, stops.length - MOST_STOPS)
    }),
  )
  return {
    addressOf,
    lastAddressOf,
    lacksAddress,
    applicationsOf,
    connectionsOf: insides.connectionsOf,
    virtualHostsOf: virtualHosts?.of,
    changes: site.changes,
    examinationOf: examiner.of,
    wasAskedToStop: (machine, at) =>
      stops.some(
        ({ target, from, until }) => target === keyIn(id, machine) && at >= from && at <= until,
      ),
    hasFallenSilent(vmid) {
      const { isConnected = false, stillMs = 0 } = insides.stillnessOf(keyOf('guest', vmid)) ?? {}
      return (isConnected || insides.hasAnswered(keyOf('guest', vmid))) && stillMs > 0
    },
    obstacleOf: insides.obstacleOf,
    stillnessOf: insides.stillnessOf,
    whyUnseen(machine) {
      const obstacle = insides.obstacleOf(machine)
      return (
        obstacle &&
        `Jarvis cannot look into the ${parseKey(machine).kind}, because ${OBSTACLES[obstacle]}`
      )
    },
  }
}
