import * as z from 'zod'
import { messageOf } from '../../base/errors.ts'
import { count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import { keepWaiting } from '../../jobs/updates/looks.ts'
import { refreshWaiting } from '../../jobs/updates/manager.ts'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { vmidInput } from '../guests/target.ts'
import { reachGuest } from '../inside/reach.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { clusterJobsOf } from '../start-job.ts'

export const guestPackagesRefresh = defineActionTool({
  name: 'guest_packages_refresh',
  title: 'Refresh the package lists of a guest',
  description:
    'Refreshes the package lists of a guest and installs nothing, so that the confirmation of its update names what will change.',
  topic: 'guests',
  proof: 'the guest has listed the packages that wait',
  idempotent: true,
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'it writes only the lists of packages' },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
  },
  words: {
    action: 'Refresh the package lists of {label}',
    button: 'Refresh',
    noun: 'Refresh of the package lists',
    doing: 'being asked for its updates',
  },
  tasks: [],
  input: () => z.strictObject({ vmid: vmidInput }),
  // The guest itself stays free for its repairs and for the update that follows.
  key: ({ vmid }) => keyOf('updates', `lists-${vmid}`),
  async prepare(context, { vmid }): Promise<PreparedAction> {
    const { ref, label, fingerprint } = await reachGuest(context, vmid)
    const { clusterJobs, site } = clusterJobsOf(context)
    const where = { site: site.id, vmid }
    const refresh = async (): Promise<WriteOutcome> => {
      const at = context.clock.now()
      const found = await refreshWaiting(site, ref, label)
      keepWaiting(clusterJobs.looks, where, 'packages', { at, found })
      site.forgetUpdates(vmid)
      return { result: 'ok' }
    }
    return {
      label,
      targets: [],
      fingerprint,
      plan: {
        before: `The package lists of ${label} may be old.`,
        calls: ['apt-get update, or apk update'],
        expected: 'It is known which updates wait.',
        isHarmless: true,
        undo: 'nothing to undo',
      },
      whyNot: undefined,
      interruptsNothing: true,
      run: async () => ({
        outcome: refresh().catch(
          (thrown): WriteOutcome => ({ result: 'failed', text: harmless(messageOf(thrown), 300) }),
        ),
      }),
      async readBack(since) {
        const { at = 0, found } = clusterJobs.looks.of(where, 'packages') ?? {}
        return found && at >= since
          ? { asExpected: true, text: `${label} has ${count(found.packages.length, 'update')}.` }
          : { asExpected: false, text: `The package lists of ${label} are as they were.` }
      },
    }
  },
})
