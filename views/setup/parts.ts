/** The parts that the screens of the set-up share. They never contain secrets. */
import { html } from 'hono/html'
import type { AppError } from '../../lib/base/errors.ts'
import type { Html } from '../layout.ts'
import { lines } from './status.ts'

export type SetupScreen = {
  /** The set-up writes this configuration file. */
  file: string
  /** An existing file is '' if it is valid, and otherwise its mistakes. */
  before: string | undefined
  fault: AppError | undefined
}

export const faultBox = (fault: AppError | undefined): Html | '' =>
  fault
    ? html`<div class="fault" id="fault" role="alert">
<p>${lines(fault.message)}</p>
${fault.next ? html`<p>${lines(fault.next)}</p>` : ''}
</div>`
    : ''

export const textField = (name: string, label: string, value = '', placeholder = ''): Html =>
  html`<p><label for="${name}">${label}</label> <input id="${name}" name="${name}" value="${value}" placeholder="${placeholder}"
  autocomplete="off" autocapitalize="none" spellcheck="false"></p>`

export const checkBox = (name: string, label: Html | string, isChecked: boolean): Html =>
  html`<p><label><input type="checkbox" name="${name}" value="yes"${isChecked ? ' checked' : ''}> <span>${label}</span></label></p>`
