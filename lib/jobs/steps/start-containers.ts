/** Starts the Docker containers that ran before a rollback, also those without a restart policy. */

import { minutes, seconds, sleep } from '../../base/clock.ts'
import { someOf } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { isMissed } from '../../cluster/inside/faults.ts'
import { IS_HOME_ASSISTANT_OS } from '../../cluster/inside/home-assistant.ts'
import { parseLook } from '../../cluster/inside/parse.ts'
import { LOOK } from '../../cluster/inside/script.ts'
import type { GuestContainer, Inside } from '../../cluster/inside/types.ts'
import { guestScript, runOn } from '../../cluster/machine.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import { watchBoot } from './boot.ts'
import type { JobSite } from './types.ts'

/** Its arguments are containers. */
export const START = guestScript(
  'updates-start',
  `if ${IS_HOME_ASSISTANT_OS}; then exit; fi
timeout -s KILL 40 docker start "$@"`,
)

/** A guest checks its file systems, and systemd waits up to two minutes for the network. */
const STANDSTILL_MS = minutes(5)
/** A guest on a busy node gets this long, if its boot goes on. */
const SLOW_BOOT_MS = minutes(30)
const PAUSE_MS = seconds(5)
/** A container may end because another one, which it needs, is not up yet. */
const MOST_STARTS = 3

/** Names the containers that should run, by the last look. `earlier` names services that ran before an update. */
export const listWantedContainers = (
  site: JobSite,
  vmid: Vmid,
  earlier: readonly string[] = [],
): string[] =>
  (site.insideOf(keyOf('guest', vmid))?.containers ?? [])
    .filter(
      (one) =>
        one.state === 'running' ||
        one.state === 'restarting' ||
        isMissed(one) ||
        (earlier.includes(one.name) && !one.end?.isByHand),
    )
    .map(({ name }) => name)

const hasSlowDocker = (inside: Inside): boolean =>
  inside.incomplete?.includes('containers') ?? false

/** Returns the last look, and undefined if the guest does not answer. */
const awaitDocker = async (
  site: JobSite,
  signal: AbortSignal,
  ref: GuestRef,
): Promise<Inside | undefined> => {
  const end = site.clock.monotonic() + SLOW_BOOT_MS
  const measureStandstill = watchBoot(site, ref.vmid)
  while (true) {
    const inside = await runOn(site.ssh, ref, { script: LOOK, signal })
      .then(({ stdout }) => parseLook(stdout, site.clock.now()))
      .catch(() => undefined)
    if (inside?.containers && !hasSlowDocker(inside)) return inside
    // A failed reading of Proxmox proves no standstill.
    const stillMs = await measureStandstill(inside).catch(() => 0)
    if (stillMs > STANDSTILL_MS || site.clock.monotonic() > end) return inside
    await sleep(site.clock, PAUSE_MS, signal)
  }
}

/** `text` holds sentences about what was seen, and is empty without containers. `isDown`: one is seen not to run. */
export type Started = { text: string; isDown: boolean; running?: string[] }

/** Waits for the boot of the guest, and can be repeated. */
export const startContainers = async (
  site: JobSite,
  signal: AbortSignal,
  ref: GuestRef,
  names: readonly string[],
): Promise<Started> => {
  if (names.length === 0) return { text: '', isDown: false }
  for (let starts = 0; ; starts++) {
    const inside = await awaitDocker(site, signal, ref)
    if (!inside || hasSlowDocker(inside)) {
      // A start has more time than a list, and leaves a running container alone.
      if (inside && starts === 0)
        await runOn(site.ssh, ref, { script: START, args: names, signal }).catch(() => undefined)
      const text = inside
        ? `Docker has not answered in time. Jarvis has asked it to start these containers, but cannot tell whether they run: ${someOf(names)}.`
        : `The guest has not answered, so Jarvis cannot tell whether these containers run: ${someOf(names)}.`
      return { text, isDown: false }
    }
    // A start would wake a Docker that its owner has stopped.
    if (!inside.containers) {
      const text = `Docker does not run, so Jarvis has not started these containers: ${someOf(names)}.`
      return { text, isDown: true }
    }
    const wanted = inside.containers.filter(({ name }) => names.includes(name))
    // A container that has ended well after its start has done its work, and must not do it twice.
    const down = wanted
      .filter(({ state, exitCode }) => state !== 'running' && (starts === 0 || exitCode !== 0))
      .map(({ name }) => name)
    if (down.length === 0 || starts === MOST_STARTS) return describeStart(names, wanted, down)
    await runOn(site.ssh, ref, { script: START, args: down, signal }).catch(() => undefined)
    await sleep(site.clock, PAUSE_MS, signal)
  }
}

const describeStart = (
  names: readonly string[],
  found: readonly GuestContainer[],
  down: readonly string[],
): Started => {
  const running = found.filter(({ state }) => state === 'running').map(({ name }) => name)
  const missing = names.filter((name) => !found.some((one) => one.name === name))
  const sentences: string[] = []
  if (down.length > 0) sentences.push(`These containers do not start: ${someOf(down)}.`)
  if (running.length > 0) sentences.push(`These containers run again: ${someOf(running)}.`)
  if (missing.length > 0)
    sentences.push(`These containers do not exist in that state: ${someOf(missing)}.`)
  return { text: sentences.join(' '), isDown: down.length > 0, running }
}
