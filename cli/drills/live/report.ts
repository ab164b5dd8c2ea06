/** What `jarvis drill --live` prints: its plan, a line for each drill, and the summary. */
import type { Site } from './discover.ts'
import { compareRestarts, type LiveResult, MOST_EXTRA_S } from './judge.ts'
import { FOLDER, NAME, USER } from './ownership.ts'
import { guestKeyOf } from './schedule.ts'
import type { LiveDrill } from './trial.ts'

export const planText = (
  node: string,
  site: Site,
  drills: readonly LiveDrill[],
  isDisposable: boolean,
): string => {
  const guests = [...new Set(drills.map(guestKeyOf))]
  const containers = guests.filter((key) => key.startsWith('lxc')).length
  return [
    `Live drills on ${node} (Proxmox VE ${site.version}): ${drills.length}. They create, and remove again:`,
    `- the pool ${NAME}, and the user ${USER} with a token for that pool and the storages`,
    `- containers: ${containers}, each with 128 MiB of memory and 1 GiB on ${site.storage}, from ${site.template}`,
    `- virtual machines: about ${guests.length - containers}, each with 64 MiB of memory; all guests have numbers from ${site.firstVmid} and no network`,
    `- small storages named ${NAME}… in ${FOLDER}, and backups of these guests`,
    'What a killed drill has left in that pool is removed first.',
    isDisposable
      ? `${node} is disposable: crash evidence is switched on for the run, and drills may stop its services, reboot it and reset it.`
      : `Your guests and the node's services are not touched. Crash evidence is ${site.evidence}.`,
    'Stop your own Jarvis meanwhile: it would report and repair these guests too.',
  ].join('\n')
}

const time = (s: number | undefined): string =>
  (s === undefined ? '-' : `${Math.round(s)} s`).padStart(9)

export const HEADER = `${''.padEnd(8)}${'drill'.padEnd(25)}${['incident', 'alert', 'repair', 'by hand'].map((title) => title.padStart(9)).join('')}`

export const lineOf = (result: LiveResult): string => {
  const { verdict, name, incidentS, alertS, repairS, byHandS, repairs, approvals, why } = result
  const notes = [...new Set(repairs), approvals > 0 && 'approved', why].filter(Boolean).join('; ')
  const times = [incidentS, alertS, repairS, byHandS].map(time).join('')
  return `${(verdict === 'wrong' ? 'WRONG' : verdict).padEnd(8)}${name.padEnd(25)}${times}  ${notes}`.trimEnd()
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
      `Crash to verified running guest: ${restarts.repairS} s. Start by hand: ${restarts.byHandS} s. Difference: ${restarts.extraS} s (medians of ${restarts.crashes}; target ${MOST_EXTRA_S} s${restarts.extraS > MOST_EXTRA_S ? ', MISSED' : ''}).`,
    )
  return lines.join('\n')
}
