/** `/settings/alerts`: where messages go, which ones, when not, and what was sent. */
import { html } from 'hono/html'
import { age, count, timeOfDay } from '../../lib/base/format.ts'
import { parseTimeOfDay } from '../../lib/base/input/values.ts'
import { minutesLeft, minuteText, type TimeWindow } from '../../lib/base/time-window.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Channel } from '../../lib/incidents/alerts/channel-store.ts'
import type { Alert } from '../../lib/incidents/alerts/outbox.ts'
import type { QuietHours } from '../../lib/incidents/alerts/quiet-hours.ts'
import type { AlertTopic, ChannelField, ChannelType } from '../../lib/incidents/alerts/types.ts'
import { block, moment } from '../account/block.ts'
import { type SettingsPart, settingsPart } from '../account/parts.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import type { Moment } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import { short } from '../components/svg-arc.ts'
import type { Html } from '../layout.ts'
import { pairingPart, type ShownPairing } from './pairing.ts'
import { type ShownSubscription, subscriptionPart } from './subscription.ts'
import { deviceForm, type ThisDevice } from './this-device.ts'

export type AlertsPage = {
  now: number
  timeZone: string
  types: readonly ChannelType[]
  channels: readonly Channel[]
  /** Names of channels whose secret is stored. */
  withSecret: ReadonlySet<number>
  quiet: QuietHours
  latest: readonly Alert[]
  device: ThisDevice
  /** By the id of a Telegram channel. */
  pairings: ReadonlyMap<number, ShownPairing>
  subscriptions: ReadonlyMap<number, ShownSubscription>
  /** By the id of a channel that strangers could read. */
  warnings: ReadonlyMap<number, string>
  /** The channel that was just added; it is shown open, with its test button. */
  added?: number | undefined
}

const topicWords: Record<AlertTopic, string> = {
  critical: 'Critical: something is down, or a repair gave up',
  failure: 'Failures: a backup, task or service failed',
  warning: 'All warnings: failures, storage filling up, high load',
  over: 'A problem is resolved',
  approval: 'Approval required',
  login: 'A login, or a change of login settings',
  report: 'The daily report, and the result of scheduled updates',
  session: 'A summary after a conversation that changed something',
  projects: 'Projects that are new, gone or no longer backed up',
}

const topics = Object.keys(topicWords) as AlertTopic[]

/** `2 channels are set up, but delivery fails for hook.` */
const sentenceOf = ({ channels }: AlertsPage): string => {
  const failing = channels.filter((c) => c.failingSince !== undefined)
  if (channels.length === 0)
    return 'No alerts configured. Setting up this device or ntfy takes a minute.'
  const names = failing.map((c) => shown(c.name)).join(', ')
  return `${count(channels.length, 'channel')} ${channels.length === 1 ? 'is' : 'are'} set up${names ? `, but delivery fails for ${names}` : ''}.`
}

export const alertsPage = (m: AlertsPage): SettingsPart =>
  settingsPart(
    'alerts',
    {},
    html`<div class="columns aside">
<div>${waysBlock(m)}${m.channels.length === 0 ? '' : topicsBlock(m)}</div>
<div>${quietBlock(m)}${answerBlock(m)}${latestBlock(m)}</div>
</div>`,
  )

const waysBlock = (m: AlertsPage): Html =>
  block(
    'ways',
    'Notification channels',
    html`<p class="note">${sentenceOf(m)}</p>
${m.channels.map((c) => channelRow(c, m))}
${m.types.map((type) => newRow(type, m))}`,
  )

const channelRow = (c: Channel, m: AlertsPage): Html => {
  const type = m.types.find(({ kind }) => kind === c.kind)
  const form = `channel-${c.id}`
  const pairing = m.pairings.get(c.id)
  const subscription = m.subscriptions.get(c.id)
  const warning = m.warnings.get(c.id)
  const isOpen =
    m.added === c.id || subscription || warning || pairing?.invitation || pairing?.isShared
  const isEditable = type !== undefined && c.kind !== 'push'
  const recipient = type?.fields.find(({ isRecipient }) => isRecipient)
  const fails = c.failingSince !== undefined
  return html`<details class="way" id="${form}"${isOpen ? ' open' : ''}><summary>${glyph(fails ? 'failed' : 'proven', fails ? 'failing' : 'set up')}<b>${shown(c.name)}</b>
<span>${shown((recipient && c.settings[recipient.name]) ?? type?.title ?? c.kind)}${fails ? html` <strong class="crit">failing</strong>` : ''}</span><span class="btn">Test and edit</span></summary>
${fails ? html`<p class="mistake">Failing since ${moment(c.failingSince!, m)}: ${shown(c.error)}</p>` : ''}${warning ? html`<p class="mistake">Strangers could read this channel. ${warning}</p>` : ''}${subscription ? subscriptionPart(subscription) : ''}
<div class="steps"><form method="post" action="${paths.alertTest(c.id)}">${button({ text: 'Send a test', kind: 'primary' })}</form></div>
${pairing ? pairingPart(c.id, pairing, passwordField(`${form}-pair`)) : ''}
<form class="fields" method="post" action="${paths.alertChannel(c.id)}">${isEditable ? fieldsOf(type, form, c.settings, { isEdited: true, hasSecret: m.withSecret.has(c.id) }) : ''}
${passwordField(form)}<div class="steps">${isEditable ? button({ text: 'Save' }) : ''}<button class="btn" formaction="${paths.alertRemoval(c.id)}" aria-label="Remove ${shown(c.name)}">Remove</button></div></form>
<p class="note">Added by ${shown(c.madeBy)}. The previous recipient is notified of a change.</p></details>
`
}

/** A kind of channel that can be set up. */
const newRow = (type: ChannelType, m: AlertsPage): Html => {
  const { kind } = type
  const form = `new-${kind}`
  return html`<details class="way" id="${form}"><summary>${glyph('off', 'not set up')}<b>${type.title}</b>
<span>${type.hint}</span><span class="btn">Set up</span></summary>
${
  kind === 'push'
    ? deviceForm(m.device, passwordField(form))
    : html`<form class="fields" method="post" action="${paths.alerts()}">${field({ id: `${form}-name`, name: 'name', label: 'Name', value: type.title, required: true })}
${fieldsOf(type, form, {})}${passwordField(form)}
<div class="steps">${button({ text: 'Add', kind: 'primary' })}</div></form>`
}</details>
`
}

/** Which message goes where, as a table of boxes. */
const topicsBlock = (m: AlertsPage): Html =>
  block(
    'topics',
    'Notification rules',
    html`<form method="post" action="${paths.alertTopics()}"><div class="scroll"><table class="plain topics">
<thead><tr><th scope="col">Event</th>${m.channels.map((c) => html`<th scope="col">${shown(c.name)}</th>`)}</tr></thead>
<tbody>${topics.map(
      (topic) =>
        html`<tr><th scope="row">${topicWords[topic]}</th>${m.channels.map(
          (c) =>
            html`<td><label><input type="checkbox" name="${topic}-${c.id}" value="on" aria-label="${`${topicWords[topic]}: ${shown(c.name)}`}"${c.topics.includes(topic) ? ' checked' : ''}></label></td>`,
        )}</tr>\n`,
    )}</tbody></table></div>
<p class="note">Events are grouped into one alert per incident. Links open Jarvis and approve nothing.</p>
${passwordField('topics')}<div class="steps">${button({ text: 'Save' })}</div></form>`,
  )

const answerBlock = (m: AlertsPage): Html =>
  block(
    'if-nobody-answers',
    'Reminders',
    html`<dl class="pairs"><div><dt>immediately</dt><dd>the alert; within 30 s if a repair is running</dd></div>
<div><dt>10 min</dt><dd>first reminder</dd></div><div><dt>30 min</dt><dd>last reminder</dd></div></dl>
<p class="note">Only critical incidents have reminders. They end when you act on the object, or leave it alone.${m.quiet ? ' They are sent in quiet hours too.' : ''}</p>`,
  )

const secretHint = ({ example, generate }: ChannelField, isEdited: boolean): string => {
  if (isEdited) return 'Leave it empty to keep it.'
  return generate
    ? 'Leave it empty to get a random one, which you scan with your phone.'
    : `For example ${example}. It is not shown again.`
}

const fieldsOf = (
  { kind, fields, secret }: ChannelType,
  form: string,
  values: Readonly<Record<string, string | undefined>>,
  { isEdited = false, hasSecret = false }: { isEdited?: boolean; hasSecret?: boolean } = {},
): Html =>
  html`${fields.map((f) =>
    field({
      id: `${form}-${f.name}`,
      name: f.name,
      label: f.label,
      value: values[f.name] ?? '',
      mono: true,
      required: !f.isOptional && !f.generate && !(f.isSecret && isEdited),
      hint: f.isSecret
        ? secretHint(f, isEdited)
        : `${f.isOptional ? 'Optional. ' : ''}For example ${f.example}`,
    }),
  )}${
    secret
      ? field({
          id: `${form}-secret`,
          name: 'secret',
          label: secret.label,
          type: 'password',
          autocomplete: 'off',
          required: !secret.isOptional && !hasSecret,
          hint: hasSecret ? 'Stored. Leave it empty to keep it.' : undefined,
        })
      : ''
  }<input type="hidden" name="kind" value="${kind}">`

/** Who may log in could send everything elsewhere; so the password is asked. */
const passwordField = (form: string): Html =>
  field({
    id: `${form}-password`,
    name: 'password',
    label: 'Confirm with your Jarvis password',
    type: 'password',
    required: true,
    autocomplete: 'current-password',
  })

const DAY = 24 * 60

const share = (minutes: number) => `${short((minutes / DAY) * 100)}%`
const lit = (from: number, until: number) =>
  html`<rect class="value" x="${share(from)}" width="${share(until - from)}" y="1" height="8"/>`

/** The day as a bar: lit while messages are sent, dark in the quiet hours, with a line at now. */
const quietBar = (quiet: TimeWindow, { now, timeZone }: Moment): Html => {
  const { from, until } = quiet
  const x = share(parseTimeOfDay(timeOfDay(now, timeZone))!)
  return html`<p>${minutesLeft(quiet, now, timeZone) > 0 ? `Quiet hours are active until ${minuteText(until)}.` : `Quiet hours start at ${minuteText(from)}.`}</p>
<svg class="meter day-bar" aria-hidden="true"><rect class="track" width="100%" y="1" height="8"/>${
    from > until ? lit(until, from) : [lit(0, from), lit(until, DAY)]
  }<line x1="${x}" x2="${x}" y2="10"/></svg>
<p class="day-hours" aria-hidden="true">${['00', '06', '12', '18', '24'].map((hour) => html`<span>${hour}</span>`)}</p>`
}

const quietBlock = (m: AlertsPage): Html =>
  block(
    'quiet-hours',
    'Quiet hours',
    html`${m.quiet ? quietBar(m.quiet, m) : ''}<form class="fields" method="post" action="${paths.alertQuiet()}">
${field({ id: 'quiet-from', name: 'from', label: 'From', value: m.quiet ? minuteText(m.quiet.from) : '', hint: 'For example 22:00. Leave empty for no quiet hours.' })}
${field({ id: 'quiet-until', name: 'until', label: 'Until', value: m.quiet ? minuteText(m.quiet.until) : '' })}
<p class="note">Alerts are held until quiet hours end, except for outages and approvals.</p>
<div class="steps">${button({ text: 'Save' })}</div></form>`,
  )

const signs = {
  waiting: ['old', 'waits'],
  sending: ['working', 'sending'],
  sent: ['proven', 'sent'],
  failed: ['failed', 'not delivered'],
  cancelled: ['off', 'not needed'],
} as const

/** Reminders are queued long before they are due. */
const timeOf = ({ state, dueAt, endedAt, madeAt }: Alert, m: AlertsPage): Html =>
  state === 'waiting' && dueAt > m.now
    ? html`<time datetime="${new Date(dueAt).toISOString()}">in ${age(m.now, dueAt)}</time>`
    : moment(endedAt ?? madeAt, m)

const latestBlock = (m: AlertsPage): Html => {
  const names = new Map(m.channels.map((c) => [c.id, c.name]))
  return block(
    'last-sent',
    'Recent alerts',
    m.latest.length === 0
      ? html`<p class="empty">No alerts sent yet.</p>`
      : html`<ol class="feed">${m.latest.map(
          (
            a,
          ) => html`<li>${timeOf(a, m)}${glyph(signs[a.state][0], signs[a.state][1])}<p>${shown(a.subject)}${a.error && a.state !== 'sent' ? html` <span class="note">${shown(a.error)}</span>` : ''}</p><span class="who">${shown(names.get(a.channel), '')}</span></li>
`,
        )}</ol>`,
  )
}

export const alertsJson = (m: AlertsPage) => ({
  channels: m.channels.map(({ id, kind, name, topics: wanted, failingSince, error }) => ({
    id,
    kind,
    name,
    topics: wanted,
    failing: failingSince === undefined ? null : new Date(failingSince).toISOString(),
    error: error ?? null,
    paired: [...(m.pairings.get(id)?.accounts ?? [])],
  })),
  quiet: m.quiet ? { from: minuteText(m.quiet.from), until: minuteText(m.quiet.until) } : null,
  latest: m.latest.map(({ subject, state, madeAt, channel }) => ({
    subject,
    state,
    at: new Date(madeAt).toISOString(),
    channel,
  })),
})
