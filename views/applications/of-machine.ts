/** The applications of one guest or node, on its page. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { CheckProposal } from '../../lib/cluster/checks/proposals.ts'
import { storedPanel } from '../checks/form.ts'
import { proposalsForm } from '../checks/proposals.ts'
import type { Html } from '../layout.ts'
import { smallTiles } from './summary.ts'
import type { Tile } from './tiles.ts'

/** `guest` is its ref. Only those who may add checks get this. */
export type CheckOffer = { guest: string; proposals: readonly CheckProposal[] }

const drawOffer = ({ guest, proposals }: CheckOffer): Html =>
  html`${proposals.length > 0 ? proposalsForm(proposals, paths.guest(guest)) : ''}<p class="add-check"><a href="${paths.newCheck({ guest })}">Add a check by its address</a></p>`

/** Its page needs app-icons.css. */
export const appsPanel = (tiles: readonly Tile[] = [], offer?: CheckOffer): Html | '' =>
  tiles.length === 0 && !offer
    ? ''
    : storedPanel(
        'apps',
        'Apps',
        html`${tiles.length > 0 ? smallTiles(tiles) : ''}${offer ? drawOffer(offer) : ''}`,
      )
