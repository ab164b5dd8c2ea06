/** Shared by the checks for the network and the firewall. */

/** Whether a program with these arguments cuts the node off. */
export type Cuts = (args: readonly string[]) => boolean

/** Devices of guests, of Docker and of tunnels. Every other one may carry the address of the node. */
export const isSideDevice = (name: string): boolean =>
  /^(?:(?:tap|fwbr|fwpr|fwln|docker|virbr|lxcbr|dummy|ifb|wg|tun|tailscale)\d[\w.-]*|veth[\w.-]+|br-[\da-f]{12})$/.test(
    name,
  )
