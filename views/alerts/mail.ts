/**
 * The parts of every HTML mail: tables and inline styles, no images, so that it is whole in each mail
 * program. Programs that know dark colours get them from the style sheet; it is not needed otherwise.
 */
import { html, raw } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { AlertMessage } from '../../lib/incidents/alerts/types.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** Where a mail comes from: the name of the cluster, the day, and the address of Jarvis for links. */
export type MailPlace = { cluster: string; date: string; base: string | undefined }

const INK = '#17212b'
const QUIET = '#55636f'
const LINE = '#d5dde2'
export const RULE = `1px solid ${LINE}`
const LINK = '#00658f'
export const tones = { info: LINK, warn: '#8a5300', crit: '#b3261e', good: '#17703f' } as const
export type MailTone = keyof typeof tones

const FONT = "font-family:-apple-system,'Segoe UI',Roboto,Helvetica,Arial,sans-serif"
export const MONO = 'font-family:ui-monospace,Menlo,Consolas,monospace;font-size:14px'

const DARK = `@media (prefers-color-scheme:dark){
.page{background:#0b1116!important}.card{background:#141d24!important;border-color:#2b3945!important;color:#e6edf1!important}
.line{border-color:#2b3945!important}.quiet{color:#a5b3bd!important}.link{color:#6cc4e8!important}.track{background:#2b3945!important}
.warn{color:#f0b35a!important}.crit{color:#ff8a80!important}.good{color:#6fd39b!important}}`

export type MailFrame = {
  tone: MailTone
  /** The most important sentence. */
  first: string
  place?: MailPlace | undefined
  /** Why this mail came. */
  why: string
  /** Asks whether to press STOP. */
  stopUrl?: string | undefined
}

export const mailFrame = ({ tone, first, place, why, stopUrl }: MailFrame, body: Html): string =>
  String(html`<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="color-scheme" content="light dark"><meta name="viewport" content="width=device-width"><title>${first}</title><style>${raw(DARK)}</style></head>
<body class="page" style="margin:0;padding:20px 12px;background:#e9edf0;${FONT}">
<table role="presentation" width="100%" cellpadding="0" cellspacing="0"><tr><td align="center">
<table role="presentation" width="576" cellpadding="0" cellspacing="0" style="max-width:576px;width:100%"><tr><td class="card" style="background:#fafcfb;border:1px solid ${LINE};padding:0;color:${INK};font-size:15px;line-height:1.5">
<div style="height:3px;font-size:0;background:${tones[tone]}"></div><div style="padding:20px 24px 24px">
<table role="presentation" width="100%" cellpadding="0" cellspacing="0"><tr><td style="font-size:13px;font-weight:bold;letter-spacing:3px">JARVIS</td><td class="quiet" align="right" style="font-size:13px;color:${QUIET}">${place ? `${place.cluster}, ${place.date}` : ''}</td></tr></table>
<h1 style="margin:16px 0 8px;font-size:24px;line-height:1.3">${first}</h1>
${body}
</div></td></tr><tr><td class="quiet" style="padding:12px 24px;font-size:13px;line-height:1.5;color:${QUIET}">A link opens Jarvis; no mail changes anything by itself.<br>${why}${
    place?.base
      ? html` <a class="link" style="color:${LINK}" href="${place.base}${paths.alerts()}">Notification settings</a>`
      : ''
  }${stopUrl ? html`<br><a class="link" style="color:${LINK}" href="${stopUrl}">Stop everything that Jarvis does</a>` : ''}</td></tr></table></td></tr></table></body></html>`)

export const mailLead = (text: string): Html =>
  html`<p class="quiet" style="margin:0 0 16px;font-size:16px;color:${QUIET}">${text}</p>`

export const mailHeading = (title: string, right = ''): Html =>
  html`<table role="presentation" width="100%" cellpadding="0" cellspacing="0" style="margin-top:24px"><tr><td style="padding-bottom:6px;font-weight:bold">${title}</td><td class="quiet" align="right" style="font-size:13px;color:${QUIET}">${right}</td></tr></table>`

export const mailTable = (rows: readonly Html[], head: Html | '' = ''): Html =>
  html`<table role="presentation" width="100%" cellpadding="0" cellspacing="0">${head}${rows.map((row) => html`<tr>${row}</tr>\n`)}</table>`

/** A cell with a line above it. `style`: more inline styles. */
export const mailCell = (
  content: Html | string,
  {
    style = '',
    tone,
    align = 'left',
  }: { style?: string; tone?: MailTone | 'quiet'; align?: string } = {},
): Html => {
  const colour = tone === undefined ? '' : `color:${tone === 'quiet' ? QUIET : tones[tone]};`
  return html`<td class="line ${tone ?? ''}" align="${align}" valign="top" style="border-top:1px solid ${LINE};padding:9px 10px 9px 0;${colour}${style}">${content}</td>`
}

export const mailLink = (text: string, href: string): Html =>
  html`<a class="link" style="color:${LINK};font-weight:bold" href="${href}">${text}</a>`

export const mailButton = (text: string, href: string): Html =>
  html`<table role="presentation" cellpadding="0" cellspacing="0" style="margin-top:20px"><tr><td style="background:${LINK}"><a href="${href}" style="display:inline-block;padding:12px 18px;color:#ffffff;font-weight:bold;text-decoration:none">${text}</a></td></tr></table>`

/** A part of 0 to 1 as a bar of two cells. */
export const mailBar = (part: number): Html => {
  const width = Math.round(Math.min(1, Math.max(0, part)) * 44)
  const cell = (px: number, colour: string, kind: string) =>
    px > 0
      ? html`<td class="${kind}" width="${px}" style="width:${px}px;height:8px;font-size:0;background:${colour}">&nbsp;</td>`
      : ''
  return html`<table role="presentation" cellpadding="0" cellspacing="0"><tr>${cell(width, '#33839f', '')}${cell(44 - width, LINE, 'track')}</tr></table>`
}

export const WHY = 'You get this because a channel in Settings, Alerts, sends it here.'

/** A message that has no form of its own. */
export const messageMail = (
  { subject, text, url, severity, topic, stopUrl, isClosed }: AlertMessage,
  place?: MailPlace,
): string =>
  mailFrame(
    {
      tone: topic === 'over' && !isClosed ? 'good' : severity,
      first: shown(subject),
      place,
      why: WHY,
      stopUrl,
    },
    html`${text.split('\n').map((line) => html`<p style="margin:0 0 6px">${shown(line, ' ')}</p>\n`)}${url ? mailButton('Open in Jarvis', url) : ''}`,
  )
