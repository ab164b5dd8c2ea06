/** How a person fixes an incident: why no runbook does, the commands, and the link into Proxmox. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import type { Job } from '../../lib/jobs/types.ts'
import { button } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type ManualFix = {
  /** Undefined if a runbook applies. */
  why: string | undefined
  on: string
  commands: { does: string; command: string }[]
  proxmox: { title: string; url: string } | undefined
}

type Fixes = { manual?: ManualFix | undefined; repair?: string | undefined }

export const manualPanel = ({ manual, now }: Fixes & { now: number }): Html | '' => {
  if (!manual) return ''
  const { why, on, commands, proxmox } = manual
  return panel({
    id: 'manual',
    title: 'Manual fix',
    state: 'fresh',
    now,
    limit: Number.POSITIVE_INFINITY,
    count: `on ${shown(on)}`,
    body: html`${why ? html`<p class="why">${why}</p>` : ''}<dl>${commands.map(
      ({ does, command }) => html`<dt>${shown(does)}</dt><dd><code>${shown(command)}</code></dd>`,
    )}</dl>${
      proxmox
        ? html`<div class="steps"><a class="btn" href="${proxmox.url}" target="_blank" rel="noreferrer">Open in Proxmox</a><span class="note">${shown(proxmox.title)}</span></div>`
        : ''
    }`,
  })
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
<form class="steps" method="post" action="${paths.incidentFix(incident.id)}">${button({ text: 'Keep after reboot', name: 'state', value: 'permanent' })}${button({ text: 'Undo fix', name: 'state', value: 'undone' })}</form>`,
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
  manual: manual ? { ...manual, why: manual.why ?? null, proxmox: manual.proxmox ?? null } : null,
})
