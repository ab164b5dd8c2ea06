/** What the text of a community script says about its application. Pure. */
import { harmless } from '../../base/sanitize.ts'
import type { Package } from '../packages.ts'

export type Updater = {
  name: string
  /** Of its version file in root's home, or of its package. */
  key: string
  /** On GitHub, if the updater installs the latest release from there. */
  repository?: string | undefined
  /** The version that it installs instead. */
  pinned?: string | undefined
  /** With less, it refuses to run. */
  needs?: { cores: number; memoryMib: number } | undefined
}

export const versionIn = (text = ''): string | undefined =>
  /^(?=.*\d)[\w.+:~@-]{1,60}$/.test(text) ? text.replace(/^v(?=\d)/, '') : undefined

const letters = (name: string): string => name.toLowerCase().replace(/[^a-z0-9]/g, '')

/** The arguments of `check_for_gh_release` (misc/tools.func): name, repository, version, reason, prefix of tags. */
const releasesIn = (script: string, app: string): string[][] =>
  [...script.matchAll(/^[^#\n]*check_for_gh_release((?: +"[^"\n]*")+)/gm)].map(([, words = '']) =>
    [...words.matchAll(/"([^"]*)"/g)].map(([, word = '']) =>
      word.replace(/^\$\{?APP\}?$/, () => app),
    ),
  )

/** Without `script`, all comes from its URL. */
export const parseUpdater = (url: string, script = ''): Updater => {
  const slug = /(\w[\w.-]*)\.sh$/.exec(url)?.[1] ?? 'application'
  const settingOf = (name: string): string | undefined =>
    new RegExp(`^[ \\t]*${name}="(?:\\$\\{\\w+:-)?([^"$}\\n]+)\\}?"`, 'm').exec(script)?.[1]
  const updater: Updater = { name: harmless(settingOf('APP') ?? slug, 60), key: slug }
  const [cores, memoryMib] = [Number(settingOf('var_cpu')), Number(settingOf('var_ram'))]
  if (cores && memoryMib && /^[ \t]*check_container_resources/m.test(script))
    updater.needs = { cores, memoryMib }

  // Many also install helpers, whose version is not that of the application.
  const releases = releasesIn(script, updater.name)
  const similar = releases.filter(
    ([name = '']) =>
      letters(slug).includes(letters(name)) ||
      (letters(name).startsWith(letters(slug)) && !/-(?:ui|cli|web|frontend)$/i.test(name)),
  )
  const own =
    similar.find(([name = '']) => letters(name) === letters(slug)) ??
    (similar.length === 1 ? similar[0] : undefined)
  const [name = '', repository = '', pin, , prefix] = own ?? []
  if (!/^\w[\w .-]{0,60}$/.test(name) || !/^[\w.-]+\/[\w.-]+$/.test(repository)) return updater
  updater.key = name.toLowerCase().replaceAll(' ', '')
  const variable = /^\$\{?(\w+)\}?$/.exec(pin ?? '')?.[1]
  if (pin) updater.pinned = versionIn(variable ? settingOf(variable) : pin)
  else if (!prefix) updater.repository = repository
  return updater
}

/** An updater also installs an older version, when a release is withdrawn or its pin is lowered. */
export const isDowngrade = ({ from, to }: Package): boolean =>
  from !== undefined && to !== undefined && to.localeCompare(from, 'en', { numeric: true }) < 0
