/** Wakes nodes by name. */

import { hostOf } from '../../base/address.ts'
import type { Macs } from './mac-addresses.ts'
import type { WakeOptions, Wol } from './magic-packet.ts'
import { relayCommand } from './relay.ts'

export type Waker = {
  /** Names of all known nodes, even if the cluster does not answer. */
  known(): string[]
  macOf(node: string): string | undefined
  /**
   * Sends the magic packets from this machine, and through one of the running nodes in `helpers`. `address` is
   * the node's own. Returns whether a packet can have reached its network. Throws if no MAC is known.
   */
  send(
    node: string,
    address: string | undefined,
    helpers: readonly string[],
    stopped: AbortSignal,
  ): Promise<boolean>
  /**
   * Lets another node send the packet, which may know a MAC that Jarvis does not. Throws `failed` if it
   * does not.
   */
  sendThroughCluster(node: string): Promise<void>
}

export type WakerOptions = {
  macs: Pick<Macs, 'of' | 'known' | 'learn'>
  /** Asks another node; returns the MAC. */
  askNode(node: string): Promise<string>
  /** Runs a command on a node over SSH, and returns whether it has succeeded. */
  runOn(node: string, command: string[]): Promise<boolean>
  wol: Wol
  /** From the configuration; `address` may have a port. */
  nodes: readonly { name: string; address: string }[]
  /** Takes precedence over the node's own options. */
  settings: WakeOptions
}

/** Each node that does not answer delays the action. */
const MOST_HELPERS = 2

export const createWaker = ({
  macs,
  askNode,
  runOn,
  wol,
  nodes,
  settings,
}: WakerOptions): Waker => ({
  known: macs.known,
  macOf: (node) => macs.of(node)?.mac,
  async send(node, address, helpers, stopped) {
    const { mac, broadcast } = macs.of(node) ?? { mac: '' }
    const configured = nodes.find((n) => n.name.toLowerCase() === node.toLowerCase())
    const known = [address, configured && hostOf(configured.address)].flatMap((one) => one ?? [])
    const near = known.find((one) => wol.reaches(one))
    const target = { mac, address: near ?? known[0] }
    const options = { broadcast, ...defined(settings) }
    const relay = async (): Promise<boolean> => {
      if (helpers.length === 0) return false
      if ((await askNode(node).catch(() => '')).toLowerCase() === mac.toLowerCase()) return true
      const command = relayCommand(target, options)
      for (const helper of helpers.slice(0, MOST_HELPERS))
        if (!stopped.aborted && (await runOn(helper, command).catch(() => false))) return true
      return false
    }
    const [direct, relayed] = await Promise.allSettled([wol.wake(target, options), relay()])
    if (relayed.status === 'fulfilled' && relayed.value) return true
    if (direct.status === 'rejected') throw direct.reason
    // An owner who sets `wake.broadcast` has a router that forwards it.
    return near !== undefined || settings.broadcast !== undefined
  },
  async sendThroughCluster(node) {
    const mac = await askNode(node)
    if (mac) macs.learn(node, mac)
  },
})

const defined = ({ broadcast, port }: WakeOptions): WakeOptions => ({
  ...(broadcast !== undefined && { broadcast }),
  ...(port !== undefined && { port }),
})
