/** Reads `rc-status --all --format ini`. Services get the names that they would have in systemd. */
import type { GuestUnit } from './types.ts'

type Service = { name: string; state: string; isDefault: boolean }

const servicesIn = (text: string): Service[] =>
  text.split(/^\[/m).flatMap((runlevel) =>
    [...runlevel.matchAll(/^([a-zA-Z0-9][\w@.:-]{0,119}) = +([a-z]+)/gm)].map(
      ([, name, state = '']) => ({
        name: `${name}.service`,
        state,
        isDefault: runlevel.startsWith('default]'),
      }),
    ),
  )

/** `unsupervised`: its supervise-daemon has died. `inactive`: it waits, as for a network. */
const FAILED = ['crashed', 'failed', 'unsupervised']
const CHANGING = ['starting', 'stopping', 'inactive', 'scheduled']

export const findStrangeService = (text: string): string | undefined => {
  const known = ['started', 'stopped', ...FAILED, ...CHANGING]
  const strange = servicesIn(text).find(({ state }) => !known.includes(state))
  return strange && `${strange.name} = ${strange.state}`
}

export const parseOpenRcUnits = (text: string): GuestUnit[] =>
  servicesIn(text).flatMap(({ name, state, isDefault }): GuestUnit | [] => {
    if (state === 'started') return { name, state: 'active' }
    if (CHANGING.includes(state)) return { name, state: 'activating' }
    if (!isDefault || !FAILED.includes(state)) return []
    const end = { result: state, status: 0, isOneShot: false, isEnabled: true }
    return { name, state: 'failed', end }
  })

/**
 * At the end of a boot OpenRC forgets which services failed to start (clean_failed in rc.c). They are
 * then stopped, like those that a person has stopped.
 */
export const parseStoppedUnits = (text: string): string[] =>
  /^booted$/m.test(text)
    ? servicesIn(text)
        .filter(({ state, isDefault }) => isDefault && state === 'stopped')
        .map(({ name }) => name)
    : []
