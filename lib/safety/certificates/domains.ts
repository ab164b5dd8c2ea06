/** The domains that Jarvis' own authority may sign for. */
import { parse } from 'tldts'
import { isCovered, withoutWildcard } from './names.ts'

/** Domains that nobody can own on the internet, or only the maker of a router. */
const HOME_DOMAINS = ['local', 'lan', 'home', 'home.arpa', 'internal', 'localdomain', 'fritz.box']

/**
 * The domains in which an authority for these names may issue certificates: all home domains, because names come
 * after the first start, and each other name itself. A stolen key then cannot imitate any site on the internet. A
 * machine that is called like a public domain (`media`) is left out, because `*.media` would be allowed with it.
 */
export const domainsOf = (names: readonly string[]): string[] => {
  const others = names
    .map(withoutWildcard)
    .filter((name) => !isTopLevelDomain(name) && !isCovered(name, HOME_DOMAINS))
  return [...new Set([...HOME_DOMAINS, ...others])].sort()
}

/**
 * Whether a single label, such as the name of a machine, is also a public domain: `media`, `tv`.
 * Two letters always count, because the list has no rule for some countries themselves, such as `za`.
 */
export const isTopLevelDomain = (label: string): boolean =>
  /^([a-z]{2}|xn--.*)$/.test(label) ||
  (!label.includes('.') && parse(`a.${label}`).isIcann === true)
