/** The versions that were taken back, on `/updates`. */
import { html } from 'hono/html'
import { age, someOf } from '../../lib/base/format.ts'
import type { SiteId } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { HeldVersion } from '../../lib/jobs/versions/packages/holds.ts'
import { clusterField } from '../backups/forms.ts'
import { storedPanel } from '../checks/form.ts'
import { button } from '../components/button.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** The versions of one job are released together, because they may depend on each other. */
export type HoldRow = {
  site: SiteId
  vmid: number
  label: string
  job: number
  at: number
  versions: HeldVersion[]
}

const nameVersion = ({ name, version, digests }: HeldVersion): string => {
  if (!digests) return `${name} ${version}`
  return name.endsWith(`:${version}`) ? name : `${name} (${version})`
}

const describeHold = ({ versions, at }: HoldRow, now: number): string => {
  const names = someOf(versions.map((one) => shown(nameVersion(one))))
  const who = versions.some(({ digests }) => digests)
    ? 'The schedule waits'
    : 'The schedule and apt upgrade wait'
  return `Jarvis reverted ${names} ${age(at, now)} ago. ${who} for a newer version.`
}

const releaseForm = ({ site, vmid, job, label }: HoldRow): Html =>
  html`<form class="steps" method="post" action="${paths.updatesOf('holds')}">${clusterField(site)}<input type="hidden" name="vmid" value="${vmid}"><input type="hidden" name="job" value="${job}">${button({ text: 'Release…', label: `Release: ${shown(label)}` })}</form>`

export const holdsPanel = (rows: readonly HoldRow[], now: number, mayAct: boolean): Html | '' => {
  if (rows.length === 0) return ''
  const lines = rows.map(
    (row) =>
      html`<div class="probation"><p><a href="${paths.job(row.job)}">${shown(row.label)}</a>: ${describeHold(row, now)}</p>${mayAct ? releaseForm(row) : ''}</div>`,
  )
  return storedPanel(`holds-${rows[0]?.site ?? ''}`, 'Held versions', html`${lines}`)
}

export const holdLines = (rows: readonly HoldRow[], now: number): string[] =>
  rows.map((row) => `${shown(row.label)}: ${describeHold(row, now)}`)

export const holdJson = ({ vmid, job, at, versions }: HoldRow) => ({
  vmid,
  job,
  since: iso(at),
  versions: versions.map(({ name, version }) => ({ name: shown(name), version: shown(version) })),
})
