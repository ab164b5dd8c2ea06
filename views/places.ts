/** Every page, with its place in the menu, its tile on the page "More" and the words that find it. */
import { type PanelName, paths } from '../lib/base/urls.ts'
import type { Icon } from './components/icons.ts'
import type { NavigationLink } from './components/navigation.ts'

export type PageTile = {
  icon: Icon
  /** Its summary is the status of the tile. */
  panel?: PanelName
  /** The objects whose problems mark the tile. */
  objects?: RegExp
}

export type Feature = 'environments' | 'costs'

/** It is in the top bar unless it has a `group` or a `parent`, and with an `icon` in the foot bar too. */
export type MenuPage = Omit<NavigationLink, 'here' | 'count'> & {
  /** `more`: it is behind "More". Only the search and links lead to a page that is `unlisted`. */
  group?: 'more' | 'unlisted'
  /** It stays out of the menu until this is in use. */
  feature?: Feature
  /** The link of the page that it is a tab of, or that it lies under if it is `unlisted`. */
  parent?: string
  /** The scope of its route, if viewers may not open it. */
  needs?: 'operate' | 'admin'
  /** Only with the simulated cluster. */
  isDemo?: true
  /** On the page "More". */
  tile?: PageTile
  /** Words that people try for it in the search. */
  keywords?: string
}

/** In the order of the menu, each page followed by its tabs. */
export const pages: readonly MenuPage[] = [
  { text: 'Dashboard', key: 'h', href: paths.hud(), icon: 'grid', keywords: 'overview hud' },
  {
    text: 'Apps',
    href: paths.apps(),
    icon: 'check',
    keywords: 'applications services containers docker',
  },
  {
    text: 'Checks',
    parent: paths.apps(),
    href: paths.services(),
    keywords: 'services uptime monitors http ping kuma',
  },
  {
    text: 'Guests',
    key: 'g',
    href: paths.guests(),
    icon: 'rack',
    keywords: 'virtual machines vms containers lxc updates',
  },
  {
    text: 'Environments',
    parent: paths.guests(),
    feature: 'environments',
    key: 'v',
    href: paths.environments(),
  },
  { text: 'Claude Code', parent: paths.guests(), feature: 'environments', href: paths.claude() },
  { text: 'Projects', parent: paths.guests(), feature: 'environments', href: paths.projects() },
  {
    text: 'Backups',
    href: paths.backups(),
    icon: 'box',
    tile: { icon: 'box' },
    keywords: 'restore tests prune vzdump single files deleted',
  },
  {
    text: 'Snapshots',
    parent: paths.backups(),
    href: paths.snapshots(),
    keywords: 'old forgotten',
  },
  {
    text: 'Backup servers',
    group: 'unlisted',
    parent: paths.backups(),
    href: paths.backupServerPanels(),
    at: paths.backupServers(),
    keywords: 'pbs datastores verify verification garbage collection gc sync prune',
  },
  {
    text: 'Updates',
    href: paths.updates(),
    tile: { icon: 'down' },
    keywords: 'upgrade patch packages apt rehearse',
  },
  {
    text: 'Kept versions',
    group: 'unlisted',
    href: paths.keptVersions(),
    keywords: 'go back downgrade copies',
  },
  {
    text: 'Activity',
    href: paths.activity(),
    icon: 'clock',
    tile: { icon: 'clock', panel: 'tasks' },
    keywords: 'history',
  },
  {
    text: 'Incidents',
    parent: paths.activity(),
    key: 'i',
    href: paths.incidents(),
    keywords: 'problems',
  },
  { text: 'Approvals', parent: paths.activity(), href: paths.approvals() },
  { text: 'Audit log', parent: paths.activity(), needs: 'operate', href: paths.audit() },
  {
    text: 'Jobs',
    group: 'unlisted',
    parent: paths.activity(),
    href: paths.activity({ show: 'jobs' }),
    at: paths.jobs(),
  },
  {
    text: 'Tasks',
    group: 'unlisted',
    parent: paths.activity(),
    key: 't',
    href: paths.activity({ show: 'tasks' }),
    at: paths.tasks(),
    keywords: 'diagnostics logs',
  },
  { text: 'Event log', group: 'unlisted', key: 'e', href: paths.activity({ show: 'events' }) },
  { text: 'Report', group: 'unlisted', href: paths.dailyReport() },
  {
    text: 'Nodes',
    group: 'more',
    key: 'n',
    href: paths.nodes(),
    tile: { icon: 'rack', panel: 'nodes', objects: /^(node|storage)\// },
  },
  {
    text: 'Terminals',
    parent: paths.nodes(),
    needs: 'admin',
    href: paths.terminals(),
    keywords: 'shell ssh',
  },
  {
    text: 'Storage',
    group: 'unlisted',
    parent: paths.nodes(),
    key: 's',
    href: paths.nodesAt('storage'),
    at: paths.storages(),
  },
  { text: 'Power', group: 'unlisted', href: paths.nodesAt('power'), keywords: 'wake temperatures' },
  {
    text: 'Full screen',
    group: 'more',
    href: paths.jarvis(),
    tile: { icon: 'eye' },
    keywords: 'ring briefing kiosk',
  },
  {
    text: 'Chat',
    group: 'more',
    needs: 'operate',
    key: 'j',
    href: paths.lastConversation(),
    at: paths.chat(),
    tile: { icon: 'speech' },
    keywords: 'jarvis conversation',
  },
  {
    text: 'Assistant memory',
    needs: 'operate',
    parent: paths.lastConversation(),
    href: paths.memory(),
  },
  { text: 'Costs', parent: paths.lastConversation(), feature: 'costs', href: paths.costs() },
  {
    text: 'Settings',
    group: 'more',
    href: paths.settings(),
    tile: { icon: 'key' },
    keywords: 'profile password sessions logout',
  },
  {
    text: 'Help',
    group: 'more',
    href: paths.help(),
    tile: { icon: 'record' },
    keywords: 'manual docs legend signs tour shortcuts',
  },
  { text: 'Demo', group: 'unlisted', href: paths.lab(), isDemo: true },
  { text: 'Search', group: 'unlisted', href: paths.search() },
]

export type Whereabouts = {
  mode: 'real' | 'lab' | 'setup'
  /** The path of the page, for the place that is marked. */
  here: string
  /** The caller may only read. */
  isViewer?: boolean
  /** The caller may act, but opens neither terminals nor consoles. */
  isOperator?: boolean
  unused?: readonly Feature[] | undefined
}

/** The pages of this mode and role, in the order of the menu. A page is `here` on its tabs too. */
export const placesOf = ({
  mode,
  here,
  isViewer,
  isOperator,
  unused = [],
}: Whereabouts): (MenuPage & NavigationLink)[] => {
  const current = pageAt(here)
  const isHere = (page: MenuPage) => page === current || page.href === current?.parent
  return pages
    .filter(({ href, isDemo }) =>
      mode === 'setup' ? href === paths.settings() : !isDemo || mode === 'lab',
    )
    .filter(({ needs }) => !needs || !(isViewer || (isOperator && needs === 'admin')))
    .filter(
      (page) =>
        !page.feature || !unused.includes(page.feature) || page.feature === current?.feature,
    )
    .map((page) => ({ ...page, here: isHere(page) }))
}

/** The row of tabs of a page and those that belong to it; empty on pages further down. */
export const tabsAt = (where: Whereabouts): NavigationLink[] => {
  const { here } = where
  const current = pageAt(here)
  if (!current || current.group === 'unlisted' || (current.href !== here && !current.at)) return []
  const first = current.parent ?? current.href
  const tabs = placesOf(where)
    .filter(({ href, parent, group }) => (parent ?? href) === first && group !== 'unlisted')
    .map(({ text, href }) => ({ text, href, here: href === current.href }))
  return tabs.length > 1 ? tabs : []
}

const pageAt = (here: string) => pages.find(({ at, href }) => isUnder(at ?? href, here))

const isUnder = (href: string, here: string) =>
  href === paths.hud() ? here === href : here === href || here.startsWith(`${href}/`)
