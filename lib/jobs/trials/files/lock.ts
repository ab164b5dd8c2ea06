/** The kind for a lock file that a crash has left behind. */

import { basename } from 'node:path'
import { someOf } from '../../../base/format.ts'
import { isPlainPath } from '../../../base/sanitize.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { locateKept } from '../home-assistant/supervisor.ts'
import { refuse, refuseFor, runScript } from '../run.ts'
import type { TrialKind, TrialRun } from '../types.ts'
import { FIND_LOCK, MOVE_LOCK } from './lock-scripts.ts'

/** `inner` is the path under which the service sees the file. */
type Lock = { path: string; inner: string }

/** A log can name any file, so only such names count. */
const LOCK_NAME = /(?:^|[._-])(?:lock|lck|pid)(?:_?file)?$/i

const plan: TrialKind<Lock>['plan'] = async (request) => {
  const { site, guest, service } = request
  const name = request.lock?.replace(/^\.\//, '')
  if (name === undefined) return undefined
  if (!service) throw refuse('service', 'Name the service that the lock file keeps from starting.')
  if (!LOCK_NAME.test(basename(name)) || !isPlainPath(name.replace(/^\/?/, '/')))
    throw refuseFor('no-lock', name)
  const known = site.changes
    .surveyOf(machineKey(guest.ref))
    ?.services.find((one) => one.name === service.name)
  const roots = (known?.roots ?? []).map(({ path }) => path)
  const output = await runScript(request, FIND_LOCK, [name, service.kind, service.name, ...roots])
  const found = new Map<string, Lock>()
  for (const [, path = '', inner = ''] of output.matchAll(/^found (.+?) (\/.+)$/gm))
    if (isPlainPath(path) && isPlainPath(inner))
      found.set(path, { path, inner: service.kind === 'unit' ? path : inner })
  const [lock, other] = found.values()
  const place = service.kind === 'unit' ? 'folders' : 'volumes'
  if (!lock)
    throw refuse('not-found', `Jarvis finds no file ${name} in the ${place} of ${service.name}.`)
  if (other)
    throw refuse(
      'ambiguous',
      `Several files have this name: ${someOf([...found.keys()])}. Give the whole path.`,
    )
  const checked = await runScript(request, MOVE_LOCK, ['check', lock.path, lock.inner])
  return {
    part: lock,
    title: `Set aside the lock file ${basename(lock.path)}`,
    summary: `No running process in the guest holds ${lock.path}, so Jarvis moves it to ${locateKept(request)}.`,
    calls: [`move ${lock.path} to ${locateKept(request)}`],
    starts: [],
    takesBack: [],
    isLeftFromBoot: /^before-boot$/m.test(checked),
  }
}

const locateCopy = ({ folder }: TrialRun, { path }: Lock): string => `${folder}/lock${path}`

const move = async (verb: string, run: TrialRun, lock: Lock): Promise<undefined> => {
  await runScript(run, MOVE_LOCK, [verb, lock.path, lock.inner, locateCopy(run, lock)])
}

export const lockKind: TrialKind<Lock> = {
  plan,
  async keep(run, lock) {
    await move('keep', run, lock)
    return `The lock file is kept as ${locateCopy(run, lock)}.`
  },
  change: (run, lock) => move('remove', run, lock),
  undo: (run, lock) => move('return', run, lock),
}
