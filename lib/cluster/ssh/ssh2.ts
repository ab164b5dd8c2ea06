/**
 * Loads ssh2 on first use: it costs 90 ms and 12 MB (Node 20.20), which a server without
 * hosts does not need. Without its optional native addon it uses the ciphers of node:crypto.
 */
import type Ssh2 from 'ssh2'

export const loadSsh2 = async (): Promise<typeof Ssh2> =>
  ((await import('ssh2')) as unknown as { default: typeof Ssh2 }).default
