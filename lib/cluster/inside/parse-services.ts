/** Reads the part `services` of a look. The clock of a guest may be wrong, so only ages are taken from it. */

import { harmless, nameOf } from '../../base/sanitize.ts'
import { INSTALLS_S } from './activity.ts'
import type { ExaminedService, FoldedLogLine, Inside, ServiceOwner } from './types.ts'
import {
  hasEndedByItself,
  hasNeverRun,
  propertiesOf,
  wasLeftOut,
  wasSignalled,
  wasSkipped,
} from './unit-properties.ts'
import { parseUpgrades } from './upgrades.ts'

/** USER_HZ is 100 on every architecture that Proxmox runs on. */
const TICK_MS = 10

/** Turns a time of the guest (ms) into one of Jarvis; undefined if either is unknown. */
export type ToOwnTime = (ms: number) => number | undefined

/** `at`: when the look began (ms). The line `now` has the time of the guest. */
export const clockIn = (text: string, at: number): ToOwnTime => {
  const now = Number(/^now (\d{1,11})$/m.exec(text)?.[1]) * 1000
  return (ms) => (ms > 0 && now > 0 ? at - Math.max(0, now - ms) : undefined)
}

const newest = (times: readonly number[]): number => Math.max(0, ...times.filter(Number.isFinite))

const valuesOf = (text: string, word: string): string[] =>
  [...text.matchAll(new RegExp(`^${word} (.*)$`, 'gm'))].map(([, value = '']) => value)

const processesIn = (block: string): ExaminedService['processes'] => {
  const figures = /^processes((?: \d{1,20}){5})$/m.exec(block)?.[1]
  if (!figures) return undefined
  const [count = 0, frozen = 0, active = 0, ticks = 0, bytes = 0] = figures
    .trim()
    .split(' ')
    .map(Number)
  return { count, frozen, active, cpuMs: ticks * TICK_MS, bytes }
}

/** A socket fails with the service that it starts, so it is never to blame for that service. */
const listNeeds = (block: string): string[] =>
  valuesOf(block, 'needs').filter((line) => !line.includes('.socket '))

/** A service that is merely inactive may be a job that has done its work. */
const unmetNeedsIn = (block: string): string[] =>
  listNeeds(block).flatMap((line) => {
    const [name = '', state] = line.split(' ')
    const isUnmet = state === 'failed' || (state === 'inactive' && !name.endsWith('.service'))
    return isUnmet ? nameOf(name.replaceAll('\\x2d', '-')) : []
  })

const MOST_LINES = 120

/** The journal and files give seconds since 1970, and Docker gives ISO 8601. */
const parseTime = (text: string): number => Number(text) * 1000 || Date.parse(text)

const parseLog = (block: string, toOwnTime: ToOwnTime): FoldedLogLine[] =>
  [...block.matchAll(/^(?:log|said (\S{1,40}) (\S{1,40})) (.+)$/gm)]
    .slice(-MOST_LINES)
    .map(([, first = '', last = '', text]) => ({
      text: harmless(text, 500),
      firstAt: toOwnTime(parseTime(first)),
      lastAt: toOwnTime(parseTime(last)),
    }))

type IsOwnPort = (service: ServiceOwner, port: number) => boolean

const serviceIn = (
  block: string,
  toOwnTime: ToOwnTime,
  isOwnPort: IsOwnPort,
): ExaminedService[] => {
  const [, kind, name] = /^(unit|container):([\w@.:\\-]{1,128})\n/.exec(block) ?? []
  if (!name) return []
  const owner = { kind: kind as ServiceOwner['kind'], name }
  const run = newest(valuesOf(block, 'started').map(Date.parse))
  return [
    {
      ...owner,
      isMissing: /^missing$/m.test(block),
      isInvalid: /^invalid$/m.test(block),
      hasEndedByItself: hasEndedByItself(propertiesOf(block)),
      wasSignalled: wasSignalled(propertiesOf(block)),
      startsOnDemand: /^(?:TriggeredBy=.|Type=dbus)/m.test(block),
      hasNeverRun: hasNeverRun(propertiesOf(block)),
      wasLeftOut: wasLeftOut(propertiesOf(block)),
      wasSkipped: wasSkipped(propertiesOf(block)),
      folder: /^WorkingDirectory=(\/[\w./@-]{1,120})$/m.exec(block)?.[1],
      run,
      startedAt: toOwnTime(run),
      processes: processesIn(block),
      queuedPorts: valuesOf(block, 'queued')
        .map((port) => Number.parseInt(port, 16))
        .filter((port) => isOwnPort(owner, port)),
      unmetNeeds: unmetNeedsIn(block).slice(0, 5),
      ...(valuesOf(block, 'needs').some((line) => line.endsWith(' failed')) && {
        hasFailedNeed: true,
      }),
      ...(/^UnitFileState=disabled$/m.test(block) && { isDisabled: true }),
      ...(/^Finished=yes$/m.test(block) && { hasFinished: true }),
      ...(/^UnitFileState=masked/m.test(block) && { isMasked: true }),
      runningNeeds: listNeeds(block).flatMap(
        (line) => /^(\S{1,128}) active$/.exec(line)?.[1] ?? [],
      ),
      crashes: valuesOf(block, 'crashed').map((line) => ({
        at: toOwnTime(Number.parseFloat(line) * 1000) ?? 0,
        isOutOfMemory: line.endsWith(' oom-kill'),
      })),
      log: parseLog(block, toOwnTime),
    },
  ]
}

export const parseServices = (
  text: string,
  at: number,
  isOwnPort: IsOwnPort,
): NonNullable<Inside['examined']> => {
  const [head = '', ...blocks] = text.split(/^service /m)
  const toOwnTime = clockIn(head, at)
  return {
    updatedAt: toOwnTime(newest(valuesOf(head, 'updated').map(Number)) * 1000),
    isInstalling: valuesOf(head, 'installing').some((age) => Number(age) < INSTALLS_S),
    upgrades: parseUpgrades(head, toOwnTime),
    services: blocks.slice(0, 20).flatMap((block) => serviceIn(block, toOwnTime, isOwnPort)),
  }
}
