/** The buttons that let the paid model read the logs and files of services, or withdraw that. */
import { html } from 'hono/html'
import type { FileConsent } from '../../lib/assistant/llm/file-consent.ts'
import { paths } from '../../lib/base/urls.ts'
import { button } from '../components/button.ts'
import type { Html } from '../layout.ts'

const MASK = 'Jarvis hides the passwords that it recognises, but it can miss one.'

export const describeLogConsent = (title: string, isGiven: boolean): string =>
  isGiven
    ? `${title} may read logs and the settings of guests, also when it investigates an incident by itself.`
    : `To find out why something has failed, ${title} must read logs and the settings of guests, which then leave your network. ${MASK}`

export const describeFileConsent = (title: string, isGiven: boolean): string =>
  isGiven
    ? `${title} may read the configuration and log files of your services without asking. ${MASK}`
    : `To propose an edit, ${title} must read the configuration and log files of your services, which then leave your network. ${MASK}`

const consentForm = (
  fields: Record<string, string | number | undefined>,
  note: string,
  text: string,
): Html =>
  html`<form class="stack" method="post" action="${paths.fileConsent()}">${Object.entries(fields).map(([name, value]) => (value ? html`<input type="hidden" name="${name}" value="${value}">` : ''))}
<p class="note">${note}</p><div class="steps">${button({ text })}</div></form>`

const logConsentForm = ({ title, coversLogs }: FileConsent, incident?: number): Html =>
  consentForm(
    { files: 'ask', logs: coversLogs ? 'ask' : 'allow', incident },
    describeLogConsent(title, coversLogs),
    coversLogs ? 'Stop sharing logs' : `Let ${title} read logs`,
  )

const fileConsentForm = ({ title, isGiven }: FileConsent, incident?: number): Html =>
  consentForm(
    { files: isGiven ? 'ask' : 'allow', incident },
    describeFileConsent(title, isGiven),
    isGiven ? 'Stop sharing files' : `Let ${title} read files`,
  )

/** Asks for logs first, and then for files. `incident` is investigated again after the click. */
export const nextConsentForm = (consent: FileConsent, incident: number): Html =>
  (consent.coversLogs ? fileConsentForm : logConsentForm)(consent, incident)

export const consentForms = (consent: FileConsent): Html =>
  html`<div class="stack">${logConsentForm(consent)}${consent.coversLogs ? fileConsentForm(consent) : ''}</div>`
