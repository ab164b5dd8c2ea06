/** Changes of configurations, packages and files: on the page of a guest or node, and before an incident. */

import { html } from 'hono/html'
import { parseKey } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import type {
  Change,
  FileChange,
  FileVersion,
  PackageChange,
  SettingChange,
} from '../../lib/cluster/changes/types.ts'
import type { TrialOrigin } from '../../lib/jobs/trials/origin.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button, linkButton } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { listingFigure, shownListing } from '../safety/listings.ts'
import type { DiffView } from './difference.ts'
import { consentForm } from './watched-files.ts'

export type ChangeList = {
  /** The newest first. */
  changes: readonly (Change & {
    canRevert?: boolean
    isSuspect?: boolean
    origin?: TrialOrigin | undefined
    differences?: readonly DiffView[]
  })[]
  /** Only for an admin. `vmid` has its site. */
  files?: { vmid: string; keepsCopies: boolean; editor: string } | undefined
  /** Keys of the objects whose package log could not be read. */
  unread?: readonly string[]
  /** Keys of the guest and the node whose pages list all their changes. */
  records?: readonly string[]
  /** Set for the changes before an incident. `began` in ms. */
  incident?: { id: number; began: number }
}

type Moment = { now: number; timeZone: string }

const MOST_CHANGES = 10
const MOST_LINES = 6

const titleOf = ({ incident }: ChangeList) => (incident ? 'Changes before it began' : 'Changes')

const nameOf = (object: string): string => {
  const { kind, ref } = parseKey(object)
  return `${kind} ${shown(ref)}`
}

const HEADINGS: Record<Change['kind'], string> = {
  configuration: 'Configuration',
  packages: 'Packages',
  version: 'Version',
  files: 'Files',
  image: 'Image',
}

const headingOf = ({ kind, object }: Change, { incident }: ChangeList): string =>
  `${HEADINGS[kind]}${incident ? ` of ${nameOf(object)}` : ''}`

/** Proxmox does not record when a configuration changed; Jarvis knows the readings around it. */
const timeOf = ({ kind, earliest, latest }: Change, list: ChangeList, m: Moment): string => {
  const [from, to] = [whenOf(earliest, m), whenOf(latest, m)]
  if (kind === 'packages') return from === to ? `at ${from}` : `from ${from} to ${to}`
  const span = from === to ? `at ${from}` : `between ${from} and ${to}`
  return latest > (list.incident?.began ?? latest) ? `${span}, noticed after it began` : span
}

/** Of a list such as `net0`, only the parts that differ. */
const subtract = (list: string, other: string): string =>
  list
    .split(',')
    .filter((part) => !other.split(',').includes(part))
    .join(',')

const settingLine = ({ key, before, after, isHidden }: SettingChange): string => {
  if (isHidden) return `${key}: changed (the value is not stored)`
  if (before === undefined || after === undefined)
    return `${key}: ${before ?? 'not set'} → ${after ?? 'not set'}`
  const [gone, added] = [subtract(before, after), subtract(after, before)]
  if (gone && added) return `${key}: ${gone} → ${added}`
  if (gone || added) return `${key}: ${gone ? `${gone} removed` : `${added} added`}`
  return `${key}: ${before} → ${after}`
}

const compareSetting = ({ key, before = '', after = '', isHidden }: SettingChange): string[] =>
  isHidden
    ? []
    : [
        `- ${key}: ${subtract(before, after) || before || 'not set'}`,
        `+ ${key}: ${subtract(after, before) || after || 'not set'}`,
      ]

const comparePackage = ({ name, before, after }: PackageChange): string[] => [
  `- ${name} ${before ?? 'not installed'}`,
  `+ ${name} ${after ?? 'not installed'}`,
]

/** Returns a change of settings or versions in the form of a diff. Files have their own. */
export const compareItems = (change: Change): DiffView | undefined => {
  if (change.kind === 'files') return undefined
  const lines =
    change.kind === 'configuration'
      ? change.items.flatMap(compareSetting)
      : change.items.flatMap(comparePackage)
  return { title: HEADINGS[change.kind], lines: lines.map((line) => shown(line)) }
}

const packageLine = ({ name, before, after }: PackageChange): string => {
  if (before && after) return `${name} ${before} → ${after}`
  return after ? `${name} ${after} installed` : `${name} ${before} removed`
}

const describePermissions = (version: FileVersion | undefined): string =>
  `${version?.uid}:${version?.gid} ${version?.mode}`

const fileLine = ({ path, how, before, after }: FileChange): string => {
  if (how === 'permissions')
    return `${path}: owner and mode ${describePermissions(before)} → ${describePermissions(after)}`
  return how === 'unproved' ? `${path}: edited before Jarvis first saw it` : `${path}: ${how}`
}

const describeItems = (change: Change): string[] => {
  if (change.kind === 'configuration') return change.items.map(settingLine)
  return change.kind === 'files' ? change.items.map(fileLine) : change.items.map(packageLine)
}

export const linesOf = (change: Change): string[] =>
  describeItems(change).map((line) => shown(line))

const notesOf = ({ changes, unread = [] }: ChangeList): string[] => [
  ...(changes.length > 0 ? [] : ['None recorded.']),
  ...(changes.length > MOST_CHANGES ? [`And ${changes.length - MOST_CHANGES} older ones.`] : []),
  ...(unread.length > 0
    ? [`Package log not read: ${unread.map(nameOf).join(', ')}. It needs SSH and a running system.`]
    : []),
]

const lineList = (lines: string[]): Html =>
  html`<ul>${lines.map((line) => html`<li><code>${line}</code></li>`)}</ul>`

const revertForm = (incident: number, { id }: Change, how: Parameters<typeof button>[0]): Html =>
  html`<form method="post" action="${paths.revertChange(incident)}"><input type="hidden" name="change" value="${id}">${button(how)}</form>`

const ORIGINS: Record<TrialOrigin['is'], string> = {
  edit: 'edited through Jarvis',
  revert: 'reverted by Jarvis',
  undo: 'put back by Jarvis after a failed attempt',
}

const changeBlock = (change: ChangeList['changes'][number], list: ChangeList, m: Moment): Html => {
  const { differences = [], origin } = change
  // The caption of a difference names its file already.
  const needsLine = ({ path, how }: FileChange): boolean =>
    how !== 'edited' || !differences.some(({ title }) => title === path)
  const lines = linesOf(
    change.kind === 'files' ? { ...change, items: change.items.filter(needsLine) } : change,
  )
  const rest = change.kind === 'configuration' ? [] : lines.splice(MOST_LINES)
  const time = timeOf(change, list, m)
  return html`<div class="change${change.isSuspect ? ' suspect' : ''}"><h3>${headingOf(change, list)} ${origin ? html`<a href="${paths.job(origin.job)}">${ORIGINS[origin.is]}</a> ` : ''}<span class="note">${time}</span></h3>
${lines.length > 0 ? lineList(lines) : ''}${rest.length > 0 ? html`<details><summary>${rest.length} more</summary>${lineList(rest)}</details>` : ''}${differences.map((one) => listingFigure(shownListing({ ...one, isDiff: true })))}${
  change.canRevert && change.isSuspect && list.incident
    ? revertForm(list.incident.id, change, { text: 'Revert…', label: `Revert the change ${time}` })
    : ''
}</div>`
}

const recordLink = (object: string): Html => {
  const { kind, ref } = parseKey(object)
  const page = kind === 'node' ? paths.node(ref) : paths.guest(ref)
  return linkButton({ text: `All changes of the ${kind}`, href: `${page}#panel-changes` })
}

const linksOf = ({ files, records = [] }: ChangeList): Html | '' => {
  const links = records.map(recordLink)
  if (files) links.unshift(linkButton({ text: 'Edit a file', href: files.editor }))
  if (files) links.push(linkButton({ text: 'Watched files', href: paths.guestFiles(files.vmid) }))
  if (links.length === 0) return ''
  return html`${files && !files.keepsCopies ? consentForm(files.vmid) : ''}<p class="steps">${links}</p>`
}

export const changesPanel = (list: ChangeList | undefined, m: Moment): Html | '' =>
  list
    ? panel({
        id: 'changes',
        title: titleOf(list),
        state: 'fresh',
        now: m.now,
        limit: Number.POSITIVE_INFINITY,
        body: html`${list.changes.slice(0, MOST_CHANGES).map((change) => changeBlock(change, list, m))}${notesOf(list).map((note) => html`<p class="note">${note}</p>`)}${linksOf(list)}`,
      })
    : ''

/** With its title; empty without a change. */
export const changeLines = (list: ChangeList | undefined, m: Moment): string[] =>
  list?.changes.length
    ? [
        titleOf(list),
        ...list.changes
          .slice(0, MOST_CHANGES)
          .flatMap((change) => [
            `  ${headingOf(change, list)}, ${timeOf(change, list, m)} (change ${change.id})`,
            ...linesOf(change).map((line) => `    ${line}`),
          ]),
        ...notesOf(list).map((note) => `  ${note}`),
      ]
    : []

/** Returns one line for each change. */
export const summariseChanges = (list: ChangeList, m: Moment): string[] =>
  list.changes.map(
    (change) =>
      `${headingOf(change, list)}, ${timeOf(change, list, m)}. ${linesOf(change).slice(0, 3).join('; ')}`,
  )

export const changesJson = (list: ChangeList | undefined) =>
  (list?.changes ?? []).map((change) => ({
    id: change.id,
    object: change.object,
    kind: change.kind,
    earliest: iso(change.earliest),
    latest: iso(change.latest),
    items:
      change.kind === 'files'
        ? change.items.map(({ path, how }) => ({
            name: path,
            how,
            before: null,
            after: null,
            hidden: true,
          }))
        : change.items.map((item) => ({
            name: 'key' in item ? item.key : item.name,
            before: item.before ?? null,
            after: item.after ?? null,
            hidden: 'isHidden' in item,
          })),
    revertible: change.canRevert ?? false,
  }))

/** A difference looks as it does on the card of an approval. */
export const listChangeAssets = (list: ChangeList | undefined): 'question.css'[] =>
  list?.changes.some(({ differences }) => differences?.length) ? ['question.css'] : []
