/** The kinds of problem that a service without a check can have. Owners' runbooks and scripts rely on these names. */
import type { Machine } from '../../cluster/machine.ts'

const KINDS = {
  unit: { guest: 'guest.unit-failed', node: 'service.failed' },
  container: { guest: 'guest.docker-down', node: 'node.docker-down' },
  loop: { guest: 'guest.docker-loop', node: 'node.docker-loop' },
} as const

/** A `loop` is a container that Docker keeps restarting. */
export type Failed = keyof typeof KINDS

export const nameKind = (failed: Failed, { kind }: Pick<Machine, 'kind'>): string =>
  KINDS[failed][kind === 'node' ? 'node' : 'guest']

export const SERVICE_KINDS: readonly string[] = Object.values(KINDS).flatMap(Object.values)

export const findFailed = (kind: string): Failed | undefined =>
  (Object.keys(KINDS) as Failed[]).find(
    (failed) => kind === KINDS[failed].guest || kind === KINDS[failed].node,
  )
