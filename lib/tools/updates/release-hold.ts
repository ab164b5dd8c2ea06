/** The tool that lets updates install a version again that was taken back. */
import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { someOf } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import { causeIn } from '../../jobs/steps/detached.ts'
import { RELEASE } from '../../jobs/versions/packages/apt-scripts.ts'
import { dropHolds, type Hold, listHolds } from '../../jobs/versions/packages/holds.ts'
import { toPins } from '../../jobs/versions/packages/packages.ts'
import { defineActionTool, type PreparedAction, refusal } from '../define-tool.ts'
import { vmidInput } from '../guests/target.ts'
import { reachGuest } from '../inside/reach.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { clusterJobsOf } from '../start-job.ts'

export const guestVersionRelease = defineActionTool({
  name: 'guest_version_release',
  title: 'Release a held version',
  description: 'Releases the versions that a job of change_revert holds.',
  topic: 'guests',
  proof: 'the guest has deleted its pins, and Jarvis holds the versions no longer',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'the next update installs a version that has failed',
    },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
  },
  words: {
    action: 'Release the held versions of {label}',
    button: 'Release',
    noun: 'Release of held versions',
    doing: 'having its versions released',
  },
  tasks: [],
  input: () => z.strictObject({ vmid: vmidInput, job: z.int().min(1) }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, job }): Promise<PreparedAction> {
    const { label, fingerprint, run } = await reachGuest(context, vmid)
    const { clusterJobs, site } = clusterJobsOf(context)
    const { looks, jobs } = clusterJobs
    const where = { site: site.id, vmid }
    const isChosen = (hold: Hold): boolean => hold.job === job
    const holds = listHolds(looks, where).filter(isChosen)
    if (holds.length === 0)
      throw refusal('state', 'conflict', `Job ${job} holds no version in ${label}.`)
    const names = someOf(holds.map(({ name, version }) => harmless(`${name} ${version}`)))
    const release = async (): Promise<WriteOutcome> => {
      const { code, stderr } = await run({
        script: RELEASE,
        args: toPins(holds),
        timeoutMs: seconds(20),
      })
      if (code !== 0) return { result: 'failed', text: causeIn(stderr) }
      dropHolds(looks, where, isChosen)
      site.forgetUpdates(vmid)
      return { result: 'ok' }
    }
    return {
      label,
      targets: [],
      fingerprint: `${fingerprint}|${names}`,
      plan: {
        before: `Job ${job} reverted ${names} in ${label}.`,
        calls: toPins(holds).map((pin) => `delete the apt pin of ${pin}`),
        expected: `The next update of ${label} may install ${names} again. Nothing is installed now.`,
        isHarmless: true,
        undo: 'revert the version again after its update',
      },
      whyNot: jobs.find(job)?.state === 'running' ? `Job ${job} is still running.` : undefined,
      interruptsNothing: true,
      run: async () => ({ outcome: Promise.resolve(await release()) }),
      readBack: async () =>
        listHolds(looks, where).some(isChosen)
          ? { asExpected: false, text: `${label} still holds ${names}.` }
          : { asExpected: true, text: `${label} no longer holds ${names}.` },
    }
  },
})
