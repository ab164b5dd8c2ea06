/** Runs the scripts of a revert in its guest. Their errors may quote a file, so only fixed words are passed on. */
import { minutes } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { harmless } from '../../base/sanitize.ts'
import {
  type ContainerView,
  describePath,
  withContainers,
} from '../../cluster/changes/baseline/containers.ts'
import { describePlace, hasEnded, runOn } from '../../cluster/machine.ts'
import type { Step } from '../steps/types.ts'
import type { InGuest, MarkedGuest, TrialPlace } from './types.ts'

const REFUSALS = {
  changed: '{subject} is no longer as the confirmation showed it.',
  link: 'A link has taken the place of {subject} or of a folder above it, and Jarvis does not write through it.',
  special: '{subject} is no longer the kind of file that Jarvis has recorded.',
  'no-room':
    'Jarvis cannot keep the present state in {subject}. The disk may be full or read-only.',
  unwritable: 'Jarvis cannot write {subject}. Its disk may be full or read-only.',
  'follows-links':
    'This node cannot keep the links in {subject} from being followed, so Jarvis changes nothing there.',
  'no-baseline':
    'Jarvis cannot compare this machine with its baseline. It may have none, or its disk may be too slow.',
  'no-source':
    'Jarvis has no source for the former content of {subject}. It takes only code from a snapshot or backup, because the data there may be outdated.',
  'not-in-backup': 'The snapshot or backup does not have {subject} as it last worked.',
  edited: '{subject} was edited, and not cut off, so Jarvis does not replace it.',
  'unread-snapshot':
    'Jarvis could not read the files from the snapshot {subject}. It may lack them, or the container may be locked.',
  'still-active':
    'Proxmox could not deactivate the snapshot {subject} after Jarvis had opened it, so Jarvis has put nothing back. Check its storage.',
  'no-layers': 'Jarvis cannot open the files of the container {subject} for writing.',
  'no-download': 'The package {subject} could not be downloaded.',
  'rule-stays': 'Jarvis could not change the network.',
  'rule-unclear':
    'Jarvis cannot tell this routing rule from others, so it could not add the same one again. Remove it by hand.',
  'rule-gone': 'Jarvis could not add a rule again. The rules are listed in {subject}.',
  'mount-stays': 'Jarvis could not take away the mount at {subject}.',
  'mount-gone': 'Jarvis could not mount {subject} again.',
  'mount-busy': 'One of the mounts has failed, and Jarvis could not unmount {subject} again.',
  'mount-hides': '{subject} holds files that its mount would hide. Move them away first.',
  'own-file':
    '{subject} has been made again since its folder was moved, and replacing it could cut this node off.',
  'split-store':
    'The database has written to a new {subject} since that folder was moved, and the old one lacks those writes.',
  'own-container':
    'Jarvis would have to stop {subject}, in which it runs. Move the folder back by hand.',
  'too-many': '{subject} holds too many files to keep their owners and modes.',
  'no-file': '{subject} does not exist, or is no ordinary file.',
  binary: '{subject} is no text file in UTF-8.',
  'too-large': '{subject} is larger than 256 KiB, which is the most that Jarvis reads or edits.',
  'private-key': '{subject} holds a private key, so Jarvis neither reads nor edits it.',
  'no-lock': '{subject} does not look like a lock file.',
  held: 'A running process holds the lock file {subject}.',
  shared: '{subject} lies on a share, so a process on another machine may hold it.',
  'moved-data':
    'The data has left {subject}, so the former version of this file would start the application without it. Correct the file in the editor instead.',
  'auto-remove':
    'The file was overwritten at the restart. Jarvis cannot stop {subject} to write it again, because Docker would delete that container.',
  'taken-back':
    'The node has taken the change back by itself, because Jarvis could not confirm it in time.',
  pending:
    'Another change of this node still waits for its confirmation. Try again in a few minutes.',
  'not-back': 'The node could not put its former files back.',
  stuck:
    'This node could not take an earlier change back. Run "systemctl status jarvis-guard" there to see which file it cannot write.',
  'active-ha':
    'HA is active in this cluster, and would reset a node that loses its network for a minute. Make this change at the console.',
  'no-quorum': 'This node has no quorum, so Jarvis leaves its network and firewall alone.',
  unguarded:
    'Jarvis could not set the timer that takes this change back, so it has changed nothing.',
  'not-stopped': 'Docker has not stopped the container {subject}, so Jarvis has moved no folder.',
  'not-restarted': '{subject} has refused to restart, and still runs as before.',
  compose: 'Docker Compose could not start {subject}.',
  stack:
    'The stack of {subject} is down, and only Portainer knows its name. Start it in Portainer.',
  'too-large-to-keep':
    'With {subject}, the copies would be larger than 2 GiB. Name only the files or folders that the script changes.',
  'copies-gone':
    'The copies in {subject} were deleted or changed, so Jarvis does not put them back.',
  temporary:
    'Jarvis has put nothing back, because Docker would delete the container {subject} at its stop.',
  'still-writes': 'Jarvis has put nothing back, because a service keeps writing to {subject}.',
  'half-back': 'Jarvis could not put {subject} back, so its services stay stopped.',
  'script-gone': 'The script is no longer in {subject}.',
  'still-runs': 'A process of the script does not end.',
  volumes: 'Docker Compose would give {subject} new, empty volumes, so Jarvis has not started it.',
}
type Refusal = keyof typeof REFUSALS

export const refuse = (rule: string, text: string): AppError =>
  new AppError('conflict', text, { details: { rule } })

export const refuseFor = (rule: Refusal, subject: string): AppError =>
  refuse(
    rule,
    REFUSALS[rule].replace('{subject}', () => harmless(describePath(subject), 200)),
  )

/** Settings, snapshots and backups exist only for guests, and need the API. */
export const requireGuest = ({ guest }: Pick<InGuest, 'guest'>): MarkedGuest => {
  const { label, ref, mark } = guest
  if (ref.kind === 'node')
    throw refuse('unsupported', `${label} is a node, which has neither snapshots nor backups.`)
  if (mark) return { ...guest, ref, mark }
  throw refuse('state', `This needs a snapshot or backup of ${label}, and so the API of Proxmox.`)
}

/** A script that has begun to write must go on when Jarvis dies. */
export const PRELUDE = `exec 2>/dev/null
trap '' HUP PIPE
set -f
refuse() { printf 'refused %s %s\\n' "$1" "$2"; exit 1; }`

/** The largest file takes a third more in Base64. */
const MOST_BYTES = 1_000_000

const REFUSED = new RegExp(`^refused (${Object.keys(REFUSALS).join('|')}) (.*)$`, 'm')

export const throwIfRefused = (output: string): void => {
  const [, rule, subject = ''] = REFUSED.exec(output) ?? []
  if (rule) throw refuseFor(rule as Refusal, subject)
}

type Caller = TrialPlace & { step?: Step; timeoutMs?: number; containers?: ContainerView }

/** Returns the output. Throws `conflict` if the script refuses, and `unreachable` unless it prints `end`. */
export const runScript = async (
  { site, guest, step, containers, timeoutMs = minutes(step ? 10 : 0.5) }: Caller,
  script: string,
  args: readonly string[],
  input?: string,
): Promise<string> => {
  if (!site.ssh) throw refuse('ssh', 'This needs SSH, and no SSH key is configured.')
  const call = { script, args, input, timeoutMs, maxBytes: MOST_BYTES, signal: step?.signal }
  const { stdout } = await runOn(site.ssh, guest.ref, withContainers(call, containers))
  throwIfRefused(stdout)
  if (hasEnded(stdout)) return stdout
  throw new AppError('unreachable', `A command ${describePlace(guest)} has not run to its end.`)
}
