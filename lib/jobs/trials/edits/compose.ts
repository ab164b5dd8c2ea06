/** Finds the services that an edit adds to a Compose file, or removes from it. */

import { isMap, parseDocument } from 'yaml'
import { someOf } from '../../../base/format.ts'
import { PREFIX } from '../../../cluster/inside/compose.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { PRELUDE, runScript } from '../run.ts'
import { listComposeFiles } from '../services.ts'
import type { InGuest, ServiceStart } from '../types.ts'

const NAME = /^\w[\w.-]*$/

/** Compose starts a service with a profile only on request. */
const listServices = (text: string): string[] => {
  const services = parseDocument(text).get('services')
  return (isMap(services) ? services.items : [])
    .filter(({ value }) => !(isMap(value) && value.has('profiles')))
    .map(({ key }) => String(key))
    .filter((name) => NAME.test(name))
}

/** A mistake can hide a service from the parser, so a text with a mistake has every name that it mentions as a key. */
const listOwnServices = (text: string, other: string): string[] => {
  const isBroken = parseDocument(other).errors.length > 0 || listServices(other).length === 0
  const known: string[] = isBroken
    ? (other.match(/(?<=^[ \t]{0,9})[\w.-]+/gm) ?? [])
    : listServices(other)
  return listServices(text).filter((name) => !known.includes(name))
}

/** Takes containers, and prints the services of their projects that have a container. */
const LIST_CREATED = guestScript(
  'revert-created',
  `${PRELUDE}
for project in $(docker container inspect --format '{{index .Config.Labels "${PREFIX}project"}}' "$@" | sort -u); do
  docker ps -a --format 'has {{.Label "${PREFIX}service"}}' -f "label=${PREFIX}project=$project" || exit
done
echo end`,
)

/** Adds the new services to the starts of their project, and returns the sentences for the card. */
export const planProject = async (
  at: InGuest,
  starts: ServiceStart[],
  { path, before, after }: { path: string; before: string; after: string },
): Promise<string[]> => {
  const ofCompose = starts.filter(({ how }) => how === 'compose')
  for (const start of ofCompose) start.adds ??= []
  const ofFile = ofCompose.filter(({ name }) => listComposeFiles(at, name).includes(path))
  if (ofFile.length === 0) return []
  // An undo removes the added containers, and a service that is new in this file may be old in its project.
  const names = ofFile.map(({ name }) => name)
  const created = await runScript(at, LIST_CREATED, names)
  const added = listOwnServices(after, before).filter((one) => !created.includes(`has ${one}\n`))
  const removed = listOwnServices(before, after)
  for (const start of ofFile) start.adds?.push(...added)
  const sentences: string[] = []
  if (added.length > 0) sentences.push(`Jarvis also pulls and starts ${someOf(added)}.`)
  if (removed.length > 0)
    sentences.push(`The file no longer has ${someOf(removed)}, but Jarvis removes no container.`)
  return sentences
}
