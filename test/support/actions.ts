/** Callers for the tests of the tools, and a person who confirms approvals. */

import type { Requester } from '../../lib/base/requester.ts'
import type { Approver } from '../../lib/tools/approvers.ts'
import type { Plan } from '../../lib/tools/define-tool.ts'
import { alice } from './cast.ts'
import type { TestJarvis } from './test-jarvis.ts'

export const butler: Requester = {
  kind: 'machine',
  name: 'butler',
  scope: 'operate',
  from: '192.168.1.9',
  token: { id: '7' },
}
export const person: Approver = {
  kind: 'person',
  name: alice.name,
  scope: 'admin',
  from: '192.168.1.20',
  approvesAfter: 0,
}

type How = { as?: Requester; patienceMs?: number }

/** Calls a tool as the butler, unless another caller is given. */
export const call = (
  { tools }: TestJarvis,
  tool: string,
  args: unknown,
  { as = butler, patienceMs }: How = {},
) => tools.call({ tool, args, caller: as, waitMs: patienceMs })

/** Opens the card of a request and confirms it. */
export const allow = async ({ tools }: TestJarvis, id: number, typed?: string) => {
  const { approval, nonce } = await tools.open(id, { account: alice.name, session: 'desk' })
  return tools.confirm(
    approval.id,
    { caller: person, session: 'desk' },
    { nonce, hash: approval.hash, typed },
  )
}

/** Calls a tool, and confirms the approval if one is needed. */
export const callAllowed = async (
  jarvis: TestJarvis,
  tool: string,
  args: unknown,
  typed?: string,
) => {
  const asked = await call(jarvis, tool, args)
  return asked.approval ? allow(jarvis, asked.approval.id, typed) : asked
}

/** The pre-checks and the warnings of a plan, one on each line. */
export const findingsOf = ({ checked = [], warnings = [] }: Partial<Plan> = {}): string =>
  [...checked, ...warnings.map((warning) => `CAREFUL: ${warning}`)].join('\n')
