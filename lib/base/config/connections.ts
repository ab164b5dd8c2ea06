/** The settings with which Jarvis reaches Proxmox and SSH hosts. */

export const TOKEN_ROLES = [
  'audit',
  'operate',
  'environments',
  'manage',
  'destroy',
  'restore',
  'backups',
] as const

/** What a token is used for. One token may have several roles. */
export type TokenRole = (typeof TOKEN_ROLES)[number]

export type Token = { id: string; secret: string }

/** How to reach the API of a node. */
export type NodeAddress = {
  name: string
  /** Host or host:port; default port 8006. */
  address: string
  /** SHA-256 of the node's certificate, `AB:CD:…`; only if the cluster's CA is not used. */
  fingerprint?: string | undefined
}

export type SshHost = {
  name: string
  aliases: string[]
  /** Name or IP address, without a port. */
  address: string
  port: number
  user: string
  /** A guest of the cluster, whose VMID is an alias; not listed a second time as a host. */
  isGuest?: boolean
  /** It has at most one terminal, whose windows are the same on every device. */
  hasOneTerminal?: boolean
}

export type IdentityConfig = {
  keyFile?: string | undefined
  passphraseFile?: string | undefined
  /** Path of the agent's socket. */
  agent?: string | undefined
}
