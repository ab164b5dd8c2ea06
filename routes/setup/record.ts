/** Writes what the set-up has done into the audit log. */
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import type { SetupStep } from '../../lib/startup/setup/plan.ts'
import type { Wizard } from '../../lib/startup/setup/wizard/wizard.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import type { Ctx } from '../http/respond.ts'

const siteOf = (wizard: Wizard): { site?: string } => {
  const { site } = wizard.values()
  return site ? { site: site.id ?? DEFAULT_SITE } : {}
}

export const recordCommands = (
  c: Ctx,
  app: AppContext,
  wizard: Wizard,
  steps: SetupStep[],
  isDone: boolean,
): void => {
  const lines = steps.map(({ command }) => command).join('\n')
  record(c, app, 'setup.carry-out', isDone ? 'done' : 'refused', { lines, ...siteOf(wizard) })
}

export const recordWrite = (
  c: Ctx,
  app: AppContext,
  wizard: Wizard,
  consents: string[] = [],
): void => {
  const { site, ssh } = wizard.values()
  const keys = [...(ssh?.confirmed ?? [])].map(([node, key]) => `${node} ${key.fingerprint}`)
  const details: Record<string, string> = { ...siteOf(wizard), file: app.config.file ?? '' }
  if (keys.length > 0) details.hostKeys = keys.join(', ')
  if (consents.length > 0) details.consents = consents.join(', ')
  record(c, app, site?.isNew ? 'site.add' : 'setup.write', 'done', details)
}
