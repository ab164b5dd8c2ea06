/** Decides which files of a guest belong to a service, and which are never read or edited. */

import { AppError } from '../../../base/errors.ts'
import { isBelow } from '../../../base/sanitize.ts'
import { findArea } from '../../../cluster/changes/node-files.ts'
import { isFileOf } from '../../../cluster/changes/services/compare.ts'
import type { ServiceState } from '../../../cluster/changes/services/types.ts'
import { isSecretOfProxmox } from '../../../cluster/inside/node-secrets.ts'
import { machineKey } from '../../../cluster/machine.ts'
import type { TrialPlace } from '../types.ts'

const OF_LOGINS =
  /authorized_keys|\/etc\/pve\/(?:user\.cfg|domains\.cfg|authkey)|sudoers|\/\.ssh\/|\/etc\/(?:ssh|dropbear|pam\.d|security|polkit-1|doas\.d)\/|\/etc\/(?:passwd|group|doas\.conf|sudo\.conf|ld\.so\.preload)-?$|\/g?shadow(?:-|\.bak)?$/
const OF_KEYS = /\.(?:key|p12|pfx)$|\/id_\w+$/
const OF_THE_KERNEL = /^\/(?:proc|sys|dev)\//
const OF_JARVIS = /\/jarvis(?:[/.]|-kept|$)/i

export const isLog = (path: string): boolean => /^\/var\/log\/|\.(?:log|err)(?:\.\d)?$/.test(path)

export const listServicesOf = ({ site, guest }: TrialPlace, path: string): ServiceState[] =>
  (site.changes.surveyOf(machineKey(guest.ref))?.services ?? []).filter((one) =>
    isFileOf(one, path),
  )

const isOfJarvis = (at: TrialPlace, path: string): boolean => {
  const services = listServicesOf(at, path)
  if (services.some(({ name, image }) => /jarvis/i.test(`${name} ${image?.tag}`))) return true
  const isOfNode = at.guest.ref.kind === 'node' && findArea(path) !== undefined
  // Its own files can lie anywhere in its guest, so only those of other services are open there.
  return (
    OF_JARVIS.test(path) ||
    (at.site.runsIn(machineKey(at.guest.ref)) && services.length === 0 && !isOfNode)
  )
}

const whyClosed = (at: TrialPlace, path: string): string | undefined => {
  if (isSecretOfProxmox(path)) return 'holds secrets of Proxmox'
  if (OF_LOGINS.test(path)) return 'decides who may log in'
  if (findArea(path) === 'raw-lines') return 'holds the settings of a guest'
  if (OF_KEYS.test(path)) return 'may hold a private key'
  if (OF_THE_KERNEL.test(path)) return 'belongs to the kernel'
  return isOfJarvis(at, path) ? 'may belong to Jarvis itself' : undefined
}

export const requireOpen = (at: TrialPlace, path: string): void => {
  const why = whyClosed(at, path)
  if (why)
    throw new AppError('forbidden', `${path} ${why}, so Jarvis neither reads nor edits it.`, {
      next: 'A person can do it in a terminal.',
      details: { rule: 'closed-file' },
    })
}

/** The commands in a crontab often carry tokens without a name, which no mask finds. */
const isCrontabOfNode = ({ guest }: TrialPlace, path: string): boolean =>
  guest.ref.kind === 'node' && findArea(path) === 'cron'

/** Lists the configuration and log files that the last survey has found. */
export const listTiedFiles = (at: TrialPlace): string[] =>
  Object.entries(at.site.changes.surveyOf(machineKey(at.guest.ref))?.files ?? {})
    .filter(([path, { type, id }]) => type !== 'folder' && (id || isLog(path)))
    .map(([path]) => path)
    .filter((path) => !whyClosed(at, path) && !isCrontabOfNode(at, path))
    .sort()

/** Debian names the folder of a log like that of the configuration, which may differ from the unit, as with Samba. */
const isLogOfService = (at: TrialPlace, path: string): boolean =>
  isLog(path) &&
  [path, path.replace(/^\/var\/log\/(?=.+\/)/, '/etc/')].some(
    (one) => listServicesOf(at, one).length > 0,
  )

/** `path` has no link in it. */
export const isTied = (at: TrialPlace, path: string): boolean => {
  const { excluded } = at.site.changes.ownPathsOf(machineKey(at.guest.ref))
  if (excluded.some((one) => isBelow(path, one))) return false
  return listTiedFiles(at).includes(path) || isLogOfService(at, path)
}
