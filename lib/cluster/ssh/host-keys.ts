/**
 * Host keys that the operator has confirmed, in the database. A key is never trusted on first use.
 */
import { createHash } from 'node:crypto'
import type { Clock } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'

/** `fingerprint` as printed by `ssh-keygen -l`: `SHA256:` and base64. */
export type HostKey = { fingerprint: string; algorithm: string }

export type PinnedKey = HostKey & { host: string; acceptedAt: number; acceptedBy: string }

export type HostKeys = {
  find(host: string): PinnedKey | undefined
  list(): PinnedKey[]
  /** Stores a confirmed key; replaces an older one of the host. */
  accept(host: string, key: HostKey, by: string): void
  forget(host: string): boolean
}

const COLUMNS =
  'select host, algorithm, fingerprint, accepted_at as acceptedAt, accepted_by as acceptedBy from ssh_host_keys'

export const createHostKeys = ({ db, clock }: { db: Db; clock: Clock }): HostKeys => ({
  find: (host) => db.first<PinnedKey>(`${COLUMNS} where host = ?`, [host]),
  list: () => db.all<PinnedKey>(`${COLUMNS} order by host`),
  accept(host, { fingerprint, algorithm }, by) {
    db.run(
      `insert into ssh_host_keys (host, algorithm, fingerprint, accepted_at, accepted_by)
       values (?, ?, ?, ?, ?)
       on conflict (host) do update set algorithm = excluded.algorithm,
         fingerprint = excluded.fingerprint, accepted_at = excluded.accepted_at,
         accepted_by = excluded.accepted_by`,
      [host, algorithm, asFingerprint(fingerprint), clock.now(), by],
    )
  },
  forget: (host) => db.run('delete from ssh_host_keys where host = ?', [host]).changes > 0,
})

/**
 * Parses a key blob of the SSH protocol, which begins with the length and name of the algorithm.
 */
export const hostKeyOf = (blob: Buffer): HostKey => ({
  fingerprint: `SHA256:${createHash('sha256').update(blob).digest('base64').replace(/=+$/, '')}`,
  algorithm: blob.subarray(4, 4 + blob.readUInt32BE(0)).toString('latin1'),
})

/** Compares the shown key with the accepted one. Throws `untrusted` with both fingerprints. */
export const checkHostKey = (host: string, shown: HostKey, pinned: HostKey | undefined): void => {
  const next = `Compare it with the output of ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub on ${host}, then accept it: jarvis doctor --accept-host-key ${host}`
  if (!pinned)
    throw new AppError(
      'untrusted',
      `The host key of ${host} has not been accepted yet: ${shown.fingerprint}.`,
      { next, details: { shown: shown.fingerprint } },
    )
  if (pinned.fingerprint !== shown.fingerprint)
    throw new AppError(
      'untrusted',
      `The host key of ${host} has changed to ${shown.fingerprint}; accepted is ${pinned.fingerprint}. The host was reinstalled, or another machine answers in its place.`,
      { next, details: { shown: shown.fingerprint, accepted: pinned.fingerprint } },
    )
}

const asFingerprint = (text: string): string => {
  if (/^SHA256:[A-Za-z0-9+/]{43}$/.test(text)) return text
  throw new AppError('invalid', `"${text.slice(0, 80)}" is not the fingerprint of a host key.`, {
    next: 'A fingerprint is SHA256: followed by 43 characters.',
  })
}
