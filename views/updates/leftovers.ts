/** The newer packages on `/updates` that an update leaves, and the repositories that are broken. */
import { age } from '../../lib/base/format.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'

type Named = { name: string; reason: string; text: string }

/** `lines` tell all of it, with one for the packages that share a reason. */
export type LeftOut = {
  at: number
  lines: string[]
  packages: (Named & { from: string; to: string; security: boolean })[]
  repositories: Named[]
}

/** A guest, or a node. */
type Machine = { vmid?: number; name: string; left: LeftOut | undefined }

export const leftoverLines = (machines: readonly Machine[], now: number): string[] =>
  machines.flatMap(({ vmid, name, left }) => {
    if (!left) return []
    const title = `${vmid ?? 'Node'} ${shown(name, '')} (asked ${age(left.at, now)} ago)`
    return [`Packages left out: ${title}`, ...left.lines.map((line) => `  ${shown(line)}`)]
  })

export const leftoversJson = (left: LeftOut | undefined) =>
  left ? { at: iso(left.at), packages: left.packages, repositories: left.repositories } : null
