/** Answers the run that keeps versions. The copies are data of the guest, so a rollback takes them back. */
import { lines } from '../world/place.ts'
import type { GuestScript } from './file-commands.ts'

/** The sizes of a copy, in KiB. */
const SIZES: Record<string, number> = { program: 118_000, image: 74_000, package: 900 }

const start: GuestScript = ([, , staying = '', ...words], guest) => {
  const former = Object.entries(guest.data?.keptVersions ?? {})
  const keptVersions = Object.fromEntries(former.filter(([id]) => staying.split(' ').includes(id)))
  while (words.length > 0) {
    const [kind = '', id = ''] = words.splice(0, 3 + (Number(words[2]) || 0))
    keptVersions[id] = SIZES[kind] ?? 0
  }
  guest.data = { ...guest.data, keptVersions }
  return lines('end')
}

const report: GuestScript = (_, guest) => {
  const copies = Object.entries(guest.data?.keptVersions ?? {})
  return lines(
    ...copies.map(([id, kib]) => `kept ${id} ${kib} ${3 * kib}`),
    'inspected',
    'done',
    'end',
  )
}

const compare: GuestScript = (_, { data }, __, { now }) => {
  const { differences, movedData: moved } = data ?? {}
  if (!differences && !moved) return lines('end')
  const toRow = (at: number, how: string, path: string, to = ''): string =>
    `differs\t${Math.floor(at / 1000)}\t${how}\t${path}\t1\t0\t0\t\t\t${to}\t\t\t0`
  const rows = Object.entries(differences ?? {}).map(([path, { at }]) => toRow(at, 'changed', path))
  if (moved) rows.push(toRow(moved.at, 'moved', moved.path, moved.to))
  return lines(`now ${Math.floor(now() / 1000)}`, ...rows, 'compared', 'end')
}

const moveBack: GuestScript = ([, way], guest) => {
  const moved = guest.data?.movedData
  if (moved && way === 'back')
    guest.data = { ...guest.data, dataListing: moved.listing, movedData: undefined }
  return lines('end')
}

export const versionScripts: Record<string, GuestScript> = {
  'versions-start': start,
  'versions-report': report,
  'baseline-take': () => lines('end'),
  'baseline-compare': compare,
  'baseline-keep': compare,
  'baseline-move': moveBack,
  'baseline-readers': ([, ...programs], { data }) =>
    lines(
      ...Object.entries(data?.differences ?? {})
        .filter(([, { readBy = '' }]) => programs.includes(readBy))
        .map(([path]) => path),
    ),
  'data-list': (_, guest) => lines(...(guest.data?.dataListing ?? []), 'end'),
  'data-run': () => lines('end'),
  'program-set-aside': () => lines('end'),
}
