/** Whether a container can go to the next release of Debian, and what its owner should know first. */

import { AppError } from '../../../base/errors.ts'
import { bytes, someOf } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import { nodeMachine, runOn } from '../../../cluster/machine.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import type { JobSite } from '../../steps/types.ts'
import { linesAfter } from '../images/projects.ts'
import { requireSystem } from '../oci.ts'
import type { Package } from '../packages.ts'
import { describeByHand } from './by-hand.ts'
import { APPLIANCES, CONTAINER_TOOL, SURVEY } from './scripts.ts'

/** The only step whose release notes Jarvis follows. */
export const NEXT_RELEASE: Package = { name: 'Debian', from: '12', to: '13' }
export const UPGRADABLE_SYSTEM = 'debian 12'

/** Beside the size of what is installed, for the new lists and for packages that grow. */
const SPARE_BYTES = 400 * 2 ** 20

const TMP_IN_MEMORY =
  'Debian 13 keeps /tmp in memory, so large files there can use up the memory of the guest. To keep it on disk, run "systemctl mask tmp.mount" first'

/** `why`: a sentence, if Jarvis must not do it. `byHand`: how its owner can, if only a database or Python is in the way. */
export type ReleaseSurvey = {
  why: string | undefined
  byHand?: string | undefined
  warnings: string[]
}

const isDebian = (address: string): boolean => /\bdebian\.org\b/.test(address)

const whyNotSource = (line: string): string | undefined => {
  const [address = '', suite = ''] = line.split(' ')
  const name = `The repository ${harmless(`${address} ${suite}`, 200)}`
  if (/^bookworm-(?:backports|proposed)/.test(suite))
    return `${name} can disturb the upgrade. Remove it first.`
  if (isDebian(address) && !/^bookworm(?:-|$)/.test(suite))
    return `${name} is not that of Debian 12 by name. Remove it, or call it bookworm.`
  const isForOld = /bookworm|debian[/_-]?12/i.test(`${address} ${suite.replace(/^bookworm/, '')}`)
  return isForOld ? `${name} is for Debian 12, and Jarvis cannot name its successor.` : undefined
}

const whyOnlyByHand = (after: (word: string) => string[]): string | undefined => {
  const [databases, environments, modules] = ['database', 'venv', 'module'].map((word) =>
    harmless(someOf(after(word)), 300),
  )
  const reasons = [
    databases && `It has ${databases}, whose data has to be converted or reindexed by hand.`,
    environments &&
      `Python changes from 3.11 to 3.13, which would break ${environments}. Upgrade by hand, and then build each environment again.`,
    modules &&
      `Python 3.13 would no longer find ${modules} from pip. Upgrade by hand, and then install each module again.`,
  ]
  return reasons.filter(Boolean).join(' ') || undefined
}

const whyNotInside = (after: (word: string) => string[]): string | undefined => {
  const namesOf = (word: string): string => harmless(someOf(after(word)), 300)
  const [system = ''] = after('system')
  if (system !== UPGRADABLE_SYSTEM)
    return `It has ${harmless(system, 40)}, and Jarvis upgrades only Debian 12.`
  const appliance = after('appliance').find((name) => APPLIANCES.has(name))
  if (appliance)
    return `It has ${appliance}, which has an upgrade procedure of its own. ${APPLIANCES.get(appliance)}`
  if (namesOf('unfinished'))
    return `The installation of ${namesOf('unfinished')} is unfinished. Run: dpkg --configure -a`
  if (namesOf('held')) return `It holds ${namesOf('held')}. Release that with apt-mark unhold.`
  if (namesOf('pin')) return `${namesOf('pin')} keeps it on its release.`
  const needed = Number(after('used')[0]) * 1024 + SPARE_BYTES
  const free = Math.min(...after('free').map(Number)) * 1024
  if (!(free >= needed && Number.isFinite(free)))
    return `It needs ${bytes(needed)} of free space, and has ${bytes(free)}. Enlarge its disk.`
  return after('source').map(whyNotSource).find(Boolean)
}

export const judgeSurvey = (output: string): ReleaseSurvey => {
  if (!output.endsWith('end\n'))
    return { why: 'Jarvis does not understand what it has answered.', warnings: [] }
  const after = (word: string): string[] => linesAfter(output, word)
  const others = after('source').filter((line) => !isDebian(line))
  const warnings: string[] = [TMP_IN_MEMORY]
  if (others.length > 0)
    warnings.push(`It also uses other repositories: ${harmless(someOf(others), 400)}`)
  const obstacle = whyNotInside(after)
  if (obstacle) return { why: obstacle, warnings }
  const databases = after('database')
  const byHand = databases.length > 0 ? describeByHand(databases, after('source')) : undefined
  return { why: whyOnlyByHand(after), byHand, warnings }
}

/** Older versions refuse to start every point release of Debian 13 (PVE/LXC/Setup/Debian.pm). */
export const whyNotOnNode = (version: string): string | undefined => {
  if (!/^\d+\.\d[\w.+~-]{0,40}$/.test(version))
    return 'Jarvis cannot read the version of pve-container on its node.'
  const needed = Number.parseInt(version, 10) < 6 ? '5.3.1' : '6.0.10'
  return version.localeCompare(needed, 'en', { numeric: true }) < 0
    ? `Debian 13 needs pve-container ${needed}, and its node has ${version}. Update the node first.`
    : undefined
}

/** Throws `conflict` if the upgrade would not be safe. Returns the warnings. */
export const surveyRelease = async (
  site: JobSite,
  ref: GuestRef,
  label: string,
): Promise<string[]> => {
  const refuse = (why: string, next?: string): AppError =>
    new AppError('conflict', `${label} is not upgraded. ${why}`, next ? { next } : {})
  if (ref.kind !== 'lxc') throw refuse('Jarvis upgrades only containers.')
  const settings = (await site.proxmox.guests.config(ref)).all
  requireSystem(label, settings)
  const { why, byHand, warnings } = judgeSurvey(
    (await runOn(site.ssh, ref, { script: SURVEY })).stdout,
  )
  // The commands come last, because an upgrade by hand also needs a guest that can start afterwards.
  if (why && !byHand) throw refuse(why)
  const onNode = whyNotOnNode(
    (
      await runOn(site.ssh, nodeMachine(ref.node), { script: CONTAINER_TOOL, args: [] })
    ).stdout.trim(),
  )
  if (onNode) throw refuse(onNode)
  if (!/(?:^|,)nesting=1/.test(settings.features ?? ''))
    throw refuse('The systemd of Debian 13 needs nesting. Switch that on under Options, Features.')
  if (why) throw refuse(why, byHand)
  return warnings
}
