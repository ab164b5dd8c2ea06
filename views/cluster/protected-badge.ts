/** Shows on the page of a guest or a node that it is protected, and why. */
import { html } from 'hono/html'
import { cut } from '../../lib/base/output/columns.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ProtectedObject } from '../../lib/safety/dependencies.ts'
import { icon } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** `unknown` = the graph could not be built: then everything counts as protected. */
export type Guarded = ProtectedObject | 'unknown' | undefined

const LONGEST = 60

export const guardedFact = (protectedObject: Guarded): Html[] => {
  if (!protectedObject) return []
  const why = guardedWords(protectedObject)[0]!
  return [
    html`<a class="tag protected" href="${paths.protection()}" title="${why}">${icon('lock')}<span>${cut(why, LONGEST)}</span></a>`,
  ]
}

/** One at most. */
export const guardedWords = (protectedObject: Guarded): string[] => {
  if (!protectedObject) return []
  return protectedObject === 'unknown'
    ? ['protected: its dependencies are not known now']
    : [`protected: ${shown(protectedObject.why[0])}`]
}

export const guardedJson = (protectedObject: Guarded) =>
  protectedObject === undefined
    ? null
    : protectedObject === 'unknown'
      ? { known: false, why: [], vital: false }
      : { known: true, why: protectedObject.why, vital: protectedObject.vital }
