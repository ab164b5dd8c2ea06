/** The kind that changes nothing, so that the job only restarts and judges an application. */
import type { Start, TrialKind } from './types.ts'

export const restartKind: TrialKind<string> = {
  plan: async ({ restart }) =>
    restart && {
      part: restart.id,
      title: `Restart ${restart.name}`,
      summary: '',
      calls: restart.services.toReversed().map(({ name }) => `restart ${name}`),
      // An application lists its databases last, and they must come up first.
      starts: restart.services.toReversed().map((one): Start => ({ ...one, how: 'restart' })),
    },
}
