/** What Jarvis says to an order that it does not run. */
import { paths } from '../../../base/urls.ts'
import type { PageLink } from '../text.ts'
import { en } from './languages/en.ts'
import type { Verb } from './languages/language.ts'
import type { LooseOrder } from './loose-orders.ts'
import type { QuestionSubject } from './names.ts'
import { exampleOf, linkOf } from './suggestions.ts'

export const UNCHANGED = 'Nothing was changed. Do you mean this?'
export const ONLY_WHOLE_GUEST =
  'Nothing was changed: I cannot see what runs this application in its guest, so I cannot restart it alone. Shall I reboot the whole guest?'
export const ALREADY_RUNNING =
  'Nothing was changed, because all or part of it may be running. Shall I restart it?'
export const WHICH_NAMESAKE =
  'Nothing was changed. An application and a guest have this name. Which do you mean?'
export const NO_ORDER = 'Nothing was changed: I do not take that as an order.'
export const NOT_PLANNED =
  'I cannot plan that, so nothing was changed. Name an exact time, such as 23:30.'

export type OrderReply = { text: string; offers?: string[]; page?: PageLink | undefined }

const pageFor = (verb: Verb, [subject]: readonly QuestionSubject[]): PageLink => {
  if (/^(update|images|rehearse)$/.test(verb)) return { text: 'Updates', href: paths.updates() }
  if (/^(backup|test|restoreOver|addToJob)$/.test(verb))
    return { text: 'Backups', href: paths.backups() }
  if (subject) return linkOf(subject)
  if (/^(pause|resume)$/.test(verb)) return { text: 'Checks', href: paths.services() }
  return /mute$/.test(verb)
    ? { text: 'Incidents', href: paths.incidents() }
    : { text: 'Guests', href: paths.guests() }
}

/** Shows the words of the order, without a button. */
export const explainOrder = (verb: Verb, subjects: readonly QuestionSubject[]): OrderReply => {
  const name = subjects[0]?.kind === 'guest' ? String(subjects[0].guest.vmid) : 'NAME'
  const example =
    verb === 'restoreOver' ? `restore ${name}` : exampleOf(verb, en.orders.forms[verb]!, name)
  const what =
    verb === 'mute' || verb === 'unmute'
      ? 'application, guest, node or check'
      : verb === 'pause' || verb === 'resume'
        ? 'check'
        : 'guest'
  return {
    text: `Nothing was changed. To do that, send an order such as "${example}"${name === 'NAME' ? ` with the name of one ${what}` : ''}, or use the page below.`,
    page: pageFor(verb, subjects),
  }
}

export const replyTo = ({ verb, mood, subjects, offers }: LooseOrder): OrderReply => {
  if (mood === 'unmeant') return { text: NO_ORDER }
  if (mood === 'repeated')
    return {
      text: 'Nothing was changed: I cannot repeat an order. Updates and restore tests have schedules on their pages, and backups run in the jobs of Proxmox.',
      page: pageFor(verb, subjects),
    }
  if (offers.length > 0) return { text: UNCHANGED, offers }
  return mood === 'later' ? { text: NOT_PLANNED } : explainOrder(verb, subjects)
}
