/** What goes down with a node, guest or storage. */

import { guestLabel } from '../../../lib/assistant/chat/lookups/guests.ts'
import type { Asked, Lookup } from '../../../lib/assistant/chat/lookups/lookup.ts'
import {
  joinNames,
  type NamedService,
  plainText,
  sentence,
} from '../../../lib/assistant/chat/lookups/saying.ts'
import { count } from '../../../lib/base/format.ts'
import { guestRef } from '../../../lib/base/sites.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { GuestState, NodeState } from '../../../lib/cluster/state/types.ts'
import type { RouteServices } from '../../context.ts'
import { protectedObjectOf } from '../../http/find-or-404.ts'
import { insideOf } from '../services.ts'

const LOSS = `(reboot|restart|stop|shut|turn|switch|power|kill|delet|remov|destroy|unplug|pull|take|lose|lost|go(es)? (down|off)|went down|die|crash|fail|is (down|off)|bounce)`

export const impactLookups = (app: Pick<RouteServices, 'safety' | 'sites'>): Lookup[] => {
  const hardwareOf = ({ site, vmid }: GuestState) => app.sites.find(site)?.inventory.of(vmid)
  const namesOf = (guests: readonly GuestState[]) => joinNames(guests.map(guestLabel))
  const isRunning = (guest: GuestState, owner: NamedService['owner']): boolean =>
    owner?.kind === 'container' &&
    insideOf(app, guest)?.containers?.find(({ name }) => name === owner.name)?.state === 'running'
  const servicesIn = ({ services = [] }: Asked, guests: readonly GuestState[]): string => {
    const refs = guests.map(guestRef)
    const names = services
      .filter(
        ({ guest, checks, owner, name }) =>
          guest &&
          refs.includes(guestRef(guest)) &&
          (checks.length > 0 ? !name.endsWith(')') : isRunning(guest, owner)),
      )
      .map(({ name }) => plainText(name))
    return names.length > 0 ? `These services would be unavailable: ${joinNames(names)}.` : ''
  }
  const protection = (kind: 'guest' | 'node', id: string): string => {
    const found = protectedObjectOf(app, { kind, id })
    return found && found !== 'unknown' ? `It is protected: ${sentence(found.why[0] ?? '')}` : ''
  }
  const quorumWithout = ({ site, reach }: NodeState): string => {
    const { votes, standalone } = app.sites.of(site).cluster.snapshot().cluster
    if (standalone || !votes) return ''
    const left = votes.online - Number(reach === 'online')
    return `With one vote for each node, ${left} of ${votes.total} would remain and ${votes.needed} are needed, so the cluster would ${left >= votes.needed ? 'keep' : 'lose'} its quorum.`
  }
  const told = (...parts: string[]) =>
    [...parts, 'I do not know which applications use each other. Nothing was changed.']
      .filter(Boolean)
      .join(' ')

  return [
    {
      title: 'Consequences',
      words: 'depend depending dependency dependencies rely relies impact affected consequence',
      claims: new RegExp(
        String.raw`\b(what|anything|who|which|will|would|do (i|we)|does)\b.*\b(if|when) .*\b${LOSS}(?<!\b(can|how do) i .*)|^if .*\b${LOSS}.*\b(what|will|would|do|does|is)\b|\b(safe|ok|okay|fine|risky|bad)( \w+)? (to|if i) ${LOSS}|(?<!(what|how|where|when) )\b(can|could|should) (i|we) (safely |just )?${LOSS}|\bwould ${LOSS}\w*ing\b|^(who|what) (needs|uses) \S+\W*$(?<!(reboot|restart|attention|updat|patch|fix|ram|memory|cpu|space|me)\w*\W*)|\b(survive|blast radius|can \S+ be (reboot|restart|shut|stopp|turn)\w*|what (breaks|goes down with))\b`,
      ),
      page: paths.protection(),
      node(asked, node) {
        const guests = asked.snapshot.guests.filter(
          (g) => g.node === node.name && g.condition === 'running',
        )
        const manual = guests.filter((guest) => hardwareOf(guest)?.startsAtBoot === false)
        return told(
          guests.length > 0
            ? `Without ${plainText(node.name)}, ${count(guests.length, 'running guest')} would go down: ${namesOf(guests)}.`
            : `No guest runs on ${plainText(node.name)}.`,
          servicesIn(asked, guests),
          manual.length > 0 ? `${namesOf(manual)} would not start again at boot.` : '',
          quorumWithout(node),
          protection('node', node.name),
        )
      },
      guest: (asked, guest) =>
        told(
          `${guestLabel(guest)} is ${guest.condition}.`,
          servicesIn(asked, [guest]) || 'I know of no check or Docker container in it.',
          protection('guest', guestRef(guest)),
          asked.says('delete deleting remove destroy')
            ? 'Deleting it would remove its disks and snapshots, but not its backups.'
            : '',
        ),
      service: (_, { name, guest }) =>
        told(
          `Only ${plainText(name)} itself would be interrupted${guest ? `; ${guestLabel(guest)} would keep running` : ''}.`,
        ),
      store(asked, stores) {
        const guests = asked.snapshot.guests.filter((g) =>
          stores.some(
            (s) => s.nodes.includes(g.node) && hardwareOf(g)?.storages.includes(s.storage),
          ),
        )
        const backups = stores.some(({ content }) => content.includes('backup'))
          ? 'It can hold backups.'
          : ''
        return told(
          guests.length > 0
            ? `These guests have disks on it: ${namesOf(guests)}.`
            : 'No guest has a disk on it.',
          backups,
        )
      },
      all: () => undefined,
    },
  ]
}
