/** Home Assistant's Supervisor creates, starts, updates and removes all containers of its guest. */
import type { Inside, ServiceOwner, Supervised, Supervisor, SupervisorWork } from './types.ts'

export const SUPERVISOR_CONTAINER = 'hassio_supervisor'

export const hasSupervisor = (containers: readonly { name: string }[] | undefined): boolean =>
  containers?.some(({ name }) => name === SUPERVISOR_CONTAINER) === true

export const UPDATES_ITSELF =
  'Home Assistant updates itself and its containers. Its updates are under Settings in Home Assistant.'

export const CORE = 'homeassistant'
export const SUPERVISOR_DATA = '/mnt/data/supervisor'

/** The program is tested first, because /mnt/data may be a share that hangs in any other guest. */
export const IS_HOME_ASSISTANT_OS = `command -v ha >/dev/null && [ -d ${SUPERVISOR_DATA} ]`

/** The Supervisor has renamed the containers of add-ons from `addon_*` to `app_*`. */
export const findSlug = (container: string): string | undefined =>
  /^(?:addon|app)_(\w[\w.-]*)$/.exec(container)?.[1]

export const isCoreOrAddOn = (container: string): boolean =>
  container === CORE || findSlug(container) !== undefined

/** The units of Home Assistant OS and the plug-ins of its Supervisor are nobody's applications. */
export const isPlumbing = ({ kind, name }: ServiceOwner, { supervisor }: Inside): boolean =>
  supervisor !== undefined && (kind === 'unit' || /^(?:hassio|(?:addon|app)_builder)_/.test(name))

export const findSupervised = (
  supervisor: Supervisor | undefined,
  container: string,
): Supervised | undefined =>
  isCoreOrAddOn(container)
    ? supervisor?.applications.find(({ slug }) => slug === findSlug(container))
    : undefined

export const findMode = (
  container: string,
  { supervisor }: Pick<Inside, 'supervisor'>,
): Supervisor['mode'] => (container === CORE ? supervisor?.mode : undefined)

/** Returns the work of the Supervisor that concerns this container. */
export const findWork = (
  supervisor: Supervisor | undefined,
  container: string,
): SupervisorWork['is'] | undefined => {
  const own = findSlug(container) ?? container
  const all = (supervisor?.work ?? []).filter(({ on = own }) => on === own)
  return (all.find(({ is }) => is !== 'start') ?? all[0])?.is
}

export const WORK_WORDS: Record<SupervisorWork['is'], string> = {
  migration: 'migrating its database',
  backup: 'making a backup',
  restore: 'restoring a backup',
  update: 'installing an update',
  start: 'starting or stopping this application',
}

/** Core also passes its check in recovery mode and in safe mode, so a look after `passedAt` (ms) has to confirm it. */
export const isCoreInDoubt = (inside: Inside | undefined, passedAt: number): boolean => {
  if (!inside?.supervisor) return false
  const { mode = 'normal' } = inside.supervisor
  return inside.at < passedAt || mode !== 'normal' || findWork(inside.supervisor, CORE) === 'start'
}
