/** Services that are back after an outage, but may have begun anew without their data. */

import { minutes } from '../../../base/clock.ts'
import { list, someOf } from '../../../base/format.ts'
import { isKeyOf } from '../../../base/keys.ts'
import { harmless, nameOf } from '../../../base/sanitize.ts'
import { paths } from '../../../base/urls.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { choosePreposition } from '../../../cluster/state/machines.ts'
import { type Repair, toMachineArgs } from '../../repairs/repair.ts'
import { FACT, failure, subject } from '../define.ts'
import { enter, insideRule, type Judge } from '../inside-rules.ts'
import { type Reasoned, sh } from '../manual.ts'
import { pageLine } from '../words.ts'

const listLacking: Judge = (_, machine, { changes }) =>
  (changes?.surveyor?.data.listLacking(machineKey(machine)) ?? []).map((lacking) => {
    const { name, places, isUnlisted, moves } = lacking
    const [service, folders] = [nameOf(name), places.map((one) => harmless(one, 200))]
    const { vmid } = machine
    const moved = moves.map(({ path, movedTo }) => harmless(`${path} was moved to ${movedTo}`, 400))
    const returning = moves.filter((one) => !one.isPartOfDatabase)
    return {
      says: `has a service that may have started without its data (${service})`,
      words: {
        headline: `${service} ${choosePreposition(machine)} {name} may have started without its data`,
        why:
          folders.length > 0
            ? [
                `It runs again, but the data that it had in ${list(folders)} is gone or has been replaced.`,
                ...(moved.length > 0 ? [`${someOf(moved, 2)}.`] : []),
                ...(isUnlisted ? ['Jarvis cannot list all of its data.'] : []),
              ]
            : ['It runs again, but Jarvis cannot list its data.'],
      },
      evidence: [pageLine('Service', service), ...folders.map((one) => pageLine('Folder', one))],
      nextStep:
        returning.length > 0
          ? 'If that move was meant and the application has all its data, dismiss this incident.'
          : 'Look at the application. If data is missing, bring it back before your backups are replaced. Dismiss this incident once all is well.',
      moves: returning,
      button:
        vmid && returning.length === 0
          ? { text: 'Show backups', path: paths.guestBackups(`${vmid}`), isPage: true }
          : undefined,
      detail: name,
    }
  })

const moveDataBack: Repair = {
  name: 'move-data-back',
  title: 'Put back a moved folder',
  when: 'A service has started without its data, and the baseline shows where its folder was moved to.',
  tools: ['change_revert'],
  tier: 'RED',
  steps({ object, moves = [], detail: service }) {
    if (moves.length === 0) return undefined
    const args = { ...toMachineArgs(object), differences: moves.map(({ path }) => path), service }
    return [{ tool: 'change_revert', args }]
  },
  words({ moves = [] }) {
    const back = `back ${someOf(
      moves.map(({ path }) => harmless(path, 200)),
      2,
    )}`
    const why =
      'What it has saved since is then set aside. If the move was meant, dismiss this incident.'
    return { action: `Put ${back}`, phrase: [['put', back]], why }
  },
  needsClick: true,
  isTriedOnce: true,
  overWithinMs: minutes(6),
  onRealNode: 'in part: with Caddy and Redis, without Proxmox',
}

const readLog: Reasoned = (target) => {
  const { detail = '' } = target
  const command = detail.endsWith('.service')
    ? sh`journalctl -e -u ${detail}`
    : sh`docker logs ${detail}`
  return {
    why: 'Only you can tell whether the data is missing, and a restore would discard what has been saved since.',
    commands: [['Read how it has started', `${enter(target)} ${command}`.trim()]],
    tab: isKeyOf('node', target.problem.object) ? 'node/jsconsole' : 'guest/console',
  }
}

export const missingDataProblems = subject({
  'guest.data-missing': failure(
    'Started without its data',
    insideRule([], listLacking, { outlastsStop: true }),
    FACT,
    {
      recovery: (detail) => `${nameOf(detail)} in {name} has its data`,
      repair: moveDataBack,
      manual: readLog,
    },
  ),
})
