/** The kinds and states of guests and nodes, which every wing names. */

/** `unknown`: the node is off or does not answer. `other`: a status that we do not know. */
export type GuestCondition = 'running' | 'stopped' | 'paused' | 'unknown' | 'other'

/** What somebody has asked a node to do. */
export type PlannedDown = 'reboot' | 'shutdown'

export type NodeReach = 'online' | 'offline' | 'unknown'

export type GuestKind = 'qemu' | 'lxc'
