/** What the row of a guest shows, as plain values. */

import { DASH, duration, percent } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { backupCondition } from '../../lib/cluster/backups/condition.ts'
import type { CheckState } from '../../lib/cluster/checks/types.ts'
import type { BackupState, ClusterSnapshot, GuestState } from '../../lib/cluster/state/types.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import type { StateSign } from '../components/icons.ts'
import {
  guestWords,
  kindWords,
  moment,
  use,
  usedOf,
  wholePart,
  wholePercent,
} from '../components/labels.ts'
import { domId, shown } from '../components/safe-text.ts'
import { standardOf } from './backups.ts'
import { isFailing, signOfProblem, worstOf } from './problem-signs.ts'
import type { ActiveAction, LoadCurve, PanelData, RowVerb } from './types.ts'

/** `crashed`: off, although nothing and nobody stopped it. */
export type ShownCondition = GuestState['condition'] | 'crashed'

export type GuestRow = {
  id: string
  vmid: string
  name: string
  kind: string
  node: string
  address: string
  /** How full its fullest disk is: `42 %`. */
  disk: string
  /** Age of the newest backup: `7 h`, `never`. */
  backup: string
  /** It has no backup, or only an old one. */
  needsBackup: boolean
  /** Packages that wait for an upgrade; undefined = not known. */
  updates: number | undefined
  is: ShownCondition
  /** The sign of its worst problem, or of its state, with the meaning. */
  sign: readonly [StateSign, string]
  state: string
  cpu: string
  memory: string
  /** 0 to 1. This and the next three are rounded as the page shows them, and absent among many guests. */
  load: number | undefined
  usage: { used: string; rest: string; share: number | undefined } | undefined
  hour: LoadCurve | undefined
  labels: { lock: string | undefined; tags: { short: string; all: string } | undefined } | undefined
  source: GuestState
  /** `up 13 min`, `stopped 42 d`: the state in few words, for the page. */
  brief: string
  doing: ActiveAction | undefined
  /** The actions of the row; `whyNot` disables one. */
  verbs: { verb: RowVerb; whyNot: string | undefined }[]
  /** Why it is protected. */
  guarded: string | undefined
  /** In a table of many guests, which has only figures. */
  small: boolean
  /** Its checks: `1/2 up`; `all` names them. */
  checks: { text: string; all: string; isDown: boolean } | undefined
  /** A request about it waits for approval. */
  isWaiting: boolean
}

/** `problem`: its most urgent one. */
export const conditionOf = (
  { condition }: GuestState,
  problem: PresentProblem | undefined,
): ShownCondition =>
  condition === 'stopped' && problem?.kind.startsWith('guest.crash') ? 'crashed' : condition

/** Returns the function that makes the row of a guest; `small`: figures alone. */
export const createRows = (snapshot: ClusterSnapshot, extra: PanelData, small: boolean) => {
  const doing = new Map(extra.underWay?.map((u) => [u.target, u]))
  const worst = worstOf(extra.problems)
  const waiting = new Set(extra.waiting?.map((w) => w.target))
  const backups = new Map(snapshot.backups.map((b) => [guestRef(b), b]))
  const checks = new Map<string | undefined, CheckState[]>()
  for (const state of extra.checks?.() ?? [])
    checks.set(state.check.guest, [...(checks.get(state.check.guest) ?? []), state])
  return (g: GuestState): GuestRow => {
    const key = keyOf('guest', guestRef(g))
    const isWaiting = waiting.has(key)
    const backup = backupOf(backups.get(guestRef(g)), extra, snapshot)
    return rowOf(g, extra, {
      backup,
      checks: g.condition === 'running' ? checks.get(guestRef(g)) : undefined,
      doing: doing.get(key),
      problem: worst.get(key),
      isWaiting,
      small,
    })
  }
}

const rowOf = (
  g: GuestState,
  extra: PanelData,
  {
    backup,
    checks,
    doing,
    problem,
    isWaiting,
    small,
  }: {
    backup: BackupAge
    checks: readonly CheckState[] | undefined
    doing: ActiveAction | undefined
    problem: PresentProblem | undefined
    isWaiting: boolean
    small: boolean
  },
): GuestRow => {
  const live = g.condition !== 'stopped'
  const is = conditionOf(g, problem)
  const state = is === 'crashed' ? is : guestWords(g)
  return {
    id: domId('guest', guestRef(g)),
    vmid: guestRef(g),
    name: `${extra.isCopy?.(guestRef(g)) ? 'test copy of ' : ''}${shown(g.name, guestRef(g))}`,
    kind: kindWords[g.kind],
    node: shown(g.node),
    address: extra.addressOf?.(g) ?? DASH,
    disk: percent(findFullest(g, extra)),
    backup: backup.text,
    needsBackup: backup.isDue,
    updates: extra.updatesOf?.(g),
    is,
    sign: findAlarm(state, problem, checks) ?? signs[is],
    state,
    cpu: live ? percent(g.cpu) : DASH,
    memory: live ? use(g.memory) : DASH,
    load: small ? undefined : wholePercent(g.cpu),
    usage: small ? undefined : usageOf(g),
    hour: small ? undefined : extra.past?.guests.get(guestRef(g)),
    labels: small ? undefined : labelsOf(g),
    source: g,
    brief:
      is === 'crashed' && problem
        ? `crashed ${moment(problem.since, extra)}`
        : briefOf(g, state, extra.now),
    doing,
    checks: checks && checksOf(checks),
    isWaiting,
    verbs: verbsOf(g, extra, small),
    guarded: extra.whyProtected?.(keyOf('guest', guestRef(g))),
    small,
  }
}

/** Proxmox knows only the root disk of a running container. The other figures are from the last look inside. */
const findFullest = (guest: GuestState, { fileSystemsOf }: PanelData): number | undefined => {
  const inside = guest.condition === 'running' ? (fileSystemsOf?.(guest) ?? []) : []
  const others = inside.filter(({ mount }) => mount !== '/' || !guest.disk)
  const shares = [guest.disk, ...others.map(({ bytes }) => bytes)].flatMap(
    (one) => wholePart(one) ?? [],
  )
  return shares.length > 0 ? Math.max(...shares) : undefined
}

const findAlarm = (
  state: string,
  problem: PresentProblem | undefined,
  checks: readonly CheckState[] = [],
): GuestRow['sign'] | undefined => {
  const down = checks.find(isFailing)
  if (problem) return [down ? 'failed' : signOfProblem(problem), `${state}: ${shown(problem.says)}`]
  return down && ['failed', `${state}: ${shown(down.check.name)} is down`]
}

const checksOf = (states: readonly CheckState[]): GuestRow['checks'] => {
  const up = states.filter(({ status }) => status === 'up').length
  const wordOf = ({ status, isRetrying, isInMaintenance }: CheckState): string =>
    isInMaintenance ? 'maintenance' : isRetrying ? 'retrying' : status
  return {
    text: `${up}/${states.length} up`,
    all: states.map((state) => `${shown(state.check.name)}: ${wordOf(state)}`).join(', '),
    isDown: states.some(({ status }) => status === 'down'),
  }
}

type BackupAge = { text: string; isDue: boolean }

/** In whole hours or days, so that the row seldom changes. */
const backupOf = (
  state: BackupState | undefined,
  extra: PanelData,
  snapshot: ClusterSnapshot,
): BackupAge => {
  if (!state) return { text: DASH, isDue: false }
  const is = backupCondition(state, standardOf(snapshot, state, extra))
  if (!state.last) return { text: is, isDue: is === 'never' }
  const hours = Math.max(0, Math.floor((extra.now - state.last.at) / 3_600_000))
  const text = hours < 48 ? `${hours || '<1'}\u2009h` : `${Math.floor(hours / 24)}\u2009d`
  return { text, isDue: is === 'old' || is === 'missed' }
}

const usageOf = ({ memory }: GuestState): GuestRow['usage'] => {
  const { used, rest } = usedOf(memory)
  return memory && { used: used.figure, rest, share: wholePart(memory) }
}

const labelsOf = (g: GuestState): GuestRow['labels'] => ({
  lock: g.lock && cut(shown(g.lock), 24),
  tags: g.tags.length > 0 ? { short: tagWords(g.tags), all: tagsOf(g) } : undefined,
})

export const tagsOf = ({ tags }: GuestState) => tags.map((t) => shown(t)).join(' ')

const DAY_S = 86_400

/** The time since a guest stopped is known only from our own readings; it is shown from a day on. */
const briefOf = (g: GuestState, state: string, now: number) => {
  if (g.lock || g.template) return state
  if (g.condition === 'running' && g.uptime !== undefined) return `up ${duration(g.uptime)}`
  const forS = (now - g.since) / 1000
  if (g.condition !== 'stopped' || forS < DAY_S) return state
  return `${state} ${g.atLeast ? 'over ' : ''}${duration(forS)}`
}

const verbsOf = (g: GuestState, { whyNot }: PanelData, small: boolean) => {
  if (g.template) return []
  const verbs: RowVerb[] =
    g.condition === 'stopped' ? ['start', 'backup'] : ['reboot', 'shutdown', 'backup', 'stop']
  // Among many only the first is shown.
  const kept = small ? verbs.slice(0, 1) : verbs
  return kept.map((verb) => ({ verb, whyNot: whyNot?.(g, verb) }))
}

export const signs: Record<ShownCondition, [StateSign, string]> = {
  running: ['well', 'up'],
  stopped: ['off', 'off'],
  crashed: ['failed', 'crashed'],
  paused: ['attention', 'paused'],
  unknown: ['unknown', 'unknown'],
  other: ['attention', 'between states'],
}

const tagWords = ([first = '', ...others]: string[]) => {
  const tags = others.length === 1 ? [first, others[0]!] : [first]
  const rest = others.length > 1 ? ` +${others.length}` : ''
  return `${tags.map((t) => cut(shown(t), 16)).join(', ')}${rest}`
}
