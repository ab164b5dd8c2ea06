/** Tells when the status 404 shows nothing about an application. Pure. */
import type { CheckDefinition } from '../../base/config/checks.ts'
import { isWebServer } from './names.ts'
import type { CheckState } from './types.ts'

export const NOT_FOUND = 404

export const acceptsNotFound = ({ status }: Pick<CheckDefinition, 'status'>): boolean =>
  status?.includes(NOT_FOUND) === true

/** A web server or proxy answers 404 by itself once it has lost its application. */
export const isOfProxy = ({ check, owner }: CheckState): boolean =>
  check.connectTo !== undefined || (owner !== undefined && isWebServer(owner))

const WEB_PORTS: readonly (number | undefined)[] = [80, 443]

/** A name cannot rule a proxy out, so only a known program on a port of its own is trusted with its 404. */
const mayBeOfProxy = (state: CheckState): boolean =>
  isOfProxy(state) || state.owner === undefined || WEB_PORTS.includes(state.check.port)

/** Such a check still shows that the proxy answers, so it is worth running. */
export const passesWithoutApplication = (state: CheckState): boolean => {
  const { keyword, invertKeyword, json } = state.check
  const readsPage = json !== undefined || (keyword !== undefined && !invertKeyword)
  return acceptsNotFound(state.check) && !readsPage && mayBeOfProxy(state)
}
