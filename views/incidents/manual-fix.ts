/** How a person fixes an incident: why no runbook does, the commands, and the link into Proxmox. */

import { html } from 'hono/html'
import type { Job } from '../../lib/base/job.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type ManualCommand = {
  does: string
  command: string
  /** What its button runs. The page sends only `key`, a digest of the call, so an old page can run no other. */
  call?:
    | { tool: string; args: Record<string, unknown>; key: string; isReading?: boolean | undefined }
    | undefined
}

export type ManualFix = {
  /** Undefined if a runbook applies. */
  why: string | undefined
  on: string
  commands: ManualCommand[]
  proxmox: { title: string; url: string } | undefined
}

type Fixes = { manual?: ManualFix | undefined; repair?: string | undefined }

const commandRow = ({ id }: Incident, { does, command, call }: ManualCommand): Html => {
  const title = call
    ? html`<form method="post" action="${paths.incidentCommand(id)}"><input type="hidden" name="key" value="${call.key}">${button({ text: shown(does), asks: !call.isReading })}</form>`
    : shown(does)
  return html`<dt>${title}</dt><dd><code>${shown(command)}</code></dd>`
}

export const manualPanel = ({
  manual,
  incident,
  now,
}: Fixes & { incident: Incident; now: number }): Html | '' => {
  if (!manual) return ''
  const { why, on, commands, proxmox } = manual
  return panel({
    id: 'manual',
    title: 'Manual fix',
    state: 'fresh',
    now,
    limit: Number.POSITIVE_INFINITY,
    count: `on ${shown(on)}`,
    body: html`${why ? html`<p class="why">${why}</p>` : ''}<dl>${commands.map((one) => commandRow(incident, one))}</dl>${
      proxmox
        ? html`<div class="steps"><a class="btn" href="${proxmox.url}" target="_blank" rel="noreferrer">Open in Proxmox</a><span class="note">${shown(proxmox.title)}</span></div>`
        : ''
    }`,
  })
}

/** `end`: how a shell command ended, as a sentence. */
export type CommandOutput = { text: string; end?: string | undefined }

export const outputPage = (
  incident: Incident,
  { does }: ManualCommand,
  { text, end }: CommandOutput,
  now: number,
): PageBody => {
  const title = shown(does)
  const href = paths.incident(incident.id)
  const path = [
    { text: 'Incidents', href: paths.incidents() },
    { text: `#${incident.id}`, href },
    { text: 'Result' },
  ]
  const output = text.trim()
    ? html`<pre tabindex="0">${text}</pre>`
    : html`<p>There was no output.</p>`
  return {
    title,
    assets: ['incident-pages.css'],
    body: html`${head(path, { title, facts: [shown(incident.name)] })}${panel({
      id: 'command-output',
      title: 'Result',
      state: 'fresh',
      now,
      limit: Number.POSITIVE_INFINITY,
      body: html`${output}${end ? html`<p class="note">${shown(end)}</p>` : ''}<div class="steps">${linkButton({ text: 'Back to the incident', href })}</div>`,
    })}`,
  }
}

type Repaired = {
  incident: Incident
  job?: Job | undefined
  isTemporary?: boolean | undefined
  mayAct: boolean
  now: number
}

/** After a repair that a reboot would take back. */
export const persistPanel = ({ incident, job, isTemporary, mayAct, now }: Repaired): Html | '' =>
  mayAct && job?.state === 'done' && isTemporary
    ? panel({
        id: 'persist',
        title: 'After a reboot',
        state: 'fresh',
        now,
        limit: Number.POSITIVE_INFINITY,
        body: html`<p>Unless you keep it, this fix ends when the node reboots. Keeping it adds one systemd unit to the node.</p>
<form class="steps" method="post" action="${paths.incidentFix(incident.id)}">${button({ text: 'Keep after reboot', asks: true, name: 'state', value: 'permanent' })}${button({ text: 'Undo fix', asks: true, name: 'state', value: 'undone' })}</form>`,
      })
    : ''

export const fixLines = ({ manual, repair }: Fixes): string[] => {
  if (!manual) return []
  const { why, on, commands, proxmox } = manual
  return [
    ...(repair ? [`Runbook: ${shown(repair)}`] : []),
    ...(why ? [why] : []),
    `Manual fix, on ${shown(on)}:`,
    ...commands.flatMap(({ does, command }) => [`  # ${shown(does)}`, `  ${shown(command)}`]),
    ...(proxmox ? [`In Proxmox, ${shown(proxmox.title)}: ${proxmox.url}`] : []),
  ]
}

export const fixJson = ({ manual, repair }: Fixes) => ({
  repair: repair ?? null,
  manual: manual
    ? {
        why: manual.why ?? null,
        on: manual.on,
        commands: manual.commands.map(({ does, command }) => ({ does, command })),
        proxmox: manual.proxmox ?? null,
      }
    : null,
})
