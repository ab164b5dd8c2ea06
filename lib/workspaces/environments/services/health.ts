/** The check of one service: its port accepts a connection, and its health path answers below 400. */

import type { CheckDefinition } from '../../../base/config/checks.ts'
import type { CheckResult } from '../../../cluster/checks/types.ts'
import type { EnvironmentService } from '../files/schema.ts'

/** `text` holds nothing that the service wrote. `at`: ms since 1970. */
export type HostedServiceHealth = { isUp: boolean; text: string; at: number }

const LIMIT_S = 3

/** The address is that inside the environment; the connection comes through SSH. */
export const definitionOf = (
  { port, health }: EnvironmentService,
  name: string,
  vmid: number | undefined,
): CheckDefinition => ({
  name,
  ...(health ? { http: `http://localhost:${port}${health}` } : { tcp: `localhost:${port}` }),
  guest: vmid?.toString(),
  everySeconds: 60,
  timeoutSeconds: LIMIT_S,
})

export const healthOf = (
  { port, health: path }: EnvironmentService,
  result: CheckResult,
  at: number,
): HostedServiceHealth => {
  const { code, status, text } = result
  const texts: Partial<Record<CheckResult['code'], string>> = {
    ok: `Port ${port} is open.`,
    timeout: `No answer within ${LIMIT_S} s.`,
    unreachable: text,
  }
  const said = status ? `${path} answers ${status}.` : (texts[code] ?? 'Its answer is not HTTP.')
  return { isUp: code === 'ok', text: said, at }
}
