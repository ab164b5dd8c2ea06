/** Finds the application that somebody names in the chat. */

import { namesOf, normalise } from '../../lib/assistant/chat/intents/names.ts'
import { findServices } from '../../lib/assistant/chat/intents/service-targets.ts'
import { foldCase } from '../../lib/assistant/chat/intents/vocabulary.ts'
import type { IntentContext, NamedService } from '../../lib/assistant/chat/lookups/saying.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { findByService } from '../../lib/cluster/applications/find.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import { machineKey } from '../../lib/cluster/machine.ts'
import type { BeforeChat } from '../context.ts'

/** Goes by the names of orders, and then by those of questions. A guest stands only for an application that it is named after. */
const findMeant = (world: IntentContext, said: string): NamedService[] => {
  const { snapshot, services = [] } = world
  const named = findServices(snapshot, services, foldCase(said))
  if (named.length > 0) return named
  const [names, words] = [namesOf(world), foldCase(said).split(' ')]
  const exact = names.exact(words)
  return (exact.length > 0 ? exact : names.similar(words)).flatMap((subject) => {
    if (subject.kind === 'service') return subject.service
    return services.filter(
      ({ guest, name }) =>
        subject.kind === 'guest' &&
        guest &&
        guestRef(guest) === guestRef(subject.guest) &&
        normalise(name).startsWith(normalise(said)),
    )
  })
}

/** Returns undefined unless the words stand for exactly one application. */
export const findNamedApplication = (
  app: BeforeChat,
  world: IntentContext,
  said: string,
): JudgedApplication | undefined => {
  const ids = findMeant(world, said).map(({ guest, node, owner }) => {
    const machine = guest ?? node
    return (
      machine && findByService(app.applications.of(machine.site, machineKey(machine)), owner)?.id
    )
  })
  const [application, other] = app.applications.list().filter(({ id }) => ids.includes(id))
  return other ? undefined : application
}
