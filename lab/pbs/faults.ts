/** The faults of the simulated backup server. */
import type { FaultSwitch } from '../faults/targets.ts'
import { type PbsWorld, setGarbage } from './world.ts'

const toggle = (title: string, set: (isOn: boolean) => void): FaultSwitch => ({
  title,
  targets: () => [],
  on: () => set(true),
  off: () => set(false),
})

export const pbsFaults = (world: PbsWorld): Record<string, FaultSwitch> => {
  const main = world.stores[0]!
  const usual = main.used
  const jobOf = (kind: string) => world.jobs.find((job) => job.kind === kind)!
  return {
    'pbs-down': toggle('The backup server is off. Reported after three minutes.', (isOn) => {
      world.isOff = isOn
    }),
    'pbs-token-revoked': toggle('The backup server refuses the token of Jarvis.', (isOn) => {
      world.isRevoked = isOn
    }),
    'pbs-datastore-full': toggle(
      'A datastore of the backup server is nearly full. Garbage collection frees it.',
      (isOn) => {
        setGarbage(main, isOn ? Math.round(main.total * 0.97) - usual : 0)
      },
    ),
    'pbs-verify-fails': toggle(
      'A backup has a damaged chunk. Switch this off, then press Verify again.',
      (isOn) => {
        const all = main.groups.flatMap(({ snapshots }) => snapshots)
        for (const one of all) one.isDamaged = isOn && one === all[0]
        if (!isOn) return
        const task = world.startTask('verify', main.name)
        Object.assign(task, { end: world.now(), status: world.verify(all.slice(0, 1)) })
      },
    ),
    'pbs-sync-fails': toggle('The sync job fails. Switch this off, then run the job.', (isOn) => {
      jobOf('sync').error = isOn ? 'sync failed with some errors.' : undefined
      if (isOn) world.startJob(jobOf('sync')).finish()
    }),
  }
}
