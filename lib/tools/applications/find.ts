import { someOf } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { ActionEffect } from '../../base/sentences/facts.ts'
import { listByName } from '../../cluster/applications/find.ts'
import type { JudgedApplication } from '../../cluster/applications/types.ts'
import { describePlace } from '../../cluster/machine.ts'
import { refusal } from '../define-tool.ts'
import type { ReachedMachine } from '../inside/reach.ts'

export const describeEffect = (
  verb: 'start' | 'restart' | 'stop',
  { id, name }: JudgedApplication,
  machine: ReachedMachine,
): ActionEffect => ({
  application: id,
  phrase: [[verb, `${harmless(name)} ${describePlace(machine)}`]],
})

const requireServices = (found: JudgedApplication, machine: ReachedMachine): JudgedApplication => {
  if (found.services.length > 0) return found
  throw refusal(
    'service',
    'conflict',
    `Jarvis does not know which unit or container runs ${harmless(found.name)} ${describePlace(machine)}.`,
  )
}

/** Throws unless exactly one application has this name or id, and Jarvis knows what runs it. */
export const findApplication = (
  all: readonly JudgedApplication[],
  said: string,
  machine: ReachedMachine,
): JudgedApplication => {
  const found = listByName(all, said)
  if (found.length === 1) return requireServices(found[0]!, machine)
  const names = all.map(({ name }) => harmless(name))
  if (found.length === 0)
    throw refusal(
      'state',
      'not-found',
      `Jarvis knows no application "${harmless(said)}" ${describePlace(machine)}.`,
      names.length > 0
        ? `It knows ${someOf(names, 20)} there.`
        : 'application_list shows those that it knows.',
    )
  const ids = found.map(({ id }) => id).join(', ')
  throw refusal(
    'service',
    'conflict',
    `${machine.label} has several applications of this name.`,
    `Pass one of these ids: ${ids}.`,
  )
}
