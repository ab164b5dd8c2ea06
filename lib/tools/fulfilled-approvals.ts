import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import { keyOf } from '../base/keys.ts'
import { refIn } from '../base/sites.ts'
import type { Approvals } from '../safety/approvals.ts'

type Options = {
  approvals: Pick<Approvals, 'waiting' | 'withdraw' | 'markReported'>
  bus: Pick<Bus<Events>, 'on' | 'emit'>
}

/** Withdraws pending approvals whose result has come about in another way. Returns a function that stops it. */
export const withdrawFulfilled = ({ approvals, bus }: Options): (() => void) => {
  const withdraw = (key: string, tools: readonly string[], why: string) => {
    for (const { id, tool, label, target, toldAt } of approvals.waiting()) {
      // A runbook marks its request as reported, and withdraws it when its problem is over.
      if (target !== key || !tools.includes(tool) || toldAt !== undefined) continue
      if (!approvals.withdraw(id, why)) continue
      // Nobody refused it, so the same call later is a new request.
      approvals.markReported(id)
      bus.emit('approval.ended', { id, tool, label, state: 'void', by: 'Jarvis' })
    }
  }
  const listeners = [
    bus.on('guest.condition', ({ site, vmid, to }) => {
      const key = keyOf('guest', refIn(site, vmid))
      if (to === 'running')
        withdraw(key, ['guest_start', 'guest_resume'], 'the guest is running already')
      if (to === 'stopped')
        withdraw(key, ['guest_shutdown', 'guest_stop'], 'the guest has stopped meanwhile')
    }),
    bus.on('guest.vanished', ({ site, vmid }) =>
      withdraw(keyOf('guest', refIn(site, vmid)), ['guest_delete'], 'the guest is gone already'),
    ),
    bus.on('node.back', ({ site, node }) =>
      withdraw(keyOf('node', refIn(site, node)), ['wake_node'], 'the node is online already'),
    ),
  ]
  return () => {
    for (const stop of listeners) stop()
  }
}
