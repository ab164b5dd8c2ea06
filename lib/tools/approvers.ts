/** Which person may approve which request: by role, and by when the login was made. */
import type { AppError } from '../base/errors.ts'
import type { Requester } from '../base/requester.ts'
import type { Approval } from '../safety/approvals.ts'
import { refusal } from './define-tool.ts'
import { scopeFor, toolNamed } from './registry.ts'

/** A confirmed login of a person. It decides only about approvals with a higher id. */
export type Approver = Requester & { approvesAfter: number }

/** Throws `forbidden` for machines, and for people who may only look. */
export const requireDecider = ({ kind, name, scope }: Requester): void => {
  if (kind !== 'person')
    throw refusal('approval', 'forbidden', 'Only a person can approve or deny requests.')
  if (scope === 'view')
    throw refusal(
      'scope',
      'forbidden',
      `${name} has the role view and can only look.`,
      'An admin can change the role under Settings, Access, Users.',
    )
}

/** The role that a person needs to approve a request. */
export const roleToApprove = ({
  tool,
  typed,
  plan,
}: Pick<Approval, 'tool'> & Partial<Approval>) => {
  const known = toolNamed(tool)
  const isForOperators = known && (known.rules.approver === 'operate' || plan?.needsOnlyOperate)
  const isForAdmins = !isForOperators || typed !== undefined || plan?.needsAdmin
  return isForAdmins || scopeFor(known) === 'admin' ? 'admin' : 'operate'
}

export const hasRoleToApprove = (
  approval: Pick<Approval, 'tool' | 'typed' | 'plan'>,
  { scope }: Requester,
): boolean => scope === 'admin' || scope === roleToApprove(approval)

/** The error if this person may not approve the request; undefined if they may. */
export const whyNotApprove = (
  approval: Pick<Approval, 'id' | 'tool' | 'typed' | 'label' | 'plan'>,
  { name, scope, approvesAfter }: Approver,
): AppError | undefined => {
  const role = roleToApprove(approval)
  if (scope !== 'admin' && scope !== role)
    return refusal(
      'scope',
      'forbidden',
      `Only a person with the role ${role} can approve this.`,
      `It waits for one. ${name} has the role ${scope}.`,
    )
  if (approval.id > approvesAfter) return undefined
  return refusal(
    'approval',
    'forbidden',
    `This was requested before ${name} could approve anything.`,
    'Deny it and request it again, or leave it to somebody else.',
  )
}
