/** The pages, objects and actions that the search can find. */

import { guestRef } from '../../lib/base/sites.ts'
import { declared, type ToolName } from '../../lib/base/tools/generated.ts'
import { paths } from '../../lib/base/urls.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import type { ClusterSnapshot, NodeState } from '../../lib/cluster/state/types.ts'
import { parts } from '../account/parts.ts'
import { nameHome } from '../applications/tiles.ts'
import { offeredVerbs } from '../applications/verbs.ts'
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
  /** A second title. */
  alias?: string | undefined
  /** Its prose, which counts less than its keywords. */
  text?: string
  /** It comes after an equally good match, as the reference does after a guide. */
  isBackground?: boolean
  /** If set, a query must hold one of these words, and its other words must name the target. */
  verbs?: string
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
  applications.flatMap((one) => {
    const entry: SearchEntry = {
      kind: 'application',
      title: shown(one.name),
      detail: one.machine ? `on ${nameHome(one)}, ${one.state}` : one.state,
      href: paths.app(one.id),
      keywords: [one.foundName, ...one.parts.map((part) => part.name)].join(' '),
    }
    const actions = offeredVerbs(one).map(({ verb, text }) =>
      actionOn(entry, text, text === 'Restart' ? verbsOf('guest_reboot') : '', {
        url: paths.appAction(one.id, verb),
      }),
    )
    return [entry, ...actions]
  })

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
    actionOn(guest, verbLabels[verb].text, `${verb} ${verbsOf(`guest_${verb}`)}`, {
      url: paths.guestAction(row.vmid, verb),
      whyNot,
    }),
  )
  // No address for actions: "stop 103" must not offer the guest at 10.0.0.103.
  return [{ ...guest, keywords: `${guest.keywords} ${row.address}` }, ...actions]
}

/** These tools need more than a press, so their entries lead to the forms on the page of the guest. */
const FORMS = ['guest_snapshot', 'guest_migrate'] as const

export const guestFormEntries = ({ guests, nodes }: ClusterSnapshot): SearchEntry[] =>
  guests
    .filter(({ template }) => !template)
    .flatMap((guest) =>
      FORMS.filter((tool) => tool !== 'guest_migrate' || nodes.length > 1).map((tool) => ({
        kind: 'page',
        title: `${declared[tool]?.words?.button}: ${guestRef(guest)} ${shown(guest.name, '')}`,
        detail: `on ${shown(guest.node)}`,
        href: `${paths.guest(guestRef(guest))}#actions`,
        verbs: verbsOf(tool),
      })),
    )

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
      verbs: CONSOLE_WORDS,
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
  return [node, actionOn(node, 'Wake', 'start', { url: paths.wakeNode(name) })]
}

const actionOn = (
  target: SearchEntry,
  label: string,
  verbs: string,
  action: SearchEntry['action'],
): SearchEntry => ({
  ...target,
  kind: 'action',
  title: `${label} ${target.title}`,
  verbs: `${label} ${verbs}`,
  action,
})

/** Its button, and what Jarvis calls it while it runs, such as "Reboot" and "restarting". */
const verbsOf = (tool: ToolName): string => {
  const { button = '', tag = '' } = declared[tool]?.words ?? {}
  return `${button} ${tag}`
}
