/** The question before a person's click interrupts a guest. A popover opens and closes without JavaScript. */
import { type GuestAction, paths } from '../../lib/base/urls.ts'
import type { Html } from '../layout.ts'
import { markup } from './markup.ts'
import { domId } from './safe-text.ts'

const QUESTIONS: Partial<Record<GuestAction, { text: string; effect: string }>> = {
  reboot: { text: 'Reboot', effect: 'Its services are down until it is back.' },
  shutdown: { text: 'Shut down', effect: 'It stays off until you start it.' },
}

type Click = {
  /** Tells apart the buttons that one page has for the same guest. */
  place: string
  vmid: string
  name: string
  verb: GuestAction
  /** The click opens the card of an approval, which is question enough. */
  opensCard: boolean
  next?: string | undefined
}

/** The form of an action on a guest. `draw` puts the attributes that it is given on the button. */
export const guestForm = (click: Click, draw: (attributes: Html | '') => Html): Html => {
  const { place, vmid, name, verb, opensCard, next } = click
  const action = paths.guestAction(vmid, verb)
  const id = domId(`${place}-${verb}`, vmid)
  const back = next ? markup`<input type="hidden" name="next" value="${next}">` : ''
  const question = QUESTIONS[verb]
  if (!question || opensCard)
    return markup`<form id="${id}" method="post" action="${action}">${back}${draw(opensCard && question ? markup` data-asks` : '')}</form>`
  const { text, effect } = question
  return markup`${draw(markup` popovertarget="${id}"`)}<form id="${id}" class="confirm" popover method="post" action="${action}">${back}<p><strong>${text} ${vmid} ${name}?</strong> ${effect}</p><button class="btn primary">${text}</button><button class="btn" type="button" popovertarget="${id}">Cancel</button></form>`
}
