/** Services that run, but have rejected a change of their configuration. */

import { basename } from 'node:path'
import { minutes } from '../../../base/clock.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { choosePreposition } from '../../../cluster/state/machines.ts'
import { isSpent } from '../../repairs/changes.ts'
import { type Repair, toMachineArgs } from '../../repairs/repair.ts'
import { FACT, failure, subject } from '../define.ts'
import { enter, insideRule, type Judge, MAX_PER_GUEST } from '../inside-rules.ts'
import { type ManualFor, sh } from '../manual.ts'
import { pageLine } from '../words.ts'

const listRejections: Judge = (_, machine, { changes }) =>
  (changes?.surveyor?.listRejecting(machineKey(machine)) ?? [])
    .slice(0, MAX_PER_GUEST)
    .map(({ name, rejection, isOutdated }) => {
      const { path } = rejection
      return {
        says: `has a service that rejects the change of ${basename(path)} (${nameOf(name)})`,
        words: {
          headline: `${nameOf(name)} ${choosePreposition(machine)} {name} rejects the change of ${basename(path)}`,
          why: [
            `It has started, but reports an error in ${path}, so it may run without some or all of its settings.`,
          ],
        },
        evidence: [pageLine('Service', nameOf(name)), pageLine('File', path)],
        nextStep: 'Correct the file, and restart the service.',
        detail: name,
        rejection,
        isWaiting: isOutdated,
      }
    })

const rejected = insideRule([], listRejections, { outlastsStop: true })

const revertRejected: Repair = {
  name: 'revert-rejected-file',
  title: 'Revert a rejected file',
  when: 'A service runs, but has reported a new error in a changed file at its start.',
  tools: ['change_revert'],
  tier: 'RED',
  steps(problem, scene) {
    const { rejection, detail: service } = problem
    if (!rejection?.canRevert) return undefined
    const whole = { ...toMachineArgs(problem.object), changes: rejection.changes, service }
    const smallest = { ...whole, ...rejection.smallest }
    return [{ tool: 'change_revert', args: isSpent(smallest, scene) ? whole : smallest }]
  },
  words({ rejection }) {
    const change = `the change of ${basename(rejection!.path)}`
    return { action: `Revert ${change}`, phrase: [['revert', change]] }
  },
  needsClick: true,
  // A rejection lasts until the next start, although the owner may have corrected the file since.
  // The revert restarts a service that runs, which needs a person in a protected guest.
  isProved: ({ rejection }, { survey, guest }) =>
    guest?.whyProtected() === undefined &&
    rejection?.faulty !== undefined &&
    survey?.files[rejection.faulty.path]?.id === rejection.faulty.version,
  isTriedOnce: true,
  // A start is judged by the first look that comes three minutes after it.
  overWithinMs: minutes(10),
  onRealNode: 'in part: with Home Assistant, without Proxmox',
}

const readLog: ManualFor = (target) => {
  const { detail = '' } = target
  const command = detail.endsWith('.service')
    ? sh`journalctl -e -u ${detail}`
    : sh`docker logs ${detail}`
  return {
    why: 'Jarvis can revert a file only if it has a copy of the former version.',
    commands: [['Read the error', `${enter(target)} ${command}`]],
    tab: 'guest/console',
  }
}

export const rejectedFileProblems = subject({
  'guest.file-rejected': failure('Configuration rejected', rejected, FACT, {
    recovery: (detail) => `${nameOf(detail)} in {name} no longer rejects a change`,
    repair: revertRejected,
    manual: readLog,
  }),
})
