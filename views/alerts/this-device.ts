/** The form that adds the browser of the reader as a channel; `static/push.js` fills it in. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import type { Html } from '../layout.ts'

export type ThisDevice = {
  /** `Firefox on Linux` */
  name: string
  /** The public key of the server; undefined without https. */
  key: string | undefined
  /** The address of the script. */
  script: string
}

export const deviceForm = ({ name, key, script }: ThisDevice, password: Html): Html =>
  key === undefined
    ? html`<p class="note">Notifications need HTTPS. <a href="${paths.https()}">Enable HTTPS</a>, then open this page again.</p>`
    : html`<form class="fields" method="post" action="${paths.alerts()}" data-push="${key}">
<input type="hidden" name="kind" value="push"><input type="hidden" name="secret">
${field({ id: 'device-name', name: 'name', label: 'Device name', value: name, required: true })}
${password}<p class="fault" role="alert" hidden></p>
<div class="steps">${button({ text: 'Send alerts to this device', kind: 'primary' })}</div></form>
<p class="note" hidden>This browser cannot show notifications. On an iPhone or iPad, first add Jarvis to the home screen.</p>
<script src="${script}" defer></script>`
