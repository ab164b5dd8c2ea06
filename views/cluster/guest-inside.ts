/** What a look into a guest found: mounts, file systems, and the units and containers that belong to no application. */

import { html } from 'hono/html'
import { percent } from '../../lib/base/format.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Obstacle } from '../../lib/cluster/inside/obstacles.ts'
import type {
  FileSystem,
  GuestContainer,
  GuestUnit,
  Inside,
} from '../../lib/cluster/inside/types.ts'
import type { GuestState } from '../../lib/cluster/state/types.ts'
import type { Thresholds } from '../../lib/incidents/thresholds.ts'
import { iconButton } from '../components/button.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { use } from '../components/labels.ts'
import { meter } from '../components/meter.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { block } from './loaded.ts'
import { pairLines } from './page-header.ts'

export type InsideView = {
  guest: GuestState
  source: 'on' | 'off' | 'no SSH'
  look: Inside | undefined
  downUnits: readonly GuestUnit[]
  missingMounts: readonly string[]
  obstacle: { code: Obstacle; reason: string } | undefined
  mayAct: boolean
  /** The pages of its applications show these units and containers. */
  parts: readonly string[]
}

/** Three missed looks at the usual interval. */
const LOOK_LIMIT_MS = 900_000

const REMEDIES: Partial<Record<Obstacle, string>> = {
  'no-agent': ' Install qemu-guest-agent in the VM, and turn it on in its options.',
  'agent-silent': ' Install qemu-guest-agent in the VM, and start it.',
  'exec-disabled':
    ' The Red Hat family ships it that way; allow guest-exec and guest-exec-status in /etc/sysconfig/qemu-ga to change that.',
}

/** Undefined if the last look is a whole one, or none was tried yet. */
const obstacleWords = ({ obstacle, look }: InsideView): string | undefined => {
  if (!obstacle || (look && !look.isFromAgent)) return undefined
  const sees = look?.fileSystems ? 'sees only the file systems of' : 'cannot look into'
  return `Jarvis ${sees} this guest, because ${obstacle.reason}.${REMEDIES[obstacle.code] ?? ''}`
}

const whyNoLook = (view: InsideView): Html => {
  const { guest, source } = view
  if (source === 'no SSH')
    return html`Services and file systems need <a href="${paths.sshSettings()}">SSH to its node</a>.`
  if (source === 'off') return html`Turned off by <code>poll.insideMinutes</code>.`
  if (guest.lock) return html`Not read while the guest is locked.`
  return html`${obstacleWords(view) ?? 'No reading yet.'}`
}

const unitWords = ({ state, end }: GuestUnit): string => {
  if (state === 'activating') return 'restart loop'
  return end?.result === 'stopped' ? 'stopped' : 'failed'
}

const describeGap = ({ strangeRow }: Inside): string =>
  strangeRow
    ? `Jarvis does not understand a part of this list. ${strangeRow}`
    : 'The guest did not give the whole list.'

export const insidePanels = (
  view: InsideView | undefined,
  { diskWarn }: Thresholds,
  now: number,
): Html | '' => {
  if (view?.guest.condition !== 'running') return ''
  const { look } = view
  const explain = () => {
    const body = html`<p class="empty">${whyNoLook(view)}</p>`
    return panel({ id: 'inside', title: 'Inside', state: 'empty', now, limit: LOOK_LIMIT_MS, body })
  }
  if (!look) return explain()
  const list = (id: string, title: string, rows: Html[], isCut = false) =>
    rows.length === 0 && !isCut
      ? ''
      : panel({
          ...{ id, title, now, at: look.at, limit: LOOK_LIMIT_MS },
          state: isCut ? 'unknown' : 'fresh',
          count: rows.length > 0 ? String(rows.length) : undefined,
          body: html`${rows.length > 0 ? html`<ul class="inside">${rows}</ul>` : ''}${
            isCut ? html`<p class="note">${describeGap(look)}</p>` : ''
          }`,
        })
  const { containers = [], fileSystems = [], incomplete = [] } = look
  const isOther = ({ name }: { name: string }): boolean => !view.parts.includes(name)
  const units = view.downUnits.filter(isOther).map((unit) => unitRow(unit, view))
  const docker = containers.filter(isOther).map((container) => containerRow(container, view))
  const mounts = [
    ...view.missingMounts.map((path) => row(glyph('failed'), path, 'not mounted', '')),
    ...fileSystems.map((fileSystem) => fileSystemRow(fileSystem, diskWarn)),
  ]
  return html`${list('failed-units', 'Other failed services', units, incomplete.includes('units'))}${list(
    'docker',
    'Other Docker containers',
    docker,
    incomplete.includes('containers'),
  )}${list('file-systems', 'File systems', mounts, incomplete.includes('fileSystems'))}${
    look.isFromAgent && view.obstacle ? explain() : ''
  }`
}

const row = (sign: Html | '', name: string, words: string, right: Html | '') =>
  html`<li>${sign}<div><b>${shown(name)}</b> <span>${words}</span></div>${right}</li>`

const unitRow = (unit: GuestUnit, { guest, mayAct }: InsideView) =>
  row(
    glyph('failed'),
    unit.name,
    unitWords(unit),
    mayAct
      ? html`<form method="post" action="${paths.guestUnitRestart(guestRef(guest))}">${iconButton('restart', `Restart ${unit.name}`, { name: 'unit', value: unit.name, asks: true })}</form>`
      : '',
  )

export const containerWords = ({
  state,
  exitCode,
  health,
  isLooping,
  supervised,
}: GuestContainer): string =>
  [
    isLooping ? 'restart loop' : state,
    exitCode === undefined ? health : `exit code ${exitCode}`,
    supervised?.version,
    supervised?.update && `update to ${supervised.update} available`,
  ]
    .filter(Boolean)
    .join(', ')

const signOf = ({ state, health, isLooping }: GuestContainer): StateSign => {
  if (isLooping) return 'failed'
  if (state !== 'running') return 'off'
  return health === 'unhealthy' ? 'attention' : 'well'
}

const containerRow = (container: GuestContainer, { guest, mayAct }: InsideView) => {
  const { name, state } = container
  const ref = guestRef(guest)
  const act = (sign: 'play' | 'stop' | 'restart', verb: string) =>
    iconButton(sign, `${verb} ${name}`, { name: 'action', value: verb.toLowerCase(), asks: true })
  const isAlive = ['running', 'restarting', 'paused'].includes(state)
  const form = html`<form method="post" action="${paths.guestDocker(ref)}"><input type="hidden" name="container" value="${name}"><a
  href="${paths.guestDockerLog(ref, { container: name })}" aria-label="Log of ${name}">Log</a>${
    isAlive ? [act('restart', 'Restart'), act('stop', 'Stop')] : act('play', 'Start')
  }</form>`
  return row(glyph(signOf(container)), name, containerWords(container), mayAct ? form : '')
}

const fileSystemWords = ({ bytes, inodes }: FileSystem): string =>
  `${use(bytes)}${inodes ? `, ${percent(inodes.used / inodes.total)} of inodes` : ''}`

const fileSystemRow = (fileSystem: FileSystem, limit: number) => {
  const { mount, bytes, inodes } = fileSystem
  const value = Math.max(bytes.used / bytes.total, inodes ? inodes.used / inodes.total : 0)
  const bar = meter({ value, limit, crit: 0.98, size: 'middle' })
  return row('', mount, fileSystemWords(fileSystem), bar)
}

export const insideBlocks = (view: InsideView | undefined): string[] => {
  const why = view && (view.look?.strangeRow ? describeGap(view.look) : obstacleWords(view))
  const note = why ? [block('Inside', { value: why }, (text) => [text])] : []
  if (!view?.look) return note
  const { containers = [], fileSystems = [] } = view.look
  const lists: Record<string, [string, string][]> = {
    'Failed services': view.downUnits.map((unit) => [unit.name, unitWords(unit)]),
    'Missing mounts': view.missingMounts.map((path) => [path, 'not mounted']),
    'Docker containers': containers.map((one) => [one.name, containerWords(one)]),
    'File systems': fileSystems.map((one) => [one.mount, fileSystemWords(one)]),
  }
  const blocks = Object.entries(lists).flatMap(([title, value]) =>
    value.length > 0 ? [block(title, { value }, pairLines)] : [],
  )
  return [...blocks, ...note]
}

/** Null without a look, and for a part that the guest lacks. */
export const insideJson = (view: InsideView | undefined) => {
  if (!view?.look) return null
  const { at, ports, units, containers, fileSystems, incomplete = [] } = view.look
  return {
    at: iso(at),
    ports: ports.map(({ owner, ...port }) => ({ ...port, owner: owner ?? null })),
    units: units?.map(({ name, state }) => ({ name, state })) ?? null,
    containers:
      containers?.map(({ name, state, exitCode, health, isLooping = false }) => ({
        ...{ name, state, isLooping },
        exitCode: exitCode ?? null,
        health: health ?? null,
      })) ?? null,
    fileSystems: fileSystems?.map((one) => ({ ...one, inodes: one.inodes ?? null })) ?? null,
    stoppedUnits: view.look.stoppedUnits ?? [],
    missingMounts: view.missingMounts,
    incomplete,
    whyLimited: obstacleWords(view) ?? null,
  }
}
