/** The menu below the search field: a tile with its status for each page, theme and logout. */

import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { button } from '../components/button.ts'
import { glyph, icon } from '../components/icons.ts'
import { type DisplayMode, modeSwitch } from '../components/navigation.ts'
import type { Frame } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { shownPanels } from '../panels/index.ts'
import { signOfProblem, worstOf } from '../panels/problem-signs.ts'
import type { PanelData } from '../panels/types.ts'
import type { MenuPage } from '../places.ts'

export type Menu = {
  /** The pages that the viewer may open. */
  places: readonly MenuPage[]
  snapshot: ClusterSnapshot
  extra: PanelData
  look: DisplayMode
  who: string
}

export const menuOf = (
  m: Menu,
): Html => html`<ul class="tiles">${m.places.filter(({ tile }) => tile).map((place) => tileOf(place, m))}</ul>
<div class="device"><b>Theme</b>${modeSwitch(paths.look(), m.look)}</div>
<form class="device" method="post" action="${paths.logout()}"><p>Logged in as <b>${shown(m.who)}</b></p>${button({ text: 'Log out' })}</form>`

const tileOf = (
  { href, text, tile = { icon: 'next' } }: MenuPage,
  { snapshot, extra }: Menu,
): Html => {
  const problem = [...worstOf(extra.problems).values()].find((p) => tile.objects?.test(p.object))
  const sign = problem ? glyph(signOfProblem(problem), 'needs attention') : icon(tile.icon)
  const status = tile.panel && statusOf(shownPanels[tile.panel].frame(snapshot, extra))
  return html`<li><a href="${href}">${sign}<span><b>${text}</b> ${status ? html`<small>${status}</small>` : ''}</span></a></li>`
}

const statusOf = ({ state, count }: Frame) => (state === 'fresh' ? count : 'no current reading')
