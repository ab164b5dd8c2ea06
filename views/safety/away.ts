/** The choice that lets Jarvis act when nobody answers its alert. */
import { html } from 'hono/html'
import { ANSWER_MINUTES } from '../../lib/base/limits.ts'
import { paths } from '../../lib/base/urls.ts'
import { block } from '../account/block.ts'
import { button } from '../components/button.ts'
import type { Html } from '../layout.ts'

export const AWAY_CHOICE = `If I do not answer within ${ANSWER_MINUTES} minutes, fix what can be undone`

export const AWAY_SCOPE =
  "Jarvis then reverts the change by which an application has crashed, hangs or reports an error, and keeps what was there before. It always waits for you if only a check fails, if data could be lost, and for a password, a key, a firewall, a removal or a node's own files."

type Away = {
  may: boolean
  level: number
  fixesWhenAway: boolean
  hasSsh: boolean
  keepsCopies: boolean
}

const describeLimit = ({ level, hasSsh, keepsCopies }: Away): string => {
  if (level < 3) return ' It has no effect below the level Repair.'
  if (!hasSsh) return ' Without SSH, it covers only the settings of guests.'
  return keepsCopies ? '' : ' It covers no edit until you press Keep copies on the page of a guest.'
}

export const awayBlock = (away: Away): Html => {
  const { may, fixesWhenAway: isOn } = away
  const form = html`<form method="post" action="${paths.machinesAction('away')}"><input type="hidden" name="fixesWhenAway" value="${isOn ? 'off' : 'on'}"><div class="steps">${button({ text: isOn ? 'Always wait for me' : 'Turn this on' })}</div></form>`
  return block(
    'away',
    'While you are away',
    html`<p>${AWAY_CHOICE}: <strong>${isOn ? 'on' : 'off'}</strong>.${isOn ? describeLimit(away) : ''}</p><p class="note">${AWAY_SCOPE}</p>${may ? form : ''}`,
  )
}
