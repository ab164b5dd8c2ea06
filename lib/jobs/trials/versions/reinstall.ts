/** The kind that installs packages once more, or finishes an interrupted installation. Damaged files are not kept, so it has no undo. */
import { AppError } from '../../../base/errors.ts'
import { someOf } from '../../../base/format.ts'
import { follow, newRunName } from '../../steps/detached.ts'
import { once } from '../../steps/step.ts'
import { RUN } from '../../updates/scripts.ts'
import { planReinstall, toAptArguments } from '../../versions/packages/packages.ts'
import { requireReplaceable } from '../node/access.ts'
import type { PlannedPart, TrialKind } from '../types.ts'
import { askIn } from './plan.ts'

const FINISH: PlannedPart<string[]> = {
  part: ['finish'],
  title: 'Finish the interrupted installation',
  button: 'Finish',
  summary:
    'Jarvis lets dpkg and apt finish their work. It keeps your configuration files, and removes no package.',
  calls: ['dpkg --configure -a', 'apt-get --fix-broken --no-remove install'],
  starts: [],
  warnings: ['The packages may restart their services.'],
}

/** Its part has the arguments for the run of apt. */
export const reinstallKind: TrialKind<string[]> = {
  async plan(request) {
    const { reinstall, packages = [] } = request
    if (!reinstall) return undefined
    if (packages.length === 0) return FINISH
    const apt = await planReinstall(askIn(request), packages)
    requireReplaceable(request, apt.packages)
    return {
      ...FINISH,
      part: toAptArguments(apt),
      title: `Reinstall ${someOf(packages)}`,
      button: 'Reinstall',
      summary: 'Jarvis installs the same version again, and keeps your configuration files.',
      calls: [`apt-get install ${apt.words.join(' ')}`],
      goes: 'Any patch of its program files is lost',
    }
  },
  async change({ site, step, guest }, args) {
    const name = await once(step, 'name of the run', async () => newRunName())
    const { code, cause } = await follow(site, step, guest.ref, { script: RUN, name, args })
    if (code !== 0) throw new AppError('failed', `The installation has failed: ${cause}`)
  },
}
