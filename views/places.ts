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

/** With an `icon` it is in the foot bar of a phone; otherwise it has a tile. */
export type MenuPage = Omit<Place, 'here' | 'waits'> & {
  /** In the top bar itself; by default behind "More". */
  isInBar?: true
  /** Only with the simulated cluster. */
  isDemo?: true
  tile?: Tile
  /** Words that people try for it in the search. */
  keywords?: string
}

/** In the order of the menu. */
const pages: readonly MenuPage[] = [
  {
    text: 'HUD',
    key: 'h',
    href: paths.hud(),
    icon: 'grid',
    isInBar: true,
    keywords: 'overview dashboard',
  },
  {
    text: 'Guests',
    key: 'g',
    href: paths.guests(),
    icon: 'rack',
    isInBar: true,
    keywords: 'virtual machines vms containers lxc backups updates',
  },
  {
    text: 'Incidents',
    key: 'i',
    href: paths.incidents(),
    isInBar: true,
    tile: { icon: 'eye', panel: 'incidents', objects: /./ },
    keywords: 'problems',
  },
  {
    text: 'Environments',
    key: 'v',
    href: paths.environments(),
    isInBar: true,
    tile: { icon: 'grid', panel: 'environments' },
  },
  {
    text: 'Jarvis',
    key: 'j',
    href: paths.lastConversation(),
    at: paths.chat(),
    icon: 'speech',
    isInBar: true,
    keywords: 'chat conversation',
  },
  {
    text: 'Nodes',
    key: 'n',
    href: paths.nodes(),
    tile: { icon: 'rack', panel: 'nodes', objects: /^node\// },
  },
  {
    text: 'Storage',
    key: 's',
    href: paths.storages(),
    tile: { icon: 'box', panel: 'storage', objects: /^storage\// },
  },
  { text: 'Tasks', key: 't', href: paths.tasks(), tile: { icon: 'clock', panel: 'tasks' } },
  { text: 'Approvals', href: paths.approvals(), icon: 'hand', isInBar: true },
  { text: 'Event log', key: 'e', href: paths.eventLog(), tile: { icon: 'record' } },
  {
    text: 'Terminals',
    href: paths.terminals(),
    isInBar: true,
    tile: { icon: 'terminal' },
    keywords: 'shell ssh',
  },
  { text: 'Repairs', href: paths.runbooks(), tile: { icon: 'restart' }, keywords: 'runbooks' },
  { text: 'Claude Code', href: paths.claude(), tile: { icon: 'speech' } },
  { text: 'Projects', href: paths.projects(), tile: { icon: 'box' } },
  { text: 'Report', href: paths.report(), tile: { icon: 'letter' } },
  {
    text: 'Power',
    href: paths.power(),
    tile: { icon: 'power', panel: 'power' },
    keywords: 'wake temperatures',
  },
  { text: 'Memory', href: paths.memory(), tile: { icon: 'record' } },
  { text: 'Audit log', href: paths.audit(), tile: { icon: 'lock' } },
  { text: 'Costs', href: paths.costs(), tile: { icon: 'arrows', panel: 'costs' } },
  {
    text: 'Settings',
    href: paths.settings(),
    tile: { icon: 'key' },
    keywords: 'profile password sessions logout',
  },
  { text: 'Demo', href: paths.lab(), isDemo: true, tile: { icon: 'play' } },
  { text: 'Help', href: paths.help(), keywords: 'legend signs tour shortcuts' },
  { text: 'Search', href: paths.search() },
]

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
