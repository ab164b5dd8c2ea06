/**
 * A turn of a conversation: the question, the tool calls, the answer, and its costs.
 * Only the model's answer is rendered as markdown; questions and tool results are plain text.
 */

import { html } from 'hono/html'
import type { TurnEvidence } from '../../lib/assistant/chat/evidence.ts'
import type { Extras } from '../../lib/assistant/chat/text.ts'
import type { Risk } from '../../lib/base/display-names.ts'
import { withoutPlan } from '../../lib/base/display-names.ts'
import { dollars, duration } from '../../lib/base/format.ts'
import type { JobState } from '../../lib/base/job.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Html } from '../layout.ts'
import { listingFigure } from '../safety/listings.ts'
import { type CardFacts, decisionButtons, type Effects, effectsOf } from './approval-card.ts'
import { type TierName, tierBadge, tierLabels } from './badge.ts'
import { button, linkButton } from './button.ts'
import { glyph, icon, type StateSign } from './icons.ts'
import { markdown, plain } from './markdown.ts'
import { shown, shownLines } from './safe-text.ts'

export type CallView = {
  kind: 'call'
  id: number
  tool: string
  /** Stands in the place of the tool and its target, for the order of a person. */
  title?: string | undefined
  /** The target, as far as the arguments name it. */
  target: string
  /** As the model wrote them. */
  args: string
  result: string
  state: 'pending' | 'running' | 'waiting' | 'done' | 'failed' | 'refused'
  tier?: TierName | undefined
  /** Of its approval. */
  risk?: Risk | undefined
  /** Seconds. */
  took?: number | undefined
  /** A call that has only started a job shows the state of that job. */
  job?: { id: number; title: string; state: JobState; text: string | undefined } | undefined
  /** The approval that the call waits for. */
  decision?: InlineApproval | undefined
}
/** The head and the effects of the approval card. The card opens on a page of its own. */
export type InlineApproval = Pick<CardFacts, 'id' | 'risk' | 'action' | 'listings'> &
  Effects & {
    /** How long the request stays open, milliseconds since 1970. */
    until: number
    isForAdmins: boolean
  }
export type SaidView = Extras & {
  kind: 'say'
  text: string
  /** The message that passes the question on to a model. */
  forModel?: string | undefined
}

export type TurnView = {
  id: number
  conversation: number
  question: string
  state: 'queued' | 'running' | 'waiting' | 'done' | 'failed' | 'stopped'
  why?: string | undefined
  evidence?: TurnEvidence | undefined
  parts: (SaidView | CallView)[]
  /** The answer so far, while the model writes it. */
  saying?: string | undefined
  /** The current step: `reading …`. */
  status?: string | undefined
  /** The model that answered; undefined = none yet. */
  model?: string | undefined
  /** Why this model was chosen. */
  modelReason?: string | undefined
  /** Null = not known. */
  usd?: number | null | undefined
  /** In and out; undefined = not counted. */
  tokens?: number | undefined
  /** Milliseconds since 1970. */
  at: number
  endedAt?: number | undefined
}

export const turnId = (id: number) => `turn-${id}`
const isOver = ({ state }: TurnView) =>
  state === 'done' || state === 'failed' || state === 'stopped'

export const turnRow = (t: TurnView): Html =>
  html`<div id="${turnId(t.id)}" class="turn" data-is="${t.state}">
<div class="said"><p class="by">you</p><div class="words">${plain(t.question)}</div></div>
<div class="said jarvis"><p class="by">Jarvis</p>
<div class="words">${grouped(listShown(t)).map((part) => (Array.isArray(part) ? callList(t, part) : html`${said(part.text)}${offerForm(t, part)}${pageLink(part)}`))}${
    t.saying ? html`<div class="saying">${saying(t.saying)}</div>` : ''
  }${evidenceLine(t)}${lastLine(t)}</div></div>
</div>
`

/** An order repeats the result of its call as its answer, which the state of its job replaces. */
const listShown = ({ parts }: TurnView): TurnView['parts'] =>
  parts.filter((part, at) => {
    const call = parts[at - 1]
    return !(part.kind === 'say' && call?.kind === 'call' && call.job && call.result === part.text)
  })

/** Calls that follow one another stand in one list. */
const grouped = (parts: TurnView['parts']): (SaidView | CallView[])[] => {
  const all: (SaidView | CallView[])[] = []
  for (const part of parts) {
    const last = all.at(-1)
    if (part.kind === 'say') all.push(part)
    else if (Array.isArray(last)) last.push(part)
    else all.push([part])
  }
  return all
}

/** A longer answer is plain text while it grows: parsing it several times a second costs too much. */
const LONG_SAYING = 16_000
const saying = (text: string): Html =>
  html`<div class="prose">${text.length > LONG_SAYING ? plain(text) : markdown(text)}</div>`

const said = (text: string): Html => html`<div class="prose">${markdown(text)}</div>`

const pageLink = ({ page }: SaidView): Html | '' =>
  page ? html`<p class="topic"><a href="${page.href}">${shown(page.text)}</a></p>` : ''

const sendButton = (label: string, message: string): Html =>
  html`<button class="btn" name="text" value="${message}">${shown(label)}</button>`

/** An offer sends its own text as the next message. */
const offerForm = (t: TurnView, { offers = [], links = [], forModel }: SaidView): Html | '' => {
  const buttons = [
    ...offers.map((offer) => sendButton(offer, offer)),
    ...links.map(({ text, href }) => linkButton({ text: shown(text), href })),
  ]
  if (forModel) buttons.push(sendButton('Ask the model', forModel))
  if (buttons.length === 0) return ''
  const action = paths.conversation(t.conversation)
  return html`<form class="offers" method="post" action="${action}" hx-post="${action}"
  hx-swap="none">${buttons}</form>`
}

const callList = (t: TurnView, calls: readonly CallView[]): Html =>
  html`<div class="calls">${calls.map(callLine)}</div>${calls.map(jobLine)}${calls.map((call) => waitingCard(t, call))}`

const jobLine = ({ job }: CallView): Html | '' =>
  job
    ? html`<div class="prose"><p><a href="${paths.job(job.id)}">${shown(job.title)}</a> ${describeJob(job)}</p></div>`
    : ''

const describeJob = ({ state, text }: NonNullable<CallView['job']>): string =>
  `${jobSigns[state].says}${text && state !== 'running' ? `: ${shown(text)}` : '.'}`

const MOST_SHOWN = 4000

const callLine = (c: CallView): Html =>
  html`<details id="call-${c.id}"
  class="call"><summary>${c.tier ? tierBadge(c.risk ?? withoutPlan(c.tier)) : ''}${c.title ? html`<span>${c.title}</span>` : html`<code>${cut(shown(c.tool), 40)}${c.target ? ` ${cut(shown(c.target), 60)}` : ''}</code>`}<span
  class="end">${callWords(c)}</span></summary>
${c.args && c.args !== '{}' ? html`<pre tabindex="0">${shownLines(c.args.slice(0, MOST_SHOWN))}</pre>` : ''}${
  c.result
    ? html`<pre tabindex="0" class="result">${shownLines(c.result.slice(0, MOST_SHOWN))}${
        c.result.length > MOST_SHOWN ? `\n… ${c.result.length - MOST_SHOWN} more characters` : ''
      }</pre>`
    : ''
}</details>
`

const signs: Record<CallView['state'], { sign?: StateSign; word: string }> = {
  pending: { word: 'to come' },
  running: { sign: 'working', word: 'under way' },
  waiting: { sign: 'attention', word: 'waits' },
  done: { word: 'done' },
  failed: { sign: 'failed', word: 'failed' },
  refused: { sign: 'off', word: 'not run' },
}

const jobSigns: Record<JobState, { sign?: StateSign; word: string; says: string }> = {
  running: { sign: 'working', word: 'started', says: 'has started' },
  done: { word: 'done', says: 'is done' },
  failed: { sign: 'failed', word: 'failed', says: 'has failed' },
  cancelled: { sign: 'off', word: 'cancelled', says: 'was cancelled' },
}

const callWords = ({ state, took, job }: CallView): Html => {
  const { sign, word } = job ? jobSigns[job.state] : signs[state]
  const time =
    !job && took !== undefined && took >= 0.05 && state !== 'refused' ? `, ${seconds(took)}` : ''
  return html`${sign ? glyph(sign) : ''}${word}${time}`
}
const seconds = (s: number) => (s < 9.95 ? `${s.toFixed(1)}\u2009s` : duration(s))

/** A closed card. Opening it checks the request again and shows the whole plan. */
const waitingCard = ({ conversation }: TurnView, { decision: d }: CallView): Html | '' =>
  d
    ? html`<section class="approval" id="decision-${d.id}" data-risk="${d.risk}" aria-label="${d.action}"><header>${tierBadge(d.risk)}<a class="name"
  href="${paths.approval(d.id)}">${d.action}</a></header>
${effectsOf(d)}${d.listings.filter(({ isDiff }) => isDiff).map(listingFigure)}
<form method="post" action="${paths.approvalOpen(d.id)}">${decisionButtons(d, paths.conversation(conversation), d.risk === 'RED' ? 'danger' : 'primary')}</form></section>`
    : ''

/** Only an `ending` is read aloud, and the line of a waiting turn will still change. */
const evidenceLine = (t: TurnView): Html | '' =>
  t.evidence
    ? html`<p class="evidence ${isOver(t) ? 'ending' : 'model'}">${shown(t.evidence.text)}</p>`
    : ''

/** The current state; after the end, the model that answered and its costs. */
const lastLine = (t: TurnView): Html => {
  if (isOver(t))
    return html`${t.state === 'done' && !t.why ? '' : html`<p class="ending">${glyph(isLoud(t) ? 'failed' : 'off')}${withSettingsLink(endWords(t))}</p>`}${
      modelText(t) ? html`<p class="model">${modelText(t)}</p>` : ''
    }`
  return html`<div class="model now">${t.state === 'running' ? glyph('working') : ''}<span>${nowWords(t)}</span>${stopForm(t)}</div>`
}

/** A missing model is not an error. */
const isLoud = ({ state, model }: TurnView) => state === 'failed' && model !== 'rules'

const withSettingsLink = (words: string): Html => {
  const [before, ...after] = words.split(paths.modelSettings())
  const link = html`<a href="${paths.modelSettings()}">Settings, Models</a>`
  return html`<span>${before}${after.map((rest) => html`${link}${rest}`)}</span>`
}

const endWords = ({ state, why }: TurnView): string => {
  const words = shown(why, 'It ended without a result.')
  return state === 'stopped' ? `Stopped. ${words}` : words
}

const nowWords = (t: TurnView): string => {
  if (t.state === 'queued') return 'queued'
  if (t.state === 'running') return cut(shown(t.status, 'reading …'), 200)
  if (t.parts.at(-1)?.kind === 'say') return 'scheduled'
  const waits = t.parts.some((p) => p.kind === 'call' && p.decision)
  return waits ? 'approval required; continues automatically' : 'waiting for the result'
}

/** `local qwen (routine goes to the model at home), 412 tokens, 0.00 USD` */
const modelText = ({ state, model, modelReason, tokens, usd }: TurnView): string => {
  if (model === undefined) return ''
  if (model === 'rules') return state === 'failed' ? '' : 'by rules, no model'
  const money = usd === null ? 'price not known' : usd === undefined ? undefined : dollars(usd)
  const who = modelReason ? `${shown(model)} (${shown(modelReason)})` : shown(model)
  return [who, tokens ? `${tokens} tokens` : undefined, money].filter(Boolean).join(', ')
}

const stopForm = ({ id, conversation }: TurnView): Html =>
  html`<form class="stop-turn" method="post" action="${paths.turnStop(conversation, id)}" hx-post="${paths.turnStop(conversation, id)}"
  hx-swap="none">${button({ text: 'Stop', icon: 'stop', label: 'Stop this answer' })}</form>`

export type ChatLogView = {
  /** Undefined = there is no conversation yet. */
  conversation?: number | undefined
  turns: readonly TurnView[]
  /** Shown when there are no turns. */
  empty: Html
}

/** The block that the stream swaps. It fills from its foot, so that the newest is seen without a script. */
export const LOG = 'conversation-log'
export const conversationLog = ({ conversation, turns, empty }: ChatLogView): Html =>
  html`<div id="${LOG}" class="log" role="log" aria-live="off" aria-label="Conversation"
  tabindex="0"${conversation === undefined ? '' : html` data-conversation="${conversation}"`}><div class="turns">
${turns.length === 0 ? empty : turns.map(turnRow)}</div></div>
`

export type AskForm = {
  action: string
  /** Undefined = a new conversation. */
  conversation?: number | undefined
}

/** A field that grows. Enter sends where there is a script; the button always does. */
export const askForm = ({ action, conversation }: AskForm): Html =>
  html`<form id="ask" class="ask" method="post" action="${action}" x-data="ask" x-on:submit.prevent="send">${
    conversation === undefined
      ? ''
      : html`<input type="hidden" name="conversation" value="${conversation}" data-refill="fresh">`
  }<label class="unseen" for="ask-text">Ask a question, or say what to fix</label><textarea class="input"
  id="ask-text" name="text" rows="1" x-ref="field" x-on:input="keep" x-on:keydown.enter="enter"
  placeholder="Ask a question, or say what to fix" autocomplete="off" required
  aria-describedby="ask-why"></textarea><kbd aria-hidden="true">/</kbd><button class="btn" aria-label="Send"
  title="Send">${icon('send')}</button><p class="mistake" id="ask-why" role="alert"
  x-ref="why"></p></form><div id="below-ask" hx-morph-skip></div>
<div id="conversation-speech" class="unseen" aria-live="polite" x-data="speech" x-on:htmx:after:swap.document.debounce.300ms="speak"></div>`

/** The same as text. It only grows, so that a terminal can follow it. */
export const turnLines = (t: TurnView): string => {
  const lines = [`you     ${indented(t.question)}`]
  for (const part of listShown(t))
    if (part.kind === 'say')
      lines.push(
        `jarvis  ${indented(part.text)}`,
        ...(part.offers ?? []).map((offer) => `        - ${shown(offer)}`),
        ...(part.links ?? []).map(({ text, href }) => `        - ${shown(text)}: ${href}`),
        ...(part.page ? [`        ${shown(part.page.text)}: ${part.page.href}`] : []),
      )
    else if (part.state === 'waiting' && part.decision)
      lines.push(
        `${callText(part)}  approval required`,
        `        Review: ${paths.approval(part.decision.id)}`,
      )
    else if (part.job)
      lines.push(
        `${callText(part)}  ${describeJob(part.job)}`,
        `        ${shown(part.job.title)}: ${paths.job(part.job.id)}`,
      )
    else if (part.state !== 'pending' && part.state !== 'running')
      lines.push(`${callText(part)}  ${callWordsText(part)}`)
  if (t.saying) return [...lines, `jarvis  ${indented(t.saying)}`].join('\n')
  return [...lines, ''].join('\n')
}

/** How it ended, or what it waits for. */
export const endLine = (t: TurnView): string => {
  const words = isOver(t)
    ? [t.state === 'done' && !t.why ? '' : endWords(t), modelText(t)]
    : [nowWords(t)]
  const evidence = t.evidence ? `        ${shown(t.evidence.text)}\n` : ''
  return `${evidence}        (${words.filter(Boolean).join('; ') || 'done'})\n`.replaceAll(
    '\u2009',
    ' ',
  )
}

const indented = (text: string) => shownLines(text).replaceAll('\n', '\n        ')
const callText = ({ tier, risk, tool, target }: CallView) =>
  `        ${tier ? `[${tierLabels[risk ?? withoutPlan(tier)]}] ` : ''}${shown(tool)}${target ? ` ${shown(target)}` : ''}`
const callWordsText = ({ state, took, result }: CallView) =>
  `${signs[state].word}${took === undefined ? '' : `, ${seconds(took)}`}${state === 'done' ? '' : `: ${cut(shown(result, ''), 200)}`}`.replaceAll(
    '\u2009',
    ' ',
  )

/** Stable keys; what is not known is null. */
export const turnJson = (t: TurnView) => ({
  id: t.id,
  question: t.question,
  state: t.state,
  why: t.why ?? null,
  evidence: t.evidence ?? null,
  steps: t.parts.map((p) =>
    p.kind === 'say'
      ? {
          kind: p.kind,
          text: p.text,
          offers: p.offers ?? [],
          links: p.links ?? [],
          page: p.page ?? null,
        }
      : {
          kind: p.kind,
          tool: p.tool,
          args: p.args,
          state: p.state,
          tier: p.tier ?? null,
          result: p.result,
          tookS: p.took ?? null,
          approval: p.decision ? { id: p.decision.id, url: paths.approval(p.decision.id) } : null,
        },
  ),
  saying: t.saying ?? null,
  status: t.state === 'running' ? (t.status ?? null) : null,
  model: t.model ?? null,
  modelReason: t.modelReason ?? null,
  usd: t.usd ?? null,
  tokens: t.tokens ?? null,
  started: new Date(t.at).toISOString(),
  ended: t.endedAt === undefined ? null : new Date(t.endedAt).toISOString(),
})
