/** Rules and runbooks see one site with its own names; incidents are kept for all sites, under refs. */
import { DEFAULT_SITE, keyIn, labelIn, type SiteId, splitKey } from '../base/sites.ts'
import type { Problem } from './problems/problems.ts'

const withObject = <P extends Problem>(problem: P, object: string, name: string): P => ({
  ...problem,
  id: problem.id.replace(` ${problem.object}`, () => ` ${object}`),
  object,
  name,
})

/** `isOneOfMany`: then "The cluster" would not say which, also in the site without an id. */
export const problemIn = (site: SiteId, problem: Problem, isOneOfMany: boolean): Problem => {
  if (site === undefined && isOneOfMany && problem.object === 'cluster')
    return { ...problem, name: `${problem.name} (${DEFAULT_SITE})` }
  const object = keyIn(site, problem.object)
  return object === problem.object
    ? problem
    : withObject(problem, object, labelIn(site, object, problem.name))
}

/** The reverse of `problemIn`. */
export const asItsSiteSees = <P extends Problem>(problem: P): P => {
  const { site, key } = splitKey(problem.object)
  if (site === undefined) return problem
  return withObject(problem, key, problem.name.replace(`${site}:`, '').replace(` (${site})`, ''))
}

export const idAsItsSiteSees = (id: string): string =>
  id.replace(/ (\S+)/, (_, key) => ` ${splitKey(key).key}`)
