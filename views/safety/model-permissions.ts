/** The guests in which a model fixes outages without asking. */
import { html } from 'hono/html'
import { dollars } from '../../lib/base/format.ts'
import { describePowers, FIX_MINUTES, FIX_USD } from '../../lib/base/tools/model-permissions.ts'
import { paths } from '../../lib/base/urls.ts'
import { block, ownPasswordField } from '../account/block.ts'
import { button } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

type Guest = { ref: string; label: string }

export type ShownPermissions = {
  /** The name of the model that may fix outages. */
  fixer: string | undefined
  local: { name: string; isChosen: boolean } | undefined
  allowed: (Guest & { by: string; isOfOtherModel: boolean })[]
  others: Guest[]
}

const drawAllowed = ({
  ref,
  label,
  by,
  isOfOtherModel,
}: ShownPermissions['allowed'][number]): Html =>
  html`<form class="steps" method="post" action="${paths.modelPermissions('withdraw')}"><input type="hidden" name="guest" value="${ref}"><span>${shown(label)}: allowed by ${shown(by)}${isOfOtherModel ? ' for another model, so it is not used' : ''}</span>${button({ text: 'Withdraw', label: `Withdraw the permission for ${shown(label)}` })}</form>`

const drawGrant = (model: string, others: readonly Guest[], account: string): Html =>
  html`<form class="fields" method="post" action="${paths.modelPermissions()}">
<p>When an application is still down after Jarvis' own repairs, ${model} can run scripts in its guest without asking you: once for each outage, behind a snapshot or backup, for at most ${FIX_MINUTES} minutes and about ${dollars(FIX_USD)}.</p>
<p class="grave">${describePowers(model, 'that guest')}</p>
<div class="field"><label for="permitted-guest">Guest</label><select id="permitted-guest" name="guest">${others.map(({ ref, label }) => html`<option value="${ref}">${shown(label)}</option>`)}</select></div>
${ownPasswordField('permission-password', account)}
<div class="steps">${button({ text: `Allow ${model} in this guest` })}</div>
<p class="note">Protected guests, Jarvis' own guest, privileged containers, and guests that can keep data elsewhere, as on a share or in the database of another machine, are excluded.</p></form>`

const drawLocal = ({ name, isChosen }: NonNullable<ShownPermissions['local']>): Html =>
  html`<form class="stack" method="post" action="${paths.modelPermissions('local')}"><input type="hidden" name="model" value="${isChosen ? '' : name}">
<p class="note">${isChosen ? `You have chosen ${shown(name)} to run scripts.` : 'Small models rarely find a repair, so a local model runs scripts only if you choose it.'}</p>
<div class="steps">${button({ text: `${isChosen ? 'Stop using' : 'Choose'} ${shown(name)}` })}</div></form>`

export const permissionsBlock = (m: ShownPermissions, account: string): Html | '' => {
  const { fixer, local, allowed, others } = m
  if (!fixer && !local && allowed.length === 0) return ''
  const grant = fixer && others.length > 0 ? drawGrant(shown(fixer), others, account) : ''
  return block(
    'model-permissions',
    'Fixing outages without asking',
    html`${allowed.map(drawAllowed)}${grant}${local ? drawLocal(local) : ''}`,
  )
}
