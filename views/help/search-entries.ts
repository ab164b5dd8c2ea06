/** What the search can find, and which of it matches a query. */

import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import type { ClusterSnapshot, NodeState } from '../../lib/cluster/state/types.ts'
import { parts } from '../account/parts.ts'
import { nameHome } from '../applications/tiles.ts'
import { containerRow, type ListedContainer } from '../checks/containers.ts'
import { shown } from '../components/safe-text.ts'
import { checks } from '../panels/checks.ts'
import { verbLabels } from '../panels/guest-menu.ts'
import { createRows, type GuestRow, tagsOf } from '../panels/guest-row.ts'
import type { PanelData } from '../panels/types.ts'
import { type MenuPage, placesOf, type Whereabouts } from '../places.ts'

export const entryKinds = [
  'page',
  'guest',
  'node',
  'storage',
  'action',
  'check',
  'container',
  'manual',
  'application',
] as const

export type SearchEntry = {
  kind: (typeof entryKinds)[number]
  title: string
  detail: string
  /** Its page; of an action, the page of the target. */
  href: string
  /** Further words that find it. */
  keywords?: string | undefined
  /** If set, a query must hold the start of one of these words. */
  triggers?: string
  /** `url` takes a POST; `whyNot` disables it. */
  action?: { url: string; whyNot?: string | undefined }
}

/** The pages of the menu and the tabs of the settings. */
export const pageEntries = (mode: Whereabouts['mode']): SearchEntry[] => {
  const places = placesOf({ mode, here: '' }).filter(({ href }) => href !== paths.search())
  const settings = Object.values(parts).filter(({ href }) => href !== paths.settings())
  return [
    ...[...places, { text: 'Wall', href: paths.wall() }].map((place) => pageEntry(place, '')),
    ...settings.map((tab) => pageEntry(tab, 'Settings')),
  ]
}

const pageEntry = ({ text, href, keywords }: MenuPage, detail: string): SearchEntry => ({
  kind: 'page',
  title: text,
  detail,
  href,
  keywords,
})

/** Guests, nodes and storages, with the actions that fit their state. */
export const clusterEntries = (snapshot: ClusterSnapshot, extra: PanelData): SearchEntry[] => [
  ...snapshot.nodes.flatMap(nodeEntries),
  ...snapshot.guests.map(createRows(snapshot, extra, false)).flatMap(guestEntries),
  ...snapshot.storages.map(
    ({ id }): SearchEntry => ({
      kind: 'storage',
      title: shown(id),
      detail: '',
      href: paths.storage(id),
    }),
  ),
]

export const applicationEntries = (applications: readonly JudgedApplication[]): SearchEntry[] =>
  applications.map((one) => ({
    kind: 'application',
    title: shown(one.name),
    detail: one.machine ? `on ${nameHome(one)}, ${one.state}` : one.state,
    href: paths.app(one.id),
    keywords: [one.foundName, ...one.parts.map((part) => part.name)].join(' '),
  }))

export const serviceEntries = (
  snapshot: ClusterSnapshot,
  extra: PanelData,
  containers: readonly ListedContainer[],
): SearchEntry[] =>
  [...checks.model(snapshot, extra).rows, ...containers.map((one) => containerRow(one, extra))].map(
    ({ source, name, host, status, href, target }) => ({
      kind: source ? 'check' : 'container',
      title: name,
      detail: host ? `on ${host}, ${status}` : status,
      href,
      keywords: `${target} ${source ? (source.owner?.name ?? '') : 'docker'}`,
    }),
  )

const guestEntries = (row: GuestRow): SearchEntry[] => {
  const guest: SearchEntry = {
    kind: 'guest',
    title: `${row.vmid} ${row.name}`,
    detail: `${row.kind} on ${row.node}, ${row.state}`,
    href: paths.guest(row.vmid),
    keywords: tagsOf(row.source),
  }
  const actions = row.verbs.map(({ verb, whyNot }) =>
    actionOn(guest, verbLabels[verb].text, {
      verb,
      url: paths.guestAction(row.vmid, verb),
      whyNot,
    }),
  )
  // No address for actions: "stop 103" must not offer the guest at 10.0.0.103.
  return [{ ...guest, keywords: `${guest.keywords} ${row.address}` }, ...actions]
}

const CONSOLE_WORDS = 'console vnc terminal'

/** The console of each guest; a template has none. */
export const consoleEntries = ({ guests }: ClusterSnapshot): SearchEntry[] =>
  guests
    .filter(({ template }) => !template)
    .map((guest) => ({ ...guest, vmid: guestRef(guest) }))
    .map(({ vmid, name, node }) => ({
      kind: 'page',
      title: `Console of ${vmid} ${shown(name, '')}`,
      detail: `on ${shown(node)}`,
      href: paths.console(vmid),
      keywords: CONSOLE_WORDS,
      triggers: CONSOLE_WORDS,
    }))

const nodeEntries = ({ name, aliases, address, reach }: NodeState): SearchEntry[] => {
  const node: SearchEntry = {
    kind: 'node',
    title: shown(name),
    detail: reach,
    href: paths.node(name),
    keywords: [...aliases, address].join(' '),
  }
  if (reach === 'online') return [node]
  return [node, actionOn(node, 'Wake', { verb: 'start', url: paths.wakeNode(name) })]
}

const withSynonym = (verb: string): string => (verb === 'reboot' ? 'reboot restart' : verb)

const actionOn = (
  target: SearchEntry,
  label: string,
  { verb, ...action }: { verb: string; url: string; whyNot?: string | undefined },
): SearchEntry => ({
  ...target,
  kind: 'action',
  title: `${label} ${target.title}`,
  keywords: `${target.keywords} ${withSynonym(verb)}`,
  triggers: `${label} ${withSynonym(verb)}`,
  action,
})

/** The entries that contain every word: best first, consoles and actions last. */
export const findEntries = (entries: readonly SearchEntry[], query: string): SearchEntry[] => {
  const words = wordsOf(query)
  return entries
    .filter((entry) => isMatch(entry, words))
    .map((entry) => ({ entry, group: entry.triggers ? 1 : 0, score: scoreOf(entry, words) }))
    .sort((a, b) => a.group - b.group || b.score - a.score)
    .map(({ entry }) => entry)
}

const wordsOf = (text: string) => text.toLowerCase().split(/\s+/).filter(Boolean)

const startsWord = (text: string, start: string) => wordsOf(text).some((w) => w.startsWith(start))

const isMatch = ({ title, detail, keywords = '', triggers }: SearchEntry, words: string[]) => {
  // By the start of the verb, so that "start" never offers "Restart".
  if (triggers && !words.some((word) => startsWord(triggers, word))) return false
  const text = `${title} ${detail} ${keywords}`.toLowerCase()
  return words.every((word) => text.includes(word))
}

/** A point each for being in the title, starting a word of it, and being a whole word of it. */
const scoreOf = ({ title }: SearchEntry, words: string[]) =>
  words
    .flatMap((word) => [
      title.toLowerCase().includes(word),
      startsWord(title, word),
      wordsOf(title).includes(word),
    ])
    .filter(Boolean).length
