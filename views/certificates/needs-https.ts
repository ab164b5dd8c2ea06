/**
 * The one line for everything that browsers offer only over HTTPS. It is hidden where the connection is
 * secure (`data-secure` of the page), so every page can contain it without asking.
 */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { Html } from '../layout.ts'

/** `feature` begins the sentence: `Passkeys`, `Notifications on this device`. */
export const needsHttps = (feature: string): Html =>
  html`<p class="needs-https">${feature}: only over HTTPS. <a href="${paths.trust()}">Set it up for this device</a></p>`
