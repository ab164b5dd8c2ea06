/** The pages of the menu, each with its tile on the page "More" and the words that find it. */
import { type PanelName, paths } from '../lib/base/urls.ts'
import type { Icon } from './components/icons.ts'
import type { Place } from './components/navigation.ts'

export type Tile = {
  icon: Icon
  /** Its summary is the status of the tile. */
  panel?: PanelName
  /** The objects whose problems mark the tile. */
  objects?: RegExp
}

/** The columns of the menu "More", in their order. */
const menuGroups = ['Cluster', 'Automation', 'Development', 'System'] as const

/** With an `icon` it is in the foot bar of a phone; otherwise it has a tile. */
export type MenuPage = Omit<Place, 'here' | 'waits'> & {
  /** Its column behind "More"; without one it is in the top bar itself. */
  group?: (typeof menuGroups)[number]
  /** Only with the simulated cluster. */
  isDemo?: true
  tile?: Tile
  /** Words that people try for it in the search. */
  keywords?: string
}

/** In the order of the menu. */
const pages: readonly MenuPage[] = [
  { text: 'Dashboard', key: 'h', href: paths.hud(), icon: 'grid', keywords: 'overview hud' },
  {
    text: 'Guests',
    key: 'g',
    href: paths.guests(),
    icon: 'rack',
    keywords: 'virtual machines vms containers lxc updates',
  },
  { text: 'Incidents', key: 'i', href: paths.incidents(), icon: 'eye', keywords: 'problems' },
  { text: 'Approvals', href: paths.approvals(), icon: 'hand' },
  {
    text: 'Chat',
    key: 'j',
    href: paths.lastConversation(),
    at: paths.chat(),
    icon: 'speech',
    keywords: 'jarvis conversation',
  },
  { text: 'Terminals', href: paths.terminals(), tile: { icon: 'terminal' }, keywords: 'shell ssh' },
  {
    text: 'Services',
    group: 'Cluster',
    href: paths.services(),
    tile: { icon: 'check', panel: 'checks', objects: /^check\// },
    keywords: 'checks uptime monitors http ping kuma',
  },
  {
    text: 'Nodes',
    group: 'Cluster',
    key: 'n',
    href: paths.nodes(),
    tile: { icon: 'rack', panel: 'nodes', objects: /^node\// },
  },
  {
    text: 'Storage',
    group: 'Cluster',
    key: 's',
    href: paths.storages(),
    tile: { icon: 'box', panel: 'storage', objects: /^storage\// },
  },
  {
    text: 'Backups',
    group: 'Cluster',
    href: paths.backups(),
    tile: { icon: 'box' },
    keywords: 'restore tests prune vzdump single files',
  },
  {
    text: 'Backup servers',
    group: 'Cluster',
    href: paths.backupServers(),
    tile: { icon: 'rack' },
    keywords: 'pbs datastores verify verification garbage collection gc sync prune',
  },
  {
    text: 'Updates',
    group: 'Cluster',
    href: paths.updates(),
    tile: { icon: 'down' },
    keywords: 'upgrade patch packages apt rehearse',
  },
  {
    text: 'Tasks',
    group: 'Cluster',
    key: 't',
    href: paths.tasks(),
    tile: { icon: 'clock', panel: 'tasks' },
  },
  {
    text: 'Power',
    group: 'Cluster',
    href: paths.power(),
    tile: { icon: 'power', panel: 'power' },
    keywords: 'wake temperatures',
  },
  {
    text: 'Event log',
    group: 'Cluster',
    key: 'e',
    href: paths.eventLog(),
    tile: { icon: 'record' },
  },
  {
    text: 'Repairs',
    group: 'Automation',
    href: paths.runbooks(),
    tile: { icon: 'restart' },
    keywords: 'runbooks',
  },
  { text: 'Report', group: 'Automation', href: paths.report(), tile: { icon: 'letter' } },
  { text: 'Assistant memory', group: 'Automation', href: paths.memory(), tile: { icon: 'record' } },
  {
    text: 'Costs',
    group: 'Automation',
    href: paths.costs(),
    tile: { icon: 'arrows', panel: 'costs' },
  },
  {
    text: 'Environments',
    group: 'Development',
    key: 'v',
    href: paths.environments(),
    tile: { icon: 'grid', panel: 'environments' },
  },
  { text: 'Claude Code', group: 'Development', href: paths.claude(), tile: { icon: 'speech' } },
  { text: 'Projects', group: 'Development', href: paths.projects(), tile: { icon: 'box' } },
  {
    text: 'Settings',
    group: 'System',
    href: paths.settings(),
    tile: { icon: 'key' },
    keywords: 'profile password sessions logout',
  },
  { text: 'Audit log', group: 'System', href: paths.audit(), tile: { icon: 'lock' } },
  { text: 'Demo', group: 'System', href: paths.lab(), isDemo: true, tile: { icon: 'play' } },
  { text: 'Help', group: 'System', href: paths.help(), keywords: 'legend signs tour shortcuts' },
  { text: 'Search', group: 'System', href: paths.search() },
]

/** The places by group; groups without places are left out. */
export const grouped = <P extends Pick<MenuPage, 'group'>>(places: readonly P[]) =>
  menuGroups
    .map((title) => ({ title, places: places.filter(({ group }) => group === title) }))
    .filter((group) => group.places.length > 0)

export type Whereabouts = {
  mode: 'real' | 'lab' | 'setup'
  /** The path of the page, for the place that is marked. */
  here: string
  /** How many requests wait for approval. */
  waiting?: number | undefined
}

/** The pages of the menu in this mode, in its order. */
export const placesOf = ({ mode, here, waiting = 0 }: Whereabouts): (MenuPage & Place)[] =>
  pages
    .filter(({ href, isDemo }) =>
      mode === 'setup' ? href === paths.settings() : !isDemo || mode === 'lab',
    )
    .map((page) => ({
      here: isHere(page.at ?? page.href, here),
      waits: page.href === paths.approvals() ? waiting : undefined,
      ...page,
    }))

const isHere = (href: string, here: string) =>
  href === paths.hud() ? here === href : here === href || here.startsWith(`${href}/`)
