/** The applications on `/updates` that have an updater of their own. */
import { html } from 'hono/html'
import type { SiteId } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Application } from '../../lib/updates/application/look.ts'
import { button } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type GuestApplication = {
  vmid: number
  name: string
  isVital: boolean
  application?: Application | undefined
}

const stateOf = ({ version, latest, fault }: Application): string => {
  const has = version ? `has version ${version}` : 'has an unknown version'
  if (!latest)
    return `${has}. ${fault ?? 'Only its updater can tell whether there is a newer one.'}`
  return latest === version
    ? `${has}, and is up to date.`
    : `${has}, and its updater installs ${latest}.`
}

export const applicationLines = (guests: readonly GuestApplication[]): string[] =>
  guests.flatMap(({ vmid, name, application }) =>
    application ? `${application.name} in ${vmid} ${shown(name, '')} ${stateOf(application)}` : [],
  )

export const applicationsHtml = (
  site: SiteId,
  guests: readonly GuestApplication[],
  canStart: boolean,
): Html => {
  const rowOf = (guest: GuestApplication): Html => {
    const { vmid, application, isVital } = guest
    const isCurrent =
      application?.latest !== undefined && application.latest === application.version
    const label = `Update ${application?.name} in ${vmid}`
    return html`<div class="steps"><span>${applicationLines([guest])}</span>${canStart && !isCurrent && !isVital ? button({ text: 'Update…', label, name: 'vmid', value: `${vmid}` }) : ''}</div>`
  }
  return html`<form class="stack" method="post" action="${paths.updatesOf('guests')}"><input type="hidden" name="verb" value="application">${site ? html`<input type="hidden" name="cluster" value="${site}">` : ''}${guests.filter(({ application }) => application).map(rowOf)}</form>`
}

export const applicationJson = (application: Application | undefined) => {
  if (!application) return null
  const { name, url, version = null, latest = null, fault = null } = application
  return { name, updater: url, version, latest, error: fault }
}
