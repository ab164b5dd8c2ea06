/** "What takes the space?", with the answer and the button of the page of a full disk. */

import { callForChat } from '../../../lib/assistant/chat/in-telegram.ts'
import { findIncidents, listSteps } from '../../../lib/assistant/chat/intents/incidents.ts'
import { en } from '../../../lib/assistant/chat/intents/languages/en.ts'
import type { QuestionSubject } from '../../../lib/assistant/chat/intents/names.ts'
import { nameOfGuest, wordsFor } from '../../../lib/assistant/chat/intents/orders.ts'
import { siteArgument } from '../../../lib/assistant/chat/intents/site-names.ts'
import {
  type Asked,
  forEach,
  type Lookup,
  type Said,
} from '../../../lib/assistant/chat/lookups/lookup.ts'
import { asLines, inFull, plainText } from '../../../lib/assistant/chat/lookups/saying.ts'
import { BACKUP_STORAGE, findBackupStorages } from '../../../lib/assistant/chat/lookups/stores.ts'
import { bytes } from '../../../lib/base/format.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { PresentProblem } from '../../../lib/incidents/incidents.ts'
import type { SpaceLook } from '../../../lib/jobs/space/types.ts'
import { withSize } from '../../../lib/tools/storage/space.ts'
import type { BeforeChat } from '../../context.ts'
import { placeOf } from '../../incidents/space.ts'

/** `name` stands in the order that frees it, unless its `incident` has the button. */
type Disk = { args: object; name?: string; incident?: PresentProblem }

const MOST_LINES = 10

const describeLook = ({ label, use, parts, items, notes }: SpaceLook): string => {
  const used = `${bytes(use.used)} of ${bytes(use.total)} are in use on ${plainText(label)}`
  const largest = parts.map(({ name, size }) => `${plainText(name)}: ${bytes(size)}`)
  const freed = items.map((item) => inFull(`${withSize(item)}. ${item.caution ?? ''}`.trim()))
  return [
    largest.length > 0 ? asLines(used, largest, MOST_LINES) : `${used}.`,
    freed.length > 0
      ? asLines('I can free', freed, MOST_LINES)
      : 'I have found nothing that I can safely free.',
    ...notes.map(inFull),
  ].join('\n\n')
}

export const spaceLookups = (app: BeforeChat): Lookup[] => {
  const listFull = (problems: readonly PresentProblem[]): Disk[] =>
    problems.flatMap((problem) => {
      const incident = app.incidents.find(problem.incident)
      const args = incident && placeOf(app, incident)
      return args ? { args, incident: problem } : []
    })

  const listOwn = ({ snapshot }: Asked, subject: QuestionSubject): Disk[] => {
    if (subject.kind === 'store')
      return subject.stores.flatMap(({ id, storage, nodes, site }) => {
        const node = snapshot.nodes.find((n) => n.reach === 'online' && nodes.includes(n.name))
        const args = { node: node?.name, storage, ...siteArgument(snapshot, site) }
        return node ? { args, name: id } : []
      })
    if (subject.kind === 'node')
      return [{ args: { node: subject.node.name }, name: subject.node.name }]
    const guest = subject.kind === 'guest' ? subject.guest : subject.service.guest
    if (!guest) return []
    const args = { vmid: guest.vmid, ...siteArgument(snapshot, guest.site) }
    return [{ args, name: nameOfGuest(snapshot, guest) }]
  }

  /** The disk that is full comes before the usual one. Without a name, all full disks are meant. */
  const listDisks = (asked: Asked, subject: QuestionSubject | undefined): Disk[] => {
    const stores = !subject && asked.says(BACKUP_STORAGE) ? findBackupStorages(asked) : undefined
    const meant: QuestionSubject | undefined = stores ? { kind: 'store', key: '', stores } : subject
    if (!meant) return listFull(asked.problems ?? [])
    const full = listFull(findIncidents([meant], asked))
    return full.length > 0 ? full : listOwn(asked, meant)
  }

  const describe = (asked: Asked, subject?: QuestionSubject): Said => {
    const disks = listDisks(asked, subject)
    if (disks.length === 0)
      return 'No disk is nearly full. Name a guest, node or storage to see what takes its space.'
    return forEach(disks, ({ args }) => async () => {
      const look = await callForChat(app.tools, { ...asked.reader!, tool: 'space_usage', args })
      return look.state === 'done' ? describeLook(look.data as SpaceLook) : plainText(look.text)
    })
  }

  /** "What is using it?" may be about the memory of a machine, unless its disk is full. */
  const describeMachine = (asked: Asked, subject: QuestionSubject): Said =>
    asked.says('askspace space') || listFull(findIncidents([subject], asked)).length > 0
      ? describe(asked, subject)
      : undefined

  return [
    {
      title: 'Space',
      covers: ['space_usage'],
      words: 'askspace',
      beside: `${BACKUP_STORAGE} backup storage disk drive space room data full why`,
      claims: /\bwhat('?s| is) (using|taking|eating|filling)( up| all)? (it|that)\b/,
      page: paths.nodesAt('storage'),
      tainted: true,
      all: describe,
      node: (asked, node) => describeMachine(asked, { kind: 'node', key: '', node }),
      guest: (asked, guest) => describeMachine(asked, { kind: 'guest', key: '', guest }),
      store: (asked, stores) => describe(asked, { kind: 'store', key: '', stores }),
      offers: (asked, subject) =>
        listDisks(asked, subject).flatMap(({ name = '', incident }) =>
          incident ? listSteps(incident, asked) : wordsFor('free', name, undefined, en),
        ),
    },
  ]
}
