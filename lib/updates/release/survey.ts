/** Whether a container can go to the next release of Debian, and what its owner should know first. */
import { AppError } from '../../base/errors.ts'
import { bytes, someOf } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { JobSite } from '../../job-steps/types.ts'
import type { GuestRef } from '../../proxmox/guests.ts'
import { runOn } from '../detached.ts'
import { linesAfter } from '../images/projects.ts'
import type { Package } from '../packages.ts'
import { SURVEY } from './scripts.ts'

/** The only step whose release notes Jarvis follows. */
export const NEXT_RELEASE: Package = { name: 'Debian', from: '12', to: '13' }
export const UPGRADABLE_SYSTEM = 'debian 12'

/** Beside the size of what is installed, for the new lists and for packages that grow. */
const SPARE_BYTES = 400 * 2 ** 20
/** Older releases of Proxmox VE may refuse to start a container with Debian 13. */
const LEAST_PROXMOX = 9

/** `why`: a sentence, if Jarvis must not do it. */
export type Survey = { why: string | undefined; warnings: string[] }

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

const whyNotInside = (after: (word: string) => string[]): string | undefined => {
  const namesOf = (word: string): string => harmless(someOf(after(word)), 300)
  const [system = ''] = after('system')
  if (system !== UPGRADABLE_SYSTEM)
    return `It has ${harmless(system, 40)}, and Jarvis upgrades only Debian 12.`
  if (namesOf('database'))
    return `It has ${namesOf('database')}, whose data has to be converted or reindexed by hand.`
  if (namesOf('venv'))
    return `Python changes from 3.11 to 3.13, which would break ${namesOf('venv')}. Upgrade by hand, and then build each environment again.`
  if (namesOf('module'))
    return `Python changes from 3.11 to 3.13, and would no longer find ${namesOf('module')} from pip. Upgrade by hand, and then install each module again.`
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

export const judgeSurvey = (output: string): Survey => {
  if (!output.endsWith('end\n'))
    return { why: 'Jarvis does not understand what it has answered.', warnings: [] }
  const after = (word: string): string[] => linesAfter(output, word)
  const others = after('source').filter((line) => !isDebian(line))
  const warnings: string[] = []
  if (others.length > 0)
    warnings.push(`It also uses other repositories: ${harmless(someOf(others), 400)}`)
  return { why: whyNotInside(after), warnings }
}

/** Throws `conflict` if the upgrade would not be safe. Returns the warnings. */
export const surveyRelease = async (
  site: JobSite,
  ref: GuestRef,
  label: string,
): Promise<string[]> => {
  const refuse = (why: string) => new AppError('conflict', `${label} is not upgraded. ${why}`)
  if (ref.kind !== 'lxc') throw refuse('Jarvis upgrades only containers.')
  const { why, warnings } = judgeSurvey((await runOn(site, ref, SURVEY, [])).stdout)
  if (why) throw refuse(why)
  const { pveversion } = await site.proxmox.nodes.status(ref.node)
  if (!(Number(/\d+/.exec(pveversion)?.[0]) >= LEAST_PROXMOX))
    throw refuse(`Its node needs Proxmox VE ${LEAST_PROXMOX} first.`)
  const { features = '' } = (await site.proxmox.guests.config(ref)).all
  if (!/(?:^|,)nesting=1/.test(String(features)))
    throw refuse('The systemd of Debian 13 needs nesting. Switch that on under Options, Features.')
  return warnings
}
