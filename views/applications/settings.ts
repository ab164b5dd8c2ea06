/** The forms with which an admin renames, hides, joins and splits an application. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { isJoined, keyOfPart } from '../../lib/cluster/applications/choices.ts'
import type { JoinedApplication, JudgedApplication } from '../../lib/cluster/applications/types.ts'
import { button } from '../components/button.ts'
import { check, type FieldChoice, field } from '../components/field.ts'
import { fold } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type SettingsForms = {
  application: JudgedApplication
  /** The other applications of its machine. */
  neighbours: readonly JudgedApplication[]
}

const chooseForm = (
  id: string,
  verb: 'join' | 'split',
  label: string,
  choices: readonly FieldChoice[],
): Html | '' => {
  if (choices.length === 0) return ''
  const [name, text] = verb === 'join' ? ['other', 'Join'] : ['part', 'Split off']
  const options = choices.map(({ value, text }) => html`<option value="${value}">${text}</option>`)
  return html`<form class="app-choice" method="post" action="${paths.appAction(id, verb)}"><div class="field"><label for="app-${verb}">${label}</label><select id="app-${verb}" name="${name}">${options}</select></div>${button({ text })}</form>`
}

const undoJoinForm = (id: string, { name, part }: JoinedApplication): Html =>
  html`<form class="app-choice" method="post" action="${paths.appAction(id, 'split')}"><input type="hidden" name="part" value="${part}"><p>${shown(name)} was joined to this app.</p>${button({ text: 'Undo the join', label: `Undo the join with ${shown(name)}` })}</form>`

export const settingsForms = ({ application, neighbours }: SettingsForms): Html => {
  const { id, name, foundName, address, isHidden = false, parts, joined = [] } = application
  const own = html`<form method="post" action="${paths.appAction(id, 'settings')}">
${field({ id: 'app-name', name: 'name', label: 'Name', value: name, hint: foundName && `Leave it empty for ${shown(foundName)}.` })}
${field({ id: 'app-address', name: 'address', label: 'Address for Open', value: address, hint: 'Leave it empty, and Jarvis finds the address.' })}
${check({ id: 'app-hidden', name: 'hidden', label: 'Hide it while it works. Jarvis still watches and repairs it.', checked: isHidden })}
<div class="steps">${button({ text: 'Save' })}</div></form>`
  const others = neighbours.map((one) => ({ value: one.id, text: shown(one.name) }))
  const lesser = parts
    .slice(1)
    .filter((one) => !isJoined(application, one))
    .map(({ kind, name }) => ({
      value: keyOfPart({ kind, name }),
      text: shown(kind === 'check' ? `The check ${name}` : name),
    }))
  const body = html`<div class="app-settings">${own}${chooseForm(id, 'join', 'Make another app a part of this app', others)}${joined.map((one) => undoJoinForm(id, one))}${chooseForm(id, 'split', 'Make a part an app of its own', lesser)}</div>`
  return fold('app-settings', 'Rename, hide, join or split', body)
}
