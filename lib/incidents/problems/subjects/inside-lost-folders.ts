/** Folders in /tmp and /run that a service needs, and that a boot loses. */

import { minutes } from '../../../base/clock.ts'
import { nameOf } from '../../../base/sanitize.ts'
import type { FileVersion } from '../../../cluster/changes/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { choosePreposition } from '../../../cluster/state/machines.ts'
import { listDiagnoses, listSuspects, type Suspect } from '../../diagnosis/record.ts'
import { type Repair, toMachineArgs } from '../../repairs/repair.ts'
import { advice, FACT, subject } from '../define.ts'
import { enter, insideRule, type Judge, MAX_PER_GUEST } from '../inside-rules.ts'
import type { ManualFor } from '../manual.ts'
import type { Finding } from '../types.ts'
import { pageLine } from '../words.ts'

const findLostFolder = (problem: Finding): Suspect | undefined =>
  listSuspects(problem).find(
    (one) => one.isLostFolder && one.evidence === 'named' && one.machine === problem.object,
  )

export const remakeFolder: Repair = {
  name: 'remake-lost-folder',
  title: 'Create a lost folder again',
  when: 'A service does not start because it lacks a folder in /tmp or /run that was there while it worked.',
  tools: ['change_revert'],
  steps(problem) {
    const [{ service, cause } = {}] = listDiagnoses(problem)
    const lost = findLostFolder(problem)
    if (!lost || !service || cause !== 'crashed') return undefined
    const args = { ...toMachineArgs(problem.object), changes: lost.changes, service: service.name }
    return [{ tool: 'change_revert', args }]
  },
  words(problem) {
    const folder = `${findLostFolder(problem)!.subject} again`
    return { action: `Create ${folder}`, phrase: [['create', folder]] }
  },
  leads: true,
  isTriedOnce: true,
  overWithinMs: minutes(3),
  onRealNode: 'in part: with nginx and Docker, without Proxmox',
}

const listRemade: Judge = (_, machine, { changes }) =>
  (changes?.surveyor?.listRemade(machineKey(machine)) ?? [])
    .slice(0, MAX_PER_GUEST)
    .map((remade) => {
      const [name, { path }] = [nameOf(remade.name), remade.folders[0]!]
      return {
        says: `may lose ${path} again at its next boot (${name})`,
        words: {
          headline: `${name} ${choosePreposition(machine)} {name} may fail again after the next boot`,
          why: [`It needs the temporary folder ${path}, and nothing creates that folder at boot.`],
        },
        evidence: [pageLine('Service', name), pageLine('Folder', path)],
        nextStep: 'Let systemd create the folder at each boot.',
        detail: remade.name,
        remade,
      }
    })

/** The fields are those of tmpfiles.d(5). */
const toLine = (path: string, { mode, uid, gid }: FileVersion): string =>
  `d "${path}" ${mode.padStart(4, '0')} ${uid} ${gid} -\n`

const createAtBoot: Repair = {
  name: 'create-folder-at-boot',
  title: 'Create the folder at each boot',
  phrase: [['create', 'the folder at each boot']],
  when: 'Jarvis has created a lost folder again, and no file in /etc/tmpfiles.d names it.',
  tools: ['guest_file_edit'],
  steps(problem) {
    if (!problem.remade?.folders.every(({ version }) => version)) return undefined
    const { name: service, folders } = problem.remade
    const args = {
      ...toMachineArgs(problem.object),
      path: `/etc/tmpfiles.d/${folders.at(-1)!.path.slice(1).replace(/[/ ]/g, '-')}.conf`,
      passage: '',
      replacement: folders.map(({ path, version }) => toLine(path, version!)).join(''),
      service,
    }
    return [{ tool: 'guest_file_edit', args }]
  },
  needsClick: true,
  isTriedOnce: true,
  overWithinMs: minutes(6),
  onRealNode: 'in part: with nginx, without Proxmox',
}

const listRules: ManualFor = (target) => ({
  why: 'A line in /etc/tmpfiles.d creates a folder at each boot.',
  commands: [['List the present lines', `${enter(target)} systemd-tmpfiles --cat-config`]],
  tab: 'guest/console',
})

export const lostFolderProblems = subject({
  'guest.folder-not-kept': advice(
    'Folder lost at boot',
    insideRule([], listRemade, { outlastsStop: true }),
    FACT,
    {
      recovery: (detail) => `{name} no longer loses a folder of ${nameOf(detail)} at boot`,
      repair: createAtBoot,
      manual: listRules,
    },
  ),
})
