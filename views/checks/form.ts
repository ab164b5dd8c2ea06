/** The form of a check, and the page that adds one or imports those of Uptime Kuma. */
import { html } from 'hono/html'
import {
  type CheckDefinition,
  checkTypes,
  methods,
  ONLY_FOR,
  protocols,
  recordTypes,
  starttlsProtocols,
  WITH_ADDRESS,
} from '../../lib/base/config/checks.ts'
import { count } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ImportRemark } from '../../lib/cluster/checks/kuma/import.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import { check, type FieldChoice, field } from '../components/field.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { PROTOCOL_WORDS, typeWords } from './state.ts'

export type CheckForm = {
  values: Readonly<Record<string, string | undefined>>
  guests: readonly FieldChoice[]
  nodes: readonly FieldChoice[]
  /** Names of the other checks. */
  others: readonly string[]
}

const LABELS = {
  type: 'Type',
  name: 'Name',
  target: 'Address',
  period: 'How often the job runs',
  schedule: 'Schedule, instead of an interval',
  protocol: 'Expected protocol',
  connectTo: 'Connect to',
  keyword: 'Keyword',
  json: 'JSON query',
  method: 'Method',
  login: 'Login',
  headers: 'Headers',
  body: 'Body',
  status: 'Accepted status codes',
  server: 'DNS server',
  record: 'Record type',
  answer: 'Expected answer',
  starttls: 'STARTTLS',
  everySeconds: 'Interval',
  retries: 'Retries',
  retrySeconds: 'Time between retries',
  graceSeconds: 'Grace time',
  restartAfterMinutes: 'Restart after (minutes)',
  guest: 'Guest',
  node: 'Or node',
  dependsOn: 'Depends on',
  unit: 'systemd unit',
  container: 'Docker container',
  timeoutSeconds: 'Timeout',
  warnDays: 'Certificate warning (days)',
}
type Name = keyof typeof LABELS

/** A push check connects to nothing and restarts nothing. */
export const ASKED_FOR: typeof ONLY_FOR = {
  ...ONLY_FOR,
  unit: WITH_ADDRESS,
  container: WITH_ADDRESS,
  timeoutSeconds: WITH_ADDRESS,
}

export const storedPanel = (id: string, title: string, body: Html): Html =>
  panel({ id, title, body, state: 'fresh', now: 0, limit: Number.POSITIVE_INFINITY })

/** This is the first choice, so a new check has it. */
export const BY_PORT: FieldChoice = {
  value: 'by-port',
  text: 'the usual one of its port, if it has one',
}

const plain = (value: string): FieldChoice => ({ value, text: value })

export const checkForm = (
  action: string,
  text: string,
  { values, guests, nodes, others }: CheckForm,
): Html => {
  const input = (name: Name, hint?: string) =>
    field({
      id: `check-${name}`,
      name,
      label: LABELS[name],
      hint,
      value: values[name],
      required: name === 'name',
      autocomplete: 'off',
    })
  const lines = (name: Name, hint: string) => {
    return html`<div class="field"><label for="check-${name}">${LABELS[name]}</label><textarea class="input mono" id="check-${name}" name="${name}" rows="3" autocomplete="off" spellcheck="false" aria-describedby="check-${name}-hint">${values[name]}</textarea><p class="hint" id="check-${name}-hint">${hint}</p></div>`
  }
  const box = (name: keyof CheckDefinition, label: string) =>
    check({ id: `check-${name}`, name, value: 'true', label, checked: values[name] === 'true' })
  const select = (name: Name, given: readonly FieldChoice[]) => {
    const value = values[name]
    // A guest that is gone must not be dropped by saving.
    const choices =
      !value || given.some((one) => one.value === value) ? given : [...given, plain(value)]
    return html`<div class="field"><label for="check-${name}">${LABELS[name]}</label><select id="check-${name}" name="${name}">${choices.map(
      (one) =>
        html`<option value="${one.value}"${one.value === value ? html` selected` : ''}>${shown(one.text)}</option>`,
    )}</select></div>`
  }
  const onlyFor = (name: keyof CheckDefinition, inside: Html) =>
    html`<div data-for="${ASKED_FOR[name]?.join(' ')}">${inside}</div>`
  const none: FieldChoice = { value: '', text: 'none' }
  return html`<form method="post" action="${action}" class="check-form">${input('name')}${select(
    'type',
    checkTypes.map((value) => ({ value, text: typeWords[value] })),
  )}
<div data-for="${WITH_ADDRESS.join(' ')}">${input('target', 'A URL, a host with its port, or the name to look up')}</div>
${onlyFor('protocol', select('protocol', [BY_PORT, { value: '', text: 'none: an open port is enough' }, ...protocols.map((value) => ({ value, text: PROTOCOL_WORDS[value] }))]))}
<div data-for="push">${input('period', 'Such as 5 min or 1 day. Empty: every 60 s')}${input('schedule', 'As in Proxmox, such as mon..fri 02:00')}</div>
<details><summary>Advanced</summary><div class="check-form">
${onlyFor('keyword', input('keyword', 'Text that the page must contain'))}
${onlyFor('json', input('json', 'Must be true, such as database = "ok"'))}
${onlyFor('status', input('status', 'Such as 200-299, 401. Empty: all below 400'))}
${onlyFor('method', select('method', [{ value: '', text: 'GET, or POST with a body' }, ...methods.map(plain)]))}
${onlyFor('login', input('login', 'user:password, for basic authentication'))}
${onlyFor('headers', lines('headers', 'One a line, such as X-Api-Key: abc'))}
${onlyFor('body', lines('body', 'JSON, XML or form fields'))}
${onlyFor('connectTo', input('connectTo', 'An IP address. Empty: the name is looked up'))}
${onlyFor('server', input('server', 'An IP address. Empty: that of Jarvis'))}
${onlyFor('record', select('record', recordTypes.map(plain)))}
${onlyFor('answer', input('answer', 'An address, name or text. Empty: any'))}
${onlyFor('starttls', select('starttls', [{ value: '', text: 'by its port' }, ...starttlsProtocols.map((value) => ({ value, text: value.toUpperCase() }))]))}
<div data-for="${WITH_ADDRESS.join(' ')}">${input('everySeconds', 'Such as 30s, 5 min or 1 day. Empty: 60 s')}</div>
${onlyFor('retries', input('retries', 'How often it may fail before it counts as down'))}
${onlyFor('retrySeconds', input('retrySeconds', 'Empty: the interval'))}
${onlyFor('graceSeconds', input('graceSeconds', 'How late a call may be. Empty: 60 s, or 1 h with a schedule'))}
${select('guest', [{ value: '', text: 'find by address' }, ...guests])}
${select('node', [{ value: '', text: 'find by address' }, ...nodes])}
${select('dependsOn', [none, ...others.map(plain)])}
${onlyFor('unit', input('unit', 'Only if Jarvis cannot find it by the port'))}
${onlyFor('container', input('container', 'Only if Jarvis cannot find it by the port'))}
${onlyFor('restartAfterMinutes', input('restartAfterMinutes', 'A time, or never. Empty: after 10 minutes without progress'))}
${onlyFor('timeoutSeconds', input('timeoutSeconds', 'Empty: 10 s'))}
${onlyFor('warnDays', input('warnDays', 'Empty: 14; 0: never'))}
${onlyFor('invertKeyword', box('invertKeyword', 'The keyword must be absent'))}
${onlyFor('uncached', box('uncached', 'Bypass the cache with a random subdomain'))}
${onlyFor('anyIssuer', box('anyIssuer', 'Accept any certificate until it expires'))}
${onlyFor('insecure', box('insecure', 'Accept any certificate, even if expired'))}
${onlyFor('mayReboot', box('mayReboot', 'Jarvis may reboot its guest without asking'))}
</div></details>
<div class="steps">${button({ text, kind: 'primary' })}</div></form>`
}

export type Imported = {
  added: number
  skipped: readonly ImportRemark[]
  differences: readonly ImportRemark[]
}
export type NewCheckPage = CheckForm & { imported?: Imported }

export const newCheckPage = (m: NewCheckPage): PageBody => {
  const title = 'Add checks'
  const add = storedPanel('new', 'New check', checkForm(paths.services(), 'Add check', m))
  const kuma = storedPanel('import', 'Import from Uptime Kuma', importForm(m))
  return {
    title,
    assets: ['checks.css'],
    body: html`${head([{ text: 'Checks', href: paths.services() }, { text: title }], { title })}
${m.imported ? [kuma, add] : [add, kuma]}`,
  }
}

const importForm = ({ imported }: NewCheckPage): Html =>
  html`${imported ? outcomeOf(imported) : ''}<form method="post" action="${paths.checkImport()}" enctype="multipart/form-data" class="check-form"><p class="note">Stop Uptime Kuma and choose its <code>data/kuma.db</code>, or a JSON backup of version 1. For a database above 64 MiB, export the monitors: <code>sqlite3 -json kuma.db 'select * from monitor' > monitors.json</code></p>
<div class="field"><label for="kuma">File</label><input id="kuma" name="file" type="file" required></div>
<div class="steps">${button({ text: 'Import' })}</div></form>`

const listOf = (remarks: readonly ImportRemark[]): Html =>
  html`<ul>${remarks.map(({ name, why }) => html`<li><strong>${shown(name)}</strong>: ${shown(why)}</li>`)}</ul>`

const outcomeOf = ({ added, skipped, differences }: Imported): Html =>
  html`<p role="status">Imported ${count(added, 'check')}${skipped.length > 0 ? `, and skipped ${skipped.length}:` : '.'}</p>
${skipped.length > 0 ? listOf(skipped) : ''}
${differences.length > 0 ? html`<p>These checks differ from their monitors:</p>${listOf(differences)}` : ''}
<p class="note">Unlike Uptime Kuma, Jarvis counts neither a login portal nor a blocked name as up, and it may restart the guest of a service that is down. Maintenance windows, notifications and history are not imported.</p>
<div class="steps">${linkButton({ text: 'View checks', kind: 'primary', href: paths.services() })}</div>`
