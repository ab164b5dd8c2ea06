/** Says why a node is slow, for its page, its incidents and the chat. Pure. */
import { count, list, percent, rate } from '../../base/format.ts'
import type { BusyProgram } from '../probes/busy-processes.ts'
import type { ProbeResults } from '../probes/results.ts'
import { guestName } from './find-guest.ts'
import { NOTABLE_IO_WAIT } from './guests.ts'
import type { ClusterSnapshot, GuestState, NodeState } from './types.ts'

/** From this share of its cores, the processes of a node are measured. */
const BUSY_CPU = 0.5
/** A guest or program below this share of the node's cores is not named. */
const LEAST_SHARE = 0.02
/** A guest that takes less is no cause, because the node itself or a failing disk is then more likely. */
const CULPRIT = { share: 0.2, bytesPerSecond: 5 * 1024 ** 2 }
const MOST_NAMED = 3

/** `state` and `causes` are sentences. `culprit` is set only if that guest is the main cause. */
export type LoadPart = { state: string; causes: string[]; culprit?: GuestState | undefined }

export type Load = {
  /** The largest first. Shares are of all cores of the node. */
  guests: { guest: GuestState; share: number }[]
  programs: BusyProgram[]
  cpu: LoadPart
  disks: LoadPart
  /** A sentence, if a backup is running. */
  backup: string[]
}

type Surroundings = Pick<ClusterSnapshot, 'guests' | 'tasks'>

export const isBusy = ({ reach, cpu = 0 }: NodeState): boolean =>
  reach === 'online' && cpu >= BUSY_CPU

const withShare = (name: string, share: number): string => `${name} (${percent(share)})`

const explainCpu = (
  node: NodeState,
  running: readonly GuestState[],
  { guests, programs }: Pick<Load, 'guests' | 'programs'>,
  isMeasured: boolean,
): LoadPart => {
  if (node.cpu === undefined || !node.cores)
    return { state: 'Its CPU usage is not known.', causes: [] }
  const usage = `${percent(node.cpu)} of ${count(node.cores, 'core')}`
  if (!isBusy(node)) return { state: `Its CPU has room, at ${usage}.`, causes: [] }
  const ofGuests = guests.reduce((sum, { share }) => sum + share, 0)
  const areGuestsTheCause = ofGuests >= node.cpu / 2
  const named = guests.filter(({ share }) => share >= LEAST_SHARE).slice(0, MOST_NAMED)
  const causes: string[] = []
  if (areGuestsTheCause) {
    const names = list(named.map(({ guest, share }) => withShare(guestName(guest), share)))
    causes.push(`Its guests cause most of the load${names ? `, above all ${names}` : ''}.`)
  } else if (running.some(({ cpu }) => cpu === undefined))
    causes.push('The CPU usage of some guests is not known.')
  else
    causes.push(
      `Most of the load comes from the node itself: its guests use ${percent(ofGuests)} together.`,
    )
  const busiest = programs.slice(0, MOST_NAMED).map(({ name, share }) => withShare(name, share))
  if (busiest.length > 0)
    causes.push(
      `The busiest ${busiest.length > 1 ? 'processes of the node are' : 'process of the node is'} ${list(busiest)}.`,
    )
  else if (!areGuestsTheCause)
    causes.push(
      isMeasured
        ? 'No process stands out, so the load may come from many short ones.'
        : 'Jarvis has no measurement of its processes, which it takes over SSH.',
    )
  const [first] = guests
  const isCulprit = areGuestsTheCause && first && first.share >= CULPRIT.share
  return {
    state: `Its CPU is busy, at ${usage}.`,
    causes,
    culprit: isCulprit ? first.guest : undefined,
  }
}

const explainDisks = (
  { ioWait }: NodeState,
  running: readonly GuestState[],
  isBackingUp: boolean,
): LoadPart => {
  if (ioWait === undefined) return { state: 'Its IO delay is not known.', causes: [] }
  const delay = `with an IO delay of ${percent(ioWait)}`
  if (ioWait < NOTABLE_IO_WAIT) return { state: `Its disks keep up, ${delay}.`, causes: [] }
  const state = `It waits for its disks, ${delay}.`
  const [first] = running.toSorted((a, b) => (b.diskRate ?? 0) - (a.diskRate ?? 0))
  if (!first?.diskRate || first.diskRate < CULPRIT.bytesPerSecond) {
    const isKnown = running.every(({ diskRate }) => diskRate !== undefined)
    const others = 'No guest reads or writes much, so look at the node itself and at its disks.'
    return { state, causes: isKnown && !isBackingUp ? [others] : [] }
  }
  const most = `Of its guests, ${guestName(first)} reads and writes the most, at ${rate(first.diskRate)}.`
  // A backup reads the disks too, and may be what the figures of its guest show.
  return { state, causes: [most], culprit: isBackingUp ? undefined : first }
}

/** Without `probes`, it knows no processes. */
export const explainLoad = (
  node: NodeState,
  { guests: all, tasks }: Surroundings,
  probes?: ProbeResults,
): Load => {
  const running = all.filter((one) => one.node === node.name && one.condition === 'running')
  const guests = running
    .map((guest) => ({
      guest,
      share: node.cores ? ((guest.cpu ?? 0) * (guest.cores ?? 0)) / node.cores : 0,
    }))
    .sort((a, b) => b.share - a.share)
  const read = isBusy(node) ? probes?.node('busyProcesses', node.name) : undefined
  const programs = read?.isKnown ? read.value.filter(({ share }) => share >= LEAST_SHARE) : []
  const backup = tasks.find(
    (task) => task.node === node.name && task.type === 'vzdump' && task.outcome === 'running',
  )
  const saved = all.find((one) => one.node === node.name && String(one.vmid) === backup?.object)
  const backsUp = `A backup${saved ? ` of ${guestName(saved)}` : ''} is running, which loads the CPU and the disks.`
  return {
    guests,
    programs,
    cpu: explainCpu(node, running, { guests, programs }, read?.isKnown === true),
    disks: explainDisks(node, running, backup !== undefined),
    backup: backup ? [backsUp] : [],
  }
}

export const describeLoad = ({ cpu, disks, backup }: Load): string[] => [
  cpu.state,
  ...cpu.causes,
  disks.state,
  ...disks.causes,
  ...backup,
]
