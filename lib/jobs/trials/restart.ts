/** The kind that changes nothing, so that the job only restarts and judges an application. */
import { judgeService } from '../../cluster/applications/state.ts'
import { machineKey } from '../../cluster/machine.ts'
import { CHECK, KEEP, RESULT, type ServiceStart, START, type TrialKind } from './types.ts'

const DOCKER: ServiceStart = { kind: 'unit', name: 'docker.service', how: 'restart' }

export const restartKind: TrialKind<string> = {
  steps: () => ({
    [KEEP]: { title: 'Note what works' },
    [START]: { title: 'Restart the services' },
    [CHECK]: {},
    [RESULT]: {},
  }),
  async plan({ restart, viaDocker }) {
    if (!restart) return undefined
    // An application lists its databases last, and they must come up first.
    const own = restart.services
      .toReversed()
      .map((one): ServiceStart => ({ ...one, how: viaDocker ? 'none' : 'restart' }))
    const starts = viaDocker ? [DOCKER, ...own] : own
    return {
      part: restart.id,
      title: `Restart ${viaDocker ? 'Docker' : restart.name}`,
      summary: '',
      calls: starts.filter(({ how }) => how === 'restart').map(({ name }) => `restart ${name}`),
      starts,
    }
  },
  // Pages show the last look, which would call a started application stopped until the verdict.
  async readBack({ site, guest }, _id, { restarted }) {
    const key = machineKey(guest.ref)
    const seemsStopped = (): boolean =>
      restarted.some((one) => judgeService(one, site.insideOf(key)) === 'stopped')
    if (seemsStopped()) await site.lookAgain(key)
    // The first call may only have joined a look from before the start.
    if (seemsStopped()) await site.lookAgain(key)
    return []
  },
}
