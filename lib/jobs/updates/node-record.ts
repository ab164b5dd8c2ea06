/** What the steps of a node's update store for each other. */

import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { Sizes } from '../steps/migration.ts'
import { defineRecord } from '../steps/record.ts'

/** The reboot: when it was asked for, the uptime then, and the guests that went down with it. */
export type RequestedReboot = {
  at: number
  uptime: number
  guests: GuestRef[]
  /** When the `startall` of its last boot began, in seconds by its own clock. */
  startall?: number
}

/** `whyNot` continues a sentence. `freed`: the room that the guest has left behind. */
export type Moved = { whyNot?: string; freed?: Sizes }

export const nodeRecord = defineRecord<{
  [guest: `before ${number}`]: { ran: boolean; used: Sizes }
  [guest: `moved ${number}`]: Moved
  'begins maintenance': boolean
  /** The installation has failed before it changed a package. */
  'is unchanged': boolean
  /** The OSDs on which the flag is Jarvis' own. */
  noout: string[]
  asked: RequestedReboot
  'is back': boolean
}>()
