/** Shows a file that was read again on the card of an apply, of a retry or of an agent's task. */
import { createHash } from 'node:crypto'
import type { Environment } from '../../workspaces/environments/build/store.ts'
import type { Reread } from '../../workspaces/environments/changed-file.ts'
import { onlyNew } from '../../workspaces/environments/files/applying.ts'
import type { SettingDiff } from '../../workspaces/environments/files/differences.ts'
import { secretPartsOf } from '../../workspaces/environments/files/red-parts.ts'
import type { Plan, PreparedAction, ToolContext } from '../define-tool.ts'
import { minimumFor, unreviewedListing } from './create.ts'
import { scriptListings } from './listings.ts'

/** The text of a script or a file has a listing of its own. */
const LONG = /\.(run|content)$/

const describeDifference = ({ setting, before, after }: SettingDiff): string => {
  const sign = before === undefined ? '+' : after === undefined ? '-' : '~'
  const values = LONG.test(setting) ? [] : [before, after].filter((value) => value !== undefined)
  return `${sign} ${setting} ${values.join(' → ')}`.trim()
}

type Reviewed = Pick<PreparedAction, 'minimum' | 'fingerprint'> & { plan: Partial<Plan> }

/** What a card shows of a file that was read again, and the approval that it needs. */
export const reviewChanges = (
  context: ToolContext,
  environment: Environment,
  reread: Reread,
): Reviewed => {
  const { settings, changes, unreviewed, redParts } = reread
  const secrets = secretPartsOf(settings).map(({ setting }) => setting)
  const lines = changes.map(describeDifference)
  return {
    minimum: minimumFor(redParts),
    fingerprint: createHash('sha256')
      .update(JSON.stringify([settings, unreviewed]))
      .digest('hex'),
    plan: {
      needsAdmin: redParts.some(({ setting }) => secrets.includes(setting)),
      warnings: redParts
        .slice(unreviewed.length)
        .map(({ setting, reason }) => `${setting}: ${reason}`),
      listings: [
        ...unreviewed.map((change) => unreviewedListing(context, change)),
        ...(lines.length > 0 ? [{ title: 'Changes', lines, isDiff: true }] : []),
        ...scriptListings(onlyNew(environment.settings, settings)),
      ],
    },
  }
}
