/** The schedule of restore tests on `/backups`. */
import { html } from 'hono/html'
import { count, someOf } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { TestPlan } from '../../lib/jobs/backups/test-store.ts'
import { button } from '../components/button.ts'
import type { FieldChoice } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import {
  clusterField,
  HOURS,
  LABELS,
  named,
  scheduleLine,
  select,
  skipTicks,
  ticks,
} from './forms.ts'

export type SiteSchedule = {
  site: string | undefined
  name: string
  plan: TestPlan | undefined
  whyPaused?: string | undefined
  proposedHour: number
  storages: string[]
  guests: FieldChoice[]
  checks: string[]
}

const every = (days: number): string => `Every ${days === 1 ? 'day' : count(days, 'day')}`

const sentenceOf = ({ plan, guests }: SiteSchedule): string => {
  if (!plan) return 'No backups are tested on a schedule.'
  const names = new Map(guests.map(({ value, text }) => [Number(value), text]))
  const chosen = plan.vmids?.map((vmid) => names.get(vmid) ?? String(vmid))
  return `${every(plan.everyDays)} from ${HOURS[plan.hour]?.text}, Jarvis tests the newest backup of ${chosen ? someOf(chosen) : 'each guest'}.`
}

const formOf = ({ site, plan, proposedHour, storages, guests, checks }: SiteSchedule): Html => {
  const id = `schedule-${site ?? ''}`
  const { everyDays = 30, hour = proposedHour, storage, vmids = [], skip = [] } = plan ?? {}
  const values = { everyDays: String(everyDays), hour: String(hour), storage }
  const ticked = { vmid: vmids.map(String), skipCheck: skip }
  const periods = [...new Set([1, 7, 14, 30, 90, 180, 365, everyDays])]
    .sort((a, b) => a - b)
    .map((days) => ({ value: String(days), text: every(days) }))
  const end = html`<form method="post" action="${paths.backupSchedule()}">${clusterField(site)}${button({ text: 'End the schedule…', name: 'everyDays', value: '0' })}</form>`
  return html`<form method="post" action="${paths.backupSchedule()}" class="backup-form">${clusterField(site)}
<p class="note">A test restores the newest backup into a copy without network, runs the checks of the guest in it, and deletes it.${plan ? ` This schedule was approved by ${shown(plan.approvedBy)}.` : ''}</p>
${select(`${id}-everyDays`, 'everyDays', LABELS.everyDays, periods, values.everyDays)}${select(`${id}-hour`, 'hour', LABELS.hour, HOURS, values.hour)}
${select(`${id}-storage`, 'storage', 'Storage for the copies', [{ value: '', text: 'that of each guest' }, ...storages.map(named)], values.storage)}
${ticks(id, 'vmid', 'Guests (tick none to test all, also new ones)', guests, ticked.vmid)}${skipTicks(id, [...checks, ...skip], ticked.skipCheck)}
<div class="steps">${button({ text: 'Save schedule…', kind: 'primary' })}</div></form>${plan ? end : ''}`
}

export const schedulesHtml = (all: readonly SiteSchedule[], mayAct: boolean): Html[] =>
  all.map((one) => {
    return scheduleLine({
      sentence: `${all.length > 1 ? `${one.name}: ` : ''}${sentenceOf(one)}`,
      form: mayAct ? formOf(one) : undefined,
      below: one.whyPaused
        ? html`<p>${glyph('attention')} The schedule is paused. ${shown(one.whyPaused)}</p>`
        : '',
    })
  })
