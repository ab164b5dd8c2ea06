/** Very many guests, events, messages, approvals and terminals. */

import { ownerOf } from '../../lib/assistant/chat/questions.ts'
import { createChatStore } from '../../lib/assistant/chat/store.ts'
import { systemClock as clock } from '../../lib/base/clock.ts'
import type { Db } from '../../lib/base/db/db.ts'
import { paths } from '../../lib/base/urls.ts'
import { alice } from '../../test/support/cast.ts'
import { seedApprovals } from '../../test/support/many-approvals.ts'
import { connect, open, openTerminals } from '../../test/support/terminals.ts'
import { moment } from '../frame.ts'
import { seedEvents } from '../load/seed-events.ts'
import { times } from '../load/viewers.ts'
import { visitPages, withSite } from './site.ts'

const caller = { kind: 'person', name: alice.name, scope: 'admin', from: '127.0.0.1' } as const

export const guests = () =>
  withSite({ nodes: 32, guests: 5000 }, (site) =>
    visitPages(site, [
      paths.guest(303),
      paths.node('pve'),
      paths.storage('pve/local'),
      `${paths.search()}?q=1`,
    ]),
  )

export const events = () =>
  withSite({ seed: (db) => seedEvents(db, 1_000_000) }, (site) => {
    const filters = [{ severity: 'crit' }, { kind: 'guest' }, { before: 500 }, { as: 'csv' }]
    return visitPages(site, [paths.guest(303, 'month'), ...filters.map(paths.eventLog)])
  })

const seedConversation = (db: Db) => {
  const store = createChatStore({ db, clock })
  const { id } = store.open({
    title: 'Long',
    origin: 'web',
    owner: ownerOf(caller),
    ownerKind: 'person',
  })
  const answer = 'It runs on **pve** and has a recent backup. '.repeat(5)
  store.seed(
    id,
    caller,
    Array.from({ length: 5000 }, (_, i) => ({ question: `And guest ${i}?`, answer })),
  )
}

export const messages = () =>
  withSite({ seed: seedConversation }, async (site) => {
    await visitPages(site, [paths.conversationFile(1)])
    await site.read(paths.conversation(1), { text: 'Write a poem about all this.' })
    await site.until(paths.conversation(1), 'Good evening.')
    console.log(`  sent to the model: ${JSON.stringify(site.model.asked.at(-1)!.body).length} B`)
  })

export const approvals = () =>
  withSite({ seed: (db) => seedApprovals(db, 500) }, async (site) => {
    await visitPages(site, [paths.approvals({ page: 25 }), paths.approval(500)])
    await site.read(paths.approvalDeny(500), {})
    await site.until(paths.approvals({ page: 25 }), '481 to 499 of 499')
  })

/** On one host with OpenSSH and tmux. Here the server runs in this process. */
export const terminals = async () => {
  const { jarvis, sshd } = await openTerminals()
  try {
    const [began, before] = [moment(), process.memoryUsage.rss()]
    await times(50, async () => {
      const terminal = await connect(jarvis, await open(jarvis))
      await terminal.isOpen()
      terminal.type('seq 10000; echo sum-$((1 + 1))\n')
      await terminal.says('sum-2', 60_000)
    })
    const mb = (process.memoryUsage.rss() - before) / 1e6
    console.log(
      `  all answered after ${(moment() - began).toFixed(0)} ms, with ${mb.toFixed(0)} MB more`,
    )
  } finally {
    await jarvis.close()
    await sshd.stop()
  }
}
