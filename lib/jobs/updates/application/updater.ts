/** What the text of a community script says about its application. Pure. */
import { harmless } from '../../../base/sanitize.ts'
import { isMajorStep } from '../images/tags.ts'
import type { Package } from '../packages.ts'
import { findRefusal } from './obstacles.ts'

export type Updater = {
  name: string
  /** Of its version file in root's home, or of its package. */
  key: string
  /** On GitHub, if the updater installs the latest release from there. */
  repository?: string | undefined
  /** Names the newest release of an application that is not taken from GitHub. */
  releases?: string | undefined
  /** It upgrades packages with apt, so apt knows the newest version of an application that is a package. */
  usesApt?: true
  /** It installs a package with npm, which is asked so that the guest's own registry answers. */
  usesNpm?: true
  /** The version that it installs instead. */
  pinned?: string | undefined
  /** With less, it refuses to run. */
  needs?: { cores: number; memoryMib: number } | undefined
  /** On another system than this one, such as `debian 13`, it skips the update. */
  system?: string | undefined
  /** Why it can never update the application for Jarvis, as sentences. */
  refusal?: string | undefined
}

export const versionIn = (text = ''): string | undefined =>
  /^(?=.*\d)[\w.+:~@-]{1,60}$/.test(text) ? text.replace(/^v(?=\d)/, '') : undefined

const letters = (name: string): string => name.toLowerCase().replace(/[^a-z0-9]/g, '')

/** By script: applications whose package or repository the text of their updater does not name. */
const KNOWN: Readonly<Record<string, Pick<Updater, 'key' | 'repository'>>> = {
  docker: { key: 'docker-ce' },
  esphome: { key: 'esphome', repository: 'esphome/esphome' },
  influxdb: { key: 'influxdb2' },
  mqtt: { key: 'mosquitto' },
  openwebui: { key: 'open_webui', repository: 'open-webui/open-webui' },
  pihole: { key: 'pihole', repository: 'pi-hole/pi-hole' },
  plex: { key: 'plexmediaserver' },
}

/** The arguments of `check_for_gh_release` and its kin (misc/tools.func): name, repository, version, reason, prefix of tags. */
const releasesIn = (script: string, forge: string, app: string): string[][] =>
  [
    ...script.matchAll(new RegExp(`^[^#\\n]*check_for_${forge}_release((?: +"[^"\\n]*")+)`, 'gm')),
  ].map(([, words = '']) =>
    [...words.matchAll(/"([^"]*)"/g)].map(([, word = '']) =>
      word.replace(/^\$\{?APP\}?$/, () => app),
    ),
  )

/** Many scripts also install helpers, whose version is not that of the application. */
const findOwn = (releases: string[][], slug: string): string[] | undefined => {
  const similar = releases.filter(
    ([name = '', repository = '']) =>
      /^\w[\w .-]{0,60}$/.test(name) &&
      /^[\w.-]+\/[\w.-]+$/.test(repository) &&
      (letters(slug).includes(letters(name)) ||
        (letters(name).startsWith(letters(slug)) && !/-(?:ui|cli|web|frontend)$/i.test(name))),
  )
  const exact = similar.find(([name = '']) => letters(name) === letters(slug))
  return exact ?? (similar.length === 1 ? similar[0] : undefined)
}

const settingIn = (script: string, name: string): string | undefined =>
  new RegExp(`^[ \\t]*${name}="(?:\\$\\{\\w+:-)?([^"$}\\n]+)\\}?"`, 'm').exec(script)?.[1]

type Source = Partial<
  Pick<Updater, 'key' | 'repository' | 'releases' | 'pinned' | 'usesApt' | 'usesNpm'>
>

const findSource = (script: string, slug: string, app: string): Source => {
  const keyOf = (name = ''): string => name.toLowerCase().replaceAll(' ', '')
  const [name, repository, pin, , prefix] = findOwn(releasesIn(script, 'gh', app), slug) ?? []
  const variable = /^\$\{?(\w+)\}?$/.exec(pin ?? '')?.[1]
  if (pin)
    return { key: keyOf(name), pinned: versionIn(variable ? settingIn(script, variable) : pin) }
  if (name) return prefix ? { key: keyOf(name) } : { key: keyOf(name), repository }
  const [own, path, isPinned] = findOwn(releasesIn(script, 'codeberg', app), slug) ?? []
  if (own && !isPinned)
    return {
      key: keyOf(own),
      releases: `https://codeberg.org/api/v1/repos/${path}/releases/latest`,
    }
  const modules = script.matchAll(
    /\bnpm (?:install|update) -g(?: --[\w-]+)* ([\w-]+)(?:@latest)?$/gm,
  )
  const key = [...modules].find(([, module = '']) => letters(module) === letters(slug))?.[1]
  if (key) return { key, usesNpm: true }
  const known = Object.hasOwn(KNOWN, slug) ? KNOWN[slug] : undefined
  const usesApt = /\bapt(?:-get)? (?:-\S+ )*(?:upgrade|dist-upgrade|install)\b/.test(script)
  return usesApt && !known?.repository ? { ...known, usesApt } : { ...known }
}

/** A script that serves Alpine and Debian has settings and a function for each. */
const chooseSystem = (script: string, isAlpine: boolean): string => {
  const lines = script.split('\n')
  const start = lines.findIndex((line) => /^if \[\[ "\$\{var_os:-\}" == "alpine" \]\]/.test(line))
  if (start < 0) return script
  const [middle, end] = [lines.indexOf('else', start), lines.indexOf('fi', start)]
  if (middle > start && end > middle)
    lines.splice(isAlpine ? middle : start, isAlpine ? end - middle : middle - start)
  const other = lines.indexOf(`${isAlpine ? 'update_deb_based' : 'update_alpine'}() {`)
  if (other >= 0) lines.splice(other, lines.indexOf('}', other) - other + 1)
  return lines.join('\n')
}

/** Without `script`, all comes from its URL. */
export const parseUpdater = (url: string, whole = '', isAlpine = false): Updater => {
  const script = chooseSystem(whole, isAlpine)
  const slug = /(\w[\w.-]*)\.sh$/.exec(url)?.[1] ?? 'application'
  const settingOf = (name: string): string | undefined => settingIn(script, name)
  const name = harmless(settingOf('APP') ?? slug, 60)
  const updater: Updater = { name, key: slug, ...findSource(script, slug, name) }
  const [cores, memoryMib] = [Number(settingOf('var_cpu')), Number(settingOf('var_ram'))]
  if (cores && memoryMib && /^[ \t]*check_container_resources/m.test(script))
    updater.needs = { cores, memoryMib }
  const [os, release] = [settingOf('var_os'), settingOf('var_version')]
  if (os && release) updater.system = harmless(`${os.toLowerCase()} ${release}`, 40)
  const refusal = script && findRefusal(script, settingOf('APP') && name)
  if (refusal) updater.refusal = refusal
  return updater
}

/** An updater also installs an older version, when a release is withdrawn or its pin is lowered. */
export const isDowngrade = ({ from, to }: Package): boolean =>
  from !== undefined && to !== undefined && to.localeCompare(from, 'en', { numeric: true }) < 0

/** A name or Debian's epoch may precede the numbers. A version without a dot is a build number or a date. */
export const isNewMajor = (update: Package): boolean => {
  const [from, to] = [update.from, update.to].map((version = '') => /\d+\.\d+/.exec(version)?.[0])
  return from !== undefined && to !== undefined && !isDowngrade(update) && isMajorStep(from, to)
}
