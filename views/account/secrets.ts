/** The secret store: what is set, since when and what for. Values are only ever entered. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { SecretInfo } from '../../lib/safety/secrets/secrets.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { block, ending, moment } from './block.ts'
import { type SettingsPart, settingsPart } from './parts.ts'

export type SecretsPage = {
  now: number
  timeZone: string
  secrets: SecretInfo[]
}

/** Secrets that Jarvis uses by itself, and what for. */
const known: Record<string, string> = {
  'claude-key': 'API key of Claude',
  'heartbeat-url': 'Ping URL of Healthchecks, or push URL of Uptime Kuma',
  'local-key': 'API key of the local model',
  'speech-key': 'API key of the server that reads aloud',
  'transcription-key': 'API key of the server that transcribes',
}

export const secretsPage = (m: SecretsPage): SettingsPart =>
  settingsPart(
    'secrets',
    {},
    html`<div class="columns stacked">
<div>${block(
      'secrets',
      'Secrets',
      html`<p class="note">Keys and passwords of other services. Nobody can read them here again, and no model ever sees one.</p>
${m.secrets.length === 0 ? html`<p class="empty">No secrets.</p>` : table(m)}`,
    )}</div>
<div>${block('new-secret', 'Set a secret', form(m))}</div>
</div>`,
  )

const table = (m: SecretsPage) => html`<table class="plain long">
<thead><tr><th scope="col">Name</th><th scope="col">Value</th><th scope="col">Last used</th>
<th scope="col" class="right">Remove</th></tr></thead>
<tbody>
${m.secrets.map((secret) => row(secret, m))}</tbody>
</table>`

const row = ({ name, stored, source, lastUse }: SecretInfo, m: SecretsPage) =>
  html`<tr id="secret-${name}"><th scope="row">${shown(name)}${known[name] ? html` <span class="hint">${known[name]}</span>` : ''}</th>
<td>${source ? html`from <code>${shown(source)}</code>` : ''}${source && stored ? ', which wins over the one ' : ''}${
    stored ? html`set ${moment(stored.setAt, m)} by ${shown(stored.setBy)}` : ''
  }${source || stored ? '' : html`missing; the configuration needs it`}</td>
<td data-label="Last used">${lastUse ? html`${moment(lastUse.at, m)}, ${shown(lastUse.usedFor)}` : 'never'}</td>
<td class="right">${stored ? ending(paths.secret(name), 'Remove', name) : ''}</td></tr>
`

/** Suggests what is missing. The value is never put back into the form. */
const form = ({ secrets }: SecretsPage): Html => {
  const isThere = (one: string) => secrets.some((s) => s.name === one && (s.stored || s.source))
  const wanted = Object.keys(known).find((one) => !isThere(one)) ?? ''
  return html`<form class="fields" method="post" action="${paths.secrets()}">
${field({
  id: 'secret-name',
  name: 'name',
  label: 'Name',
  value: wanted,
  mono: true,
  required: true,
  autocomplete: 'off',
  hint: Object.entries(known)
    .map(([one, purpose]) => `${one}: ${purpose}`)
    .join('. '),
})}
${field({
  id: 'secret-value',
  name: 'value',
  label: 'Value',
  type: 'password',
  mono: true,
  required: true,
  autocomplete: 'new-password',
})}
<div class="steps">${button({ text: 'Save' })}<span class="reason">Takes effect immediately and replaces the old value.</span></div>
</form>`
}
