/** The way to the parts of Jarvis that stay out of the menu until they are used. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { PageBody } from '../cluster/page-header.ts'
import { block } from './block.ts'
import { settingsTop } from './settings.ts'

const EXTRAS = [
  ['Environments', paths.environments(), 'builds containers from YAML files.'],
  ['Claude Code', paths.claude(), 'works in an environment while you watch.'],
  ['Projects', paths.projects(), 'finds code in your guests that is not pushed or backed up.'],
  ['Costs', paths.costs(), 'shows what language models have cost.'],
] as const

export const extrasPage = (): PageBody => ({
  title: 'Settings: Extras',
  assets: ['settings.css'],
  body: html`${settingsTop('extras', undefined)}
${block(
  'extras',
  'For developers',
  html`${EXTRAS.map(([text, href, does]) => html`<p><a href="${href}">${text}</a> ${does}</p>`)}
<p class="note">These pages join the menu when you build an environment or run Claude Code. Costs also appears when you connect a model.</p>`,
)}`,
})
