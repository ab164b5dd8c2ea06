/** The page with the versions that Jarvis keeps. */

import { html } from 'hono/html'
import { bytes, count, someOf } from '../../lib/base/format.ts'
import { isNodeRef } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import type { WorkingVersion } from '../../lib/cluster/changes/working-version.ts'
import { storedPanel } from '../checks/form.ts'
import { button } from '../components/button.ts'
import { fold } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type VersionRow = Pick<WorkingVersion, 'id' | 'kind' | 'state' | 'bytes'> & {
  name: string
  version: string | null
  isInstalled: boolean
  canGoBack: boolean
}

/** `guest` is its ref. `bytes` includes `setAsideBytes`. */
export type GuestVersions = {
  guest: string
  name: string
  bytes: number
  setAsideBytes: number
  whyWaiting: string | null
  versions: VersionRow[]
}

/** `isOn` is null until the owner has answered. */
export type KeptVersions = {
  isOn: boolean | null
  bytes: number
  guests: GuestVersions[]
  nodes: GuestVersions[]
}

const listMachines = ({ nodes, guests }: KeptVersions): GuestVersions[] => [...nodes, ...guests]
const nameMachine = ({ guest, name }: GuestVersions): string =>
  isNodeRef(guest) ? `Node ${shown(guest)}` : `${guest} ${shown(name)}`

type Rights = { mayAct: boolean; mayDecide: boolean }

const PURPOSE =
  'An update usually deletes the former version. Jarvis can keep a copy of each version that works in its guest, so that you can go back to it without losing data. It also notes the files of each guest, so that it can put back what goes missing. These copies stay in the guest, and may hold the keys of its certificates and the passwords of Home Assistant’s add-ons. It gives the copies up before a disk gets full.'
const NONE = 'Jarvis has not seen a version at work yet. That needs SSH and a running guest.'
const UNLISTED =
  'An application is listed once Jarvis has seen it work and has found its program, package or image. That needs SSH and a running guest.'

const STATES: Record<VersionRow['state'], string> = {
  kept: 'Kept',
  waiting: 'Not kept yet',
  'no-room': 'Not kept, because its disk or storage has too little room',
  'would-stop': 'Not kept, because Home Assistant would stop it for a backup',
  failed: 'Not kept, because its copy has failed or was lost',
  freed: 'Not kept, because its copy was deleted',
}

const describeState = ({ kind, state, isInstalled, bytes: size }: VersionRow): string =>
  kind === 'add-on' && state === 'waiting'
    ? 'Installed. It is kept once its update waits.'
    : `${isInstalled ? 'Installed' : 'Replaced'}. ${STATES[state]}${state === 'kept' ? `, ${bytes(size)}` : ''}.`

const describeTotal = (m: KeptVersions): string => {
  if (m.isOn) return `Jarvis keeps each version that has worked. The copies take ${bytes(m.bytes)}.`
  return m.bytes > 0
    ? `Jarvis makes no more copies. What is left takes ${bytes(m.bytes)}.`
    : PURPOSE
}

const listNotes = ({ whyWaiting, setAsideBytes }: GuestVersions): string[] => {
  const notes = whyWaiting ? [`Jarvis is waiting. ${whyWaiting}`] : []
  if (setAsideBytes > 0)
    notes.push(
      `Going back has set ${bytes(setAsideBytes)} aside, which Jarvis deletes after a week.`,
    )
  return notes
}

const consentForm = (buttons: Html[]): Html =>
  html`<form class="steps" method="post" action="${paths.versions()}">${buttons}</form>`
const agree = (text: string): Html => button({ text, name: 'keep', value: 'yes', kind: 'primary' })
const decline = (text: string): Html => button({ text, name: 'keep', value: 'no' })

export const consentQuestion = (): Html =>
  storedPanel(
    'keep-versions',
    'Keep the versions that work?',
    html`<div class="kept-versions"><p>${PURPOSE}</p>${consentForm([agree('Keep versions'), decline('No, thanks')])}</div>`,
  )

const switchForms = ({ isOn, guests, nodes }: KeptVersions): Html => {
  if (!isOn) return consentForm([agree('Keep versions')])
  const hasGaps = [...nodes, ...guests].some(({ versions }) =>
    versions.some(
      ({ isInstalled, state }) => isInstalled && !['kept', 'waiting', 'would-stop'].includes(state),
    ),
  )
  return html`${hasGaps ? consentForm([agree('Copy what is missing')]) : ''}<details><summary>Stop keeping versions</summary><p class="note">Going back then needs a backup or a download.</p>${consentForm([decline('Stop and delete all copies')])}</details>`
}

const rowHtml = (guest: string, row: VersionRow, mayAct: boolean): Html => {
  const text = `Go back to ${shown(row.version ?? 'this version')}…`
  const form = html`<form method="post" action="${paths.versionAction('go-back')}"><input type="hidden" name="guest" value="${guest}"><input type="hidden" name="id" value="${row.id}">${button({ text })}</form>`
  return html`<li><p><strong>${shown(row.name)}</strong> ${shown(row.version ?? '')}<br><span class="note">${describeState(row)}</span></p>${row.canGoBack && mayAct ? form : ''}</li>`
}

const guestPanel = (one: GuestVersions, mayAct: boolean): Html => {
  const listHtml = (rows: VersionRow[]): Html | '' =>
    rows.length > 0 ? html`<ul>${rows.map((row) => rowHtml(one.guest, row, mayAct))}</ul>` : ''
  const packages = one.versions.filter(({ kind, canGoBack }) => kind === 'package' && !canGoBack)
  const kept = packages.filter(({ state }) => state === 'kept').length
  const folded = html`<details><summary>${count(packages.length, 'package')}, ${kept} kept: ${someOf(packages.map(({ name }) => shown(name)))}</summary>${listHtml(packages)}</details>`
  const free = html`<form class="steps" method="post" action="${paths.versionAction('free')}"><input type="hidden" name="guest" value="${one.guest}">${button({ text: `Free ${bytes(one.bytes)}…` })}</form>`
  return storedPanel(
    `versions-${one.guest}`,
    nameMachine(one),
    html`<div class="kept-versions">${listNotes(one).map((note) => html`<p class="note">${note}</p>`)}${listHtml(one.versions.filter((row) => !packages.includes(row)))}${packages.length > 0 ? folded : ''}${mayAct && one.bytes > 0 ? free : ''}</div>`,
  )
}

export const versionsFold = (
  m: KeptVersions,
  { mayAct, mayDecide }: Rights,
  isOpen: boolean,
): Html => {
  const total = html`<div class="kept-versions"><p>${describeTotal(m)}</p><p class="note">${listMachines(m).length === 0 ? NONE : UNLISTED}</p>${mayDecide ? switchForms(m) : ''}</div>`
  const panels = html`<div class="updates">${storedPanel('copies', 'Copies', total)}${listMachines(m).map((one) => guestPanel(one, mayAct))}</div>`
  return fold(
    'kept-versions',
    'Kept versions: go back after an update without losing data',
    panels,
    isOpen,
  )
}

export const versionsText = (m: KeptVersions): string =>
  [
    describeTotal(m),
    ...listMachines(m).flatMap((one) => [
      `${nameMachine(one)}: ${bytes(one.bytes)}`,
      ...listNotes(one).map((note) => `  ${note}`),
      ...one.versions.map(
        (row) => `  ${shown(`${row.name} ${row.version ?? ''}`.trim())}: ${describeState(row)}`,
      ),
    ]),
  ].join('\n')
