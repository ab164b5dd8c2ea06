/** "If it breaks": what Jarvis could put back, and what no backup covers. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { WayBackJson } from '../../lib/cluster/applications/json.ts'
import type { Restorable } from '../../lib/cluster/backups/restorable.ts'
import { storedPanel } from '../checks/form.ts'
import { whenOf } from '../cluster/time-range.ts'
import { glyph } from '../components/icons.ts'
import type { Moment } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type ProtectionView = {
  /** `ref` is that of the guest or node. */
  ref: string
  isOnNode: boolean
  waysBack: readonly WayBackJson[]
  /** Jarvis has surveyed its units or containers. */
  isSurveyed: boolean
  /** The owner has agreed to copies of files, and to kept versions. */
  keepsCopies: boolean
  keepsVersions: boolean
  backup: Restorable | undefined
  /** Jarvis neither rolls back nor restores a guest that it depends on. */
  isVital: boolean
  /** No backup of its machine holds these folders, or these disks of a VM. */
  folders: readonly string[]
  disks: readonly string[]
}

export type Assurance = { isGood: boolean; text: string; href?: string | undefined }

const describeWay = ({ kind, version, at }: WayBackJson, moment: Moment): string | undefined => {
  const which = version ? `Version ${shown(version)}` : 'The version that works'
  const when = at ? whenOf(Date.parse(at), moment) : ''
  const sentences: Partial<Record<WayBackJson['kind'], string>> = {
    'file-copies': 'Its configuration can be put back.',
    'kept-version': `${which} is kept.`,
    'supervisor-download': `${which} can be installed again.`,
    'supervisor-backup': `Home Assistant has a backup of it from ${when}.`,
    'supervisor-safe-mode': 'It can start in safe mode.',
    snapshot: `Its guest has a snapshot from ${when}.`,
  }
  return sentences[kind]
}

const listGaps = ({
  waysBack,
  isSurveyed,
  keepsCopies,
  keepsVersions,
  ref,
}: ProtectionView): Assurance[] => {
  if (!isSurveyed)
    return [{ isGood: false, text: 'Jarvis has not seen its files, so it cannot put them back.' }]
  const has = (...kinds: WayBackJson['kind'][]): boolean =>
    waysBack.some(({ kind }) => kinds.includes(kind))
  const gaps: Assurance[] = []
  if (!has('file-copies')) {
    const text = keepsCopies
      ? 'Jarvis has no copy of its configuration.'
      : 'Copies of configuration files are turned off.'
    gaps.push({ isGood: false, text, href: paths.guestFiles(ref) })
  }
  if (!has('kept-version', 'supervisor-download', 'supervisor-backup')) {
    const text = keepsVersions ? 'Its version is not kept.' : 'Kept versions are turned off.'
    gaps.push({ isGood: false, text, href: paths.keptVersions() })
  }
  return gaps
}

const describeBackup = ({ backup, isOnNode, isVital, ref }: ProtectionView): Assurance[] => {
  if (isOnNode)
    return [{ isGood: false, text: 'It runs on a node, and Proxmox backs up only guests.' }]
  if (!backup) return []
  const isGood = ['tested', 'exempt'].includes(backup.answer)
  const own = {
    isGood,
    text:
      backup.answer === 'none'
        ? 'Its guest has no backup from which it could be restored.'
        : `Can its guest be restored? ${shown(backup.text)}`,
    href: paths.guestBackups(ref),
  }
  const byHand = {
    isGood: false,
    text: 'Jarvis depends on its guest, so only you can restore that guest.',
  }
  return isVital && backup.from ? [own, byHand] : [own]
}

export const listAssurances = (m: ProtectionView, moment: Moment): Assurance[] => [
  ...m.waysBack
    .flatMap((way) => describeWay(way, moment) ?? [])
    .map((text) => ({ isGood: true, text })),
  ...listGaps(m),
  ...describeBackup(m),
  ...m.folders.map((path) => ({
    isGood: false,
    text: `No backup of Proxmox covers ${shown(path)}.`,
  })),
  ...m.disks.map((key) => ({
    isGood: false,
    text: `No backup covers the disk ${shown(key)} of its guest.`,
  })),
]

/** Only an admin may open the pages that close a gap. */
export const protectionPanel = (assurances: readonly Assurance[], hasLinks: boolean): Html =>
  storedPanel(
    'if-it-breaks',
    'If it breaks',
    html`<ul class="app-rows">${assurances.map(
      ({ isGood, text, href }) =>
        html`<li>${glyph(isGood ? 'proven' : 'attention')}<p>${text}</p>${href && hasLinks ? html`<a href="${href}" aria-label="View: ${text}">View</a>` : ''}</li>`,
    )}</ul>`,
  )
