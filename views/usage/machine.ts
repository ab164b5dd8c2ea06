/** What uses the memory and the disk of a guest or node: as panels, text and JSON. */
import { html } from 'hono/html'
import { bytes, count } from '../../lib/base/format.ts'
import type { InsideUsage } from '../../lib/cluster/inside/types.ts'
import type { Use } from '../../lib/cluster/state/types.ts'
import type { SpaceLook } from '../../lib/jobs/space/types.ts'
import { block, errorBody, type Got, gotJson } from '../cluster/loaded.ts'
import { pairLines } from '../cluster/page-header.ts'
import { use as describeUse } from '../components/labels.ts'
import { meter } from '../components/meter.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** `size` is in bytes. */
export type MemoryPart = {
  kind: 'guest' | 'application' | 'arc' | 'rest'
  name: string
  size: number
  href?: string
}

/** `use` is what Proxmox reports now, and `at` the time of the look that has measured the parts. */
type Memory = {
  use: Use
  parts: readonly MemoryPart[]
  processes: InsideUsage['processes']
  at: number | undefined
}

export type MachineUsage = {
  /** These are the addresses of its page in Jarvis and in Proxmox. */
  path: string
  proxmox: string | undefined
  memory: Memory | undefined
  /** The reader may have the folders of these file systems counted. */
  mounts: readonly string[]
  /** Folders are counted only on request. */
  folders: Got<SpaceLook> | undefined
}

const MOST_MOUNTS = 12
/** The parts and their total are measured at different times. */
const TOLERANCE = 1.1

export const sizeList = (
  parts: readonly Omit<MemoryPart, 'kind'>[],
  whole: number,
  format: (size: number) => string = bytes,
): Html =>
  html`<ul class="plain use-sizes">${parts.map(
    ({ name, size, href }) =>
      html`<li>${href ? html`<a href="${href}">${shown(name)}</a>` : html`<span>${shown(name)}</span>`}${meter({ value: size / whole })}<b>${format(size)}</b></li>`,
  )}</ul>`

const listProcesses = ({ processes }: Memory): { name: string; size: number }[] =>
  processes.map(({ name, count: number, memory }) => ({
    name: number > 1 ? `${name} (${count(number, 'process', 'processes')})` : name,
    size: memory,
  }))

const explainExcess = ({ use, parts }: Memory): string[] =>
  parts.reduce((sum, { size }) => sum + size, 0) > use.used * TOLERANCE
    ? [
        'The parts add up to more than is in use now: they share memory, or have shrunk since they were measured.',
      ]
    : []

export const notes = (sentences: readonly string[]): Html[] =>
  sentences.map((one) => html`<p class="note">${one}</p>`)

export const memoryPanel = (usage: MachineUsage | undefined, now: number): Html | '' => {
  const memory = usage?.memory
  if (!memory) return ''
  const { use, parts, processes, at } = memory
  const largest = html`<h3>Largest processes</h3>${sizeList(listProcesses(memory), use.used)}`
  return panel({
    id: 'memory-use',
    title: 'What uses the memory',
    state: 'fresh',
    count: describeUse(use),
    at,
    now,
    limit: Number.POSITIVE_INFINITY,
    body: html`${sizeList(parts, use.used)}${notes(explainExcess(memory))}${processes.length > 0 ? largest : ''}`,
  })
}

/** With a script, only this panel is replaced. `whole` keeps a page without one from loading twice. */
const countLink = ({ path, mounts }: MachineUsage, mount: string): Html => {
  const href = `${path}?whole=1&folders=${encodeURIComponent(mount)}`
  return html`<a class="btn" href="${href}#disk-use" hx-get="${href}" hx-select="#disk-use" hx-target="#disk-use" hx-swap="outerHTML" hx-indicator="#disk-use" hx-status:4xx="swap:none" hx-status:5xx="swap:none">${mounts.length > 1 ? `Count ${shown(mount)}` : 'Count the folders'}</a>`
}

const drawFolders = (folders: MachineUsage['folders']): Html => {
  if (!folders)
    return html`<p class="note">Jarvis finds the largest folders at low priority, within 20 seconds.</p>`
  if (folders.error) return errorBody(folders.error)
  const { parts, use, notes: sentences } = folders.value
  return html`${sizeList(parts, use.used)}${notes(sentences)}`
}

export const diskPanel = (usage: MachineUsage | undefined, now: number): Html | '' => {
  if (!usage || (usage.mounts.length === 0 && !usage.folders)) return ''
  const { mounts, folders } = usage
  return panel({
    id: 'disk-use',
    title: 'What uses the disk',
    state: 'fresh',
    count: folders?.value && describeUse(folders.value.use),
    now,
    limit: Number.POSITIVE_INFINITY,
    body: html`${drawFolders(folders)}<p class="use-count">${mounts.slice(0, MOST_MOUNTS).map((mount) => countLink(usage, mount))}<span role="status">Counting…</span></p>`,
  })
}

/** Returns a fact for the head of the page. */
export const proxmoxFact = (usage: MachineUsage | undefined): Html[] =>
  usage?.proxmox
    ? [html`<a href="${usage.proxmox}" target="_blank" rel="noreferrer">Open in Proxmox</a>`]
    : []

const sizeLines = (parts: readonly { name: string; size: number }[]): string[] =>
  pairLines(parts.map(({ name, size }) => [shown(name), bytes(size)]))

export const usageBlocks = (usage: MachineUsage | undefined): string[] => {
  const { memory, folders } = usage ?? {}
  const blocks: string[] = []
  if (memory) blocks.push(block('What uses the memory', { value: memory.parts }, sizeLines))
  if (memory?.processes.length)
    blocks.push(block('Largest processes', { value: listProcesses(memory) }, sizeLines))
  if (folders)
    blocks.push(
      block('What uses the disk', folders, (look) => [...sizeLines(look.parts), ...look.notes]),
    )
  return blocks
}

export const usageJson = (usage: MachineUsage | undefined) => {
  const { memory, folders, proxmox = null } = usage ?? {}
  return {
    proxmox,
    memory: memory
      ? {
          use: memory.use,
          at: memory.at === undefined ? null : iso(memory.at),
          parts: memory.parts.map(({ kind, name, size }) => ({ kind, name, size })),
          processes: memory.processes,
        }
      : null,
    folders: folders ? gotJson(folders, ({ use, parts, notes }) => ({ use, parts, notes })) : null,
  }
}
