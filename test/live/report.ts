/** What `npm run test:real -- live` prints: its plan, a line for each drill, and the summary. */
import type { Site } from './discover.ts'
import {
  compareRestarts,
  compareServices,
  type LiveResult,
  MOST_EXTRA_S,
  MOST_INCIDENT_S,
} from './judge.ts'
import { FOLDER, NAME, USER } from './ownership.ts'
import { guestKeyOf } from './schedule.ts'
import { EVERY_S } from './service-guest.ts'
import type { LiveDrill } from './trial.ts'

export const planText = (
  node: string,
  site: Site,
  drills: readonly LiveDrill[],
  isDisposable: boolean,
): string => {
  const keysOf = (chosen: readonly LiveDrill[]) => [
    ...new Set(chosen.filter((drill) => !drill.whyNot?.(site)).map(guestKeyOf)),
  ]
  const withServices = keysOf(drills.filter(({ guest }) => guest.diskGiB))
  const guests = keysOf(drills.filter(({ guest }) => !guest.diskGiB && !guest.hasSystem))
  const containers = guests.filter((key) => key.startsWith('lxc')).length
  return [
    `Live drills on ${node} (Proxmox VE ${site.version}): ${drills.length}. They create, and remove again:`,
    `- the pool ${NAME}, and the user ${USER} with a token for that pool and the storages`,
    `- containers: ${containers}, each with 128 MiB of memory and 1 GiB on ${site.storage}, from ${site.template}`,
    `- virtual machines: about ${guests.length - containers}, each with 64 MiB of memory; these guests have no network`,
    ...(withServices.length > 0
      ? [
          `- containers with services: ${withServices.length}, each with 512 MiB and 2 GiB; they install nginx, dnsmasq and Docker with apt, and have cards from ${site.cards?.[0]}`,
        ]
      : []),
    ...(keysOf(drills.filter(({ guest }) => guest.hasSystem)).length > 0
      ? [`- a virtual machine from ${site.vmImage} and a copy of it, each with 1.5 GiB of memory`]
      : []),
    `- small storages named ${NAME}… in ${FOLDER}, and backups of these guests`,
    `Guests have numbers from ${site.firstVmid}. What a killed drill has left in that pool is removed first.`,
    isDisposable
      ? `${node} is disposable: crash evidence is switched on for the run, and drills may stop its services, reboot it and reset it.`
      : `Your guests and the node's services are not touched. Crash evidence is ${site.evidence}.`,
    ...(drills.some(({ touchesCluster }) => touchesCluster)
      ? [
          `The cluster is disposable: all waiting updates of ${node} are installed, its guests migrate, and HA is used. The other nodes lose quorum and their API for a while, and get a thin pool of 1.2 GiB in a file. These drills add up to three more guests each.`,
        ]
      : []),
    'Stop your own Jarvis meanwhile: it would report and repair these guests too.',
  ].join('\n')
}

const time = (s: number | undefined): string =>
  (s === undefined ? '-' : `${Math.round(s)} s`).padStart(9)

export const HEADER = `${''.padEnd(8)}${'drill'.padEnd(27)}${['incident', 'alert', 'repair', 'by hand'].map((title) => title.padStart(9)).join('')}`

export const lineOf = (result: LiveResult): string => {
  const { verdict, name, incidentS, alertS, repairS, byHandS, repairs, approvals, why } = result
  const notes = [...new Set(repairs), approvals > 0 && 'approved', why].filter(Boolean).join('; ')
  const times = [incidentS, alertS, repairS, byHandS].map(time).join('')
  return `${(verdict === 'wrong' ? 'WRONG' : verdict).padEnd(8)}${name.padEnd(27)}${times}  ${notes}`.trimEnd()
}

export const summaryText = (results: readonly LiveResult[]): string => {
  const score = (is: LiveResult['is']): string => {
    const run = results.filter((result) => result.is === is && result.verdict !== 'skipped')
    return `${run.filter(({ verdict }) => verdict === 'right').length} of ${run.length} right`
  }
  const restarts = compareRestarts(results)
  const lines = [`Faults: ${score('fault')}. Intended operations: ${score('intended')}.`]
  if (restarts)
    lines.push(
      `Crash to incident: ${restarts.incidentS} s (median of ${restarts.crashes}; target ${MOST_INCIDENT_S} s${restarts.incidentS > MOST_INCIDENT_S ? ', MISSED' : ''}).`,
      `Crash to verified running guest: ${restarts.repairS} s. Start by hand: ${restarts.byHandS} s. Difference: ${restarts.extraS} s (medians of ${restarts.crashes}; target ${MOST_EXTRA_S} s${restarts.extraS > MOST_EXTRA_S ? ', MISSED' : ''}).`,
    )
  const services = compareServices(results)
  if (services) {
    const mostS = 2 * EVERY_S + services.restartS
    lines.push(
      `Killed service to passing check: ${services.passS} s. Restart by hand: ${services.restartS} s (medians of ${services.kills}; target ${mostS} s${services.passS > mostS ? ', MISSED' : ''}).`,
    )
  }
  return lines.join('\n')
}
