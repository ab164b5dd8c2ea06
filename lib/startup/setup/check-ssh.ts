/** Tests SSH to the nodes of a running installation. Stores nothing. */
import type { Clock } from '../../base/clock.ts'
import type { IdentityConfig, SshHost } from '../../base/config/connections.ts'
import type { HostKey } from '../../cluster/ssh/host-keys.ts'
import { testLogin, tryHostKey } from './ssh-key.ts'

export type SshCheck = {
  node: string
  /** `changed`: the host key differs from the pinned one. `refused`: the login failed. */
  state: 'unreachable' | 'unconfirmed' | 'changed' | 'refused' | 'works'
  key?: HostKey | undefined
  isPinned?: boolean
  failure?: string | undefined
}

type Options = {
  identity: IdentityConfig
  clock: Clock
  /** The stored fingerprint. It outranks `confirmed`. */
  pinned: string | undefined
  /** The fingerprint that a person has just compared. */
  confirmed: unknown
}

/** Logs in only if the host shows the expected key. Never throws. */
export const checkSsh = async (
  host: SshHost,
  { identity, clock, pinned, confirmed }: Options,
): Promise<SshCheck> => {
  let found = await tryHostKey(host, clock)
  // The set-up pins the RSA keys that a cluster has on record, which a host shows only on request.
  if (pinned && found.key && found.key.fingerprint !== pinned) {
    const rsa = await tryHostKey(host, clock, { algorithm: 'ssh-rsa', fingerprint: pinned })
    if (rsa.key?.fingerprint === pinned) found = rsa
  }
  if (!found.key) return { ...found, state: 'unreachable' }
  if (found.key.fingerprint !== (pinned ?? confirmed))
    return { ...found, state: pinned ? 'changed' : 'unconfirmed' }
  const failure = await testLogin(host, found.key, identity, clock)
  return { ...found, isPinned: Boolean(pinned), failure, state: failure ? 'refused' : 'works' }
}
