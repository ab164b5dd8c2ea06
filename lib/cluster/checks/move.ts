/** Gives a check the new address of its guest, or the new port of its service. Pure. */
import type { CheckDefinition } from '../../base/config/checks.ts'
import type { Check } from './types.ts'

/** A check of a host name follows its DNS record, and only the owner edits jarvis.yaml. */
export const isMovable = ({ origin, host }: Check, from: string | undefined): boolean =>
  origin === 'added' && host !== undefined && host === from

const PLACES = ['http', 'tcp', 'ping', 'certificate', 'server', 'connectTo'] as const

export const moveCheck = (check: Check, to: string): CheckDefinition => {
  const { type, host = '', port, origin, lacksSecrets, ...definition } = check
  for (const key of PLACES) {
    const place = definition[key]
    if (place) definition[key] = place.replace(host, to)
  }
  return definition
}

export const moveToPort = (check: Check, to: number): CheckDefinition => {
  const definition = moveCheck(check, check.host ?? '')
  if (definition.http) definition.http = Object.assign(new URL(definition.http), { port: to }).href
  for (const key of ['tcp', 'certificate', 'server'] as const) {
    const place = definition[key]
    if (place) definition[key] = `${place.replace(/^([^:]*|\[.*\]):\d+$/, '$1')}:${to}`
  }
  return definition
}
