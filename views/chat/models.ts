/** The connected language models, and the form that tests and connects one. */

import { html } from 'hono/html'
import type { ConnectionFinding } from '../../lib/assistant/llm/connection-test.ts'
import type { FileConsent } from '../../lib/assistant/llm/file-consent.ts'
import type { ProviderStatus } from '../../lib/assistant/llm/llm.ts'
import type { ModelsConfig } from '../../lib/base/config/model-settings.ts'
import { paths } from '../../lib/base/urls.ts'
import { block, ending, ownPasswordField } from '../account/block.ts'
import { type SettingsPart, settingsPart } from '../account/parts.ts'
import { button } from '../components/button.ts'
import { check, field } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import { consentForms, describeFileConsent, describeLogConsent } from '../incidents/file-consent.ts'
import type { Html } from '../layout.ts'
import { permissionsBlock, type ShownPermissions } from '../safety/model-permissions.ts'

/** Local servers have a port. */
type Preset = { name: string; title: string; port?: number; advice?: string }
type Input = 'url' | 'model' | 'contextTokens' | 'priceIn' | 'priceOut'
type Values = { [name in Input | 'files' | 'logs']?: string | number | undefined }

export type ModelsPage = {
  account: string
  presets: readonly Preset[]
  preset: Preset
  settings: ModelsConfig
  connected: ProviderStatus[]
  /** There is a configuration file that keeps changes. */
  hasFile: boolean
  fileConsent?: FileConsent | undefined
  /** `llm.private` keeps logs and files from every paid model. */
  keepsFilesLocal?: boolean | undefined
  permissions: ShownPermissions
  typed?: Values
  findings?: ConnectionFinding[]
}

const NONE = 'No model is connected. Jarvis understands simple commands and questions without one.'

export const modelsPage = (m: ModelsPage): SettingsPart =>
  settingsPart(
    'models',
    {},
    html`<div class="columns aside">
<div>${block('connect-model', 'Connect a model', html`${presetLinks(m)}${form(m)}`)}${permissionsBlock(m.permissions, m.account)}</div>
<div>${block('connected-models', 'Connected', connected(m))}${m.fileConsent ? block('file-consent', 'Logs and files', consentForms(m.fileConsent)) : ''}</div>
</div>`,
  )

export const modelsText = ({ connected }: ModelsPage): string =>
  `${connected.map((one) => `${nameOf(one)}. ${stateOf(one)}`).join('\n') || NONE}\n`

const nameOf = ({ provider, model, complex }: ProviderStatus) =>
  shown(`${provider}: ${model}${complex ? ` and ${complex}` : ''}`)

const stateOf = ({ reason, paused, condition, hasPrice, window }: ProviderStatus): string => {
  if (reason || paused) return shown(reason ?? paused?.reason)
  if (condition === 'loading') return 'It is loading.'
  if (!hasPrice) return 'Its price is unknown, so a budget does not allow it.'
  return window ? `Context window: ${window} tokens.` : 'Its context window is unknown.'
}

const connected = (m: ModelsPage) =>
  m.connected.length === 0
    ? html`<p class="note">${NONE}</p>`
    : html`${m.connected.map(
        (one) => html`<p>${nameOf(one)}</p><p class="note">${stateOf(one)}</p>${removal(one, m)}`,
      )}`

const removal = ({ provider, model }: ProviderStatus, { settings }: ModelsPage) =>
  provider === 'local' || settings.cloud
    ? ending(paths.modelDisconnect(provider === 'local' ? 'local' : 'cloud'), 'Disconnect', model)
    : html`<p class="note">To disconnect it, <a href="${paths.secrets()}">remove its key</a>.</p>`

const presetLinks = ({ presets, preset }: ModelsPage) =>
  html`<nav class="tabs" aria-label="Providers"><ul>${presets.map(
    ({ name, title }) =>
      html`<li><a href="${paths.modelSettings()}?preset=${name}"${name === preset.name ? html` aria-current="page"` : ''}>${title}</a></li>`,
  )}</ul></nav>`

/** With a script, a test replaces only its result, so that the typed key stays in the form. */
const form = (
  m: ModelsPage,
) => html`<form class="fields" method="post" action="${paths.modelSettings()}">
<input type="hidden" name="preset" value="${m.preset.name}">
<p class="note">${m.preset.advice ?? `Your questions and the state of the cluster go to ${m.preset.title}, within your budget. It replaces any other paid provider.`}</p>
${inputs(m)}
${field({ id: 'model-key', name: 'key', label: m.preset.port ? 'API key, if the server needs one' : 'API key', type: 'password', mono: true, autocomplete: 'section-model new-password', hint: 'Saved in the secret store. Leave empty to keep the stored key.' })}
${filesQuestion(m)}
${ownPasswordField('model-password', m.account)}
<div class="steps">${button({ text: 'Connect', kind: 'primary' })}<button class="btn" formaction="${paths.modelTest()}"
  hx-post="${paths.modelTest()}" hx-select="#model-result > *" hx-target="#model-result" hx-swap="innerHTML" hx-disable="this">Test</button>
<span class="reason">A test needs no password. ${m.hasFile ? 'Connect writes to the configuration file.' : 'In demo mode, a connection lasts until the next start.'}</span></div>
<div id="model-result" role="status">${m.findings?.map(findingLine)}</div>
</form>`

const filesQuestion = ({ preset, fileConsent, keepsFilesLocal, typed }: ModelsPage): Html | '' =>
  preset.port || keepsFilesLocal || (fileConsent?.provider === preset.name && fileConsent.isGiven)
    ? ''
    : html`${check({ id: 'model-logs', name: 'logs', value: 'allow', label: `Let ${preset.title} read logs`, checked: typed ? Boolean(typed.logs) : fileConsent?.provider === preset.name && fileConsent.coversLogs })}
<p class="note">${describeLogConsent(preset.title, false)}</p>
${check({ id: 'model-files', name: 'files', value: 'allow', label: `Let ${preset.title} read logs and files`, checked: Boolean(typed?.files) })}
<p class="note">${describeFileConsent(preset.title, false)}</p>`

const findingLine = ({ isGood, text }: ConnectionFinding) =>
  html`<p>${glyph(isGood ? 'proven' : 'attention')} ${shown(text)}</p>`

const inputs = (m: ModelsPage) => {
  const values = m.typed ?? valuesInUse(m)
  const input = (name: Input, label: string, hint: string) =>
    field({
      id: `model-${name}`,
      name,
      label,
      hint,
      mono: true,
      autocomplete: 'off',
      value: String(values[name] ?? ''),
    })
  if (m.preset.name === 'claude')
    return [
      input('model', 'Model for hard tasks', 'Leave it empty to keep the present model.'),
      input(
        'priceIn',
        'Input price',
        'US dollars per million tokens. Only a model that Jarvis does not know needs it.',
      ),
      input('priceOut', 'Output price', 'US dollars per million tokens.'),
    ]
  if (m.preset.port)
    return [
      input('url', 'Address', `As Jarvis reaches it, such as http://192.168.1.60:${m.preset.port}`),
      input('model', 'Model', 'Empty: the chat model that is loaded, or else the first one.'),
      input('contextTokens', 'Context window', 'In tokens. Empty: what the server reports.'),
    ]
  return [
    input('model', 'Model', `As ${m.preset.title} calls it.`),
    input('priceIn', 'Input price', 'US dollars per million tokens, for the budget.'),
    input('priceOut', 'Output price', 'US dollars per million tokens.'),
    input('contextTokens', 'Context window', 'In tokens. Empty: a cautious default.'),
  ]
}

const valuesInUse = ({ preset, settings: { local, cloud } }: ModelsPage): Values => {
  if (preset.port) return local ?? { url: `http://localhost:${preset.port}` }
  if (cloud?.provider !== preset.name) return {}
  return { ...cloud, priceIn: cloud.price?.in, priceOut: cloud.price?.out }
}
