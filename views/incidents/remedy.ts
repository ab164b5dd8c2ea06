/** The button that helps most against a problem, where one click can help. */
import { html } from 'hono/html'
import { parseKey } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import type { ProblemKind } from '../../lib/problems/registry.ts'
import { button, linkButton } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { objectPage } from '../panels/incidents.ts'

type Remedy = { text: string; action: (ref: string) => string }

const start: Remedy = { text: 'Start it', action: (ref) => paths.guestAction(ref, 'start') }
const backUp: Remedy = { text: 'Back it up', action: (ref) => paths.guestAction(ref, 'backup') }
const wake: Remedy = { text: 'Wake it', action: (ref) => paths.wakeNode(ref) }

const remedies: { [kind in ProblemKind]?: Remedy } = {
  'guest.crashed': start,
  'guest.stopped': start,
  'guest.locked': { text: 'Unlock', action: (ref) => paths.guestAction(ref, 'unlock') },
  'guest.no-backup': backUp,
  'guest.old-backup': backUp,
  'node.down': wake,
  'node.lost': wake,
}

type Problem = Pick<PresentProblem, 'kind' | 'object' | 'name' | 'severity'>

/** A form with one button, or a link: to `page`, else to the page of the object if it has one. */
export const remedyFor = ({ kind, object, name, severity }: Problem, page?: string): Html | '' => {
  const remedy = remedies[kind]
  if (remedy) {
    const label = `${remedy.text}: ${shown(name)}`
    return html`<form method="post" action="${remedy.action(parseKey(object).ref)}">${button({ text: remedy.text, kind: severity === 'info' ? 'plain' : 'primary', label })}</form>`
  }
  const href = page ?? objectPage(object)
  return href ? linkButton({ text: 'Look at it', label: `Look at it: ${shown(name)}`, href }) : ''
}
