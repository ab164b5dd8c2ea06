/** Looks up the forms that Jarvis relies on in the community scripts. Nothing of them is run. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { RUN, UPDATER } from '../../lib/jobs/updates/application/scripts.ts'
import { installerScript } from '../../lib/workspaces/environments/helper-scripts/installer.ts'
import { compareBuiltInPaths } from './built-in-paths.ts'
import type { Result, Verdict } from './results.ts'
import { findAll, hasWord, readJarvis, readTexts } from './texts.ts'
import { describeUpdaters } from './updaters.ts'

const GENERATOR = /^(?=.*> ?"?\/usr\/bin\/update\b)(?:.*<<-? ?['"]?(\w+)[\s\S]*?^\s*\1$|.*)/gm

const writeInstaller = (core_ref?: string) =>
  installerScript({ name: 'app', ref: 'main', core_ref, env: {} } as never, (text) => text)

/** Returns the variables, functions, files and exit codes that Jarvis names, by the place that names them. */
const findNames = (installer: string): Record<string, string[]> => {
  const reader = readJarvis('lib/jobs/updates/application', /(updater|obstacles)\.ts$/).join('\n')
  const forges = findAll(reader, /releasesIn\(script, '(\w+)'/g)
  return {
    installer: findAll(
      findAll(installer, /^export .*/gm).join(' '),
      /(?<= )(?!JARVIS)(\w+)(?==| JARVIS)/g,
    ),
    reader: [
      ...findAll(reader, /\b(?:var|check|header|update)_\w*[a-z]\b(?!_)/g),
      ...forges.map((forge) => `check_for_${forge}_release`),
    ],
    look: findAll(
      UPDATER,
      /setting ([A-Z_]+)|\/(?:etc\/profile\.d|usr\/local\/community-scripts)\/[\w.-]+|helper(\/[\w/.]+)/g,
    ),
    run: findAll(findAll(RUN, /.* setsid bash \/usr\/bin\/update/g).join(), /(\w+)=/g),
    'exit code': findAll(RUN, /case \$code in ([\d|]+)/g).flatMap((codes) => codes.split('|')),
  }
}

/** Gives Jarvis' own reader the text that a generator would write, with its variables filled in. */
const judgeGenerator = (generator: string): Verdict => {
  const text = /^\s*echo (.*)>/.exec(generator)?.[1] ?? /<<.*\n([\s\S]*)/.exec(generator)?.[1]
  if (!text) return 'not understood'
  const official = /https:\S+\/ProxmoxVE\/main/.exec(writeInstaller())![0]
  const filled = text
    .replace(/'"|"'/g, '')
    .replace(/\$\{\w+:-([^}]*)\}/g, '$1')
    .replace(/\$\{?\w+_URL\}?/g, official)
    .replace(/\$\{?\w+\}?/g, 'app')
  const reader = UPDATER.replaceAll('/usr/bin/update', '"$FILE"')
  const { stdout } = spawnSync(
    'sh',
    ['-c', `FILE=$(mktemp); trap 'rm "$FILE"' EXIT; cat >"$FILE"\n${reader}`],
    { input: filled, encoding: 'utf8', timeout: 10_000 },
  )
  return /^https:.*\/ct\/app\.sh$/m.test(stdout) ? 'found' : 'changed'
}

/** Each library is checked alone, or the one would hide what the other has lost. */
const compareLibrary = (where: string, root: string, scripts: string): Result[] => {
  const installer = writeInstaller(where === 'core' ? 'main' : undefined)
  const library = readTexts(root, /\.(func|sh)$/).join('\n')
  const result = (kind: string, name: string, verdict: Verdict) => ({
    kind,
    where: `${where}, ${kind}`,
    name,
    verdict,
  })
  const isNamed = (name: string) =>
    /^\d+$/.test(name)
      ? new RegExp(`(exit|return) ${name}\\b`).test(library + scripts)
      : hasWord(library, name) || existsSync(join(root, name)) || scripts.includes(`${name}() {`)
  const entry = /\(fetch \S+ (\S+\.func)/.exec(installer)![1]!
  const generators = [...library.matchAll(GENERATOR)].map(([text]) => text)
  const isThere = existsSync(join(root, where === 'core' ? '' : '..', entry))
  return [
    result('names', entry, isThere ? 'found' : 'gone'),
    ...Object.entries(findNames(installer)).flatMap(([place, names]) =>
      names.length === 0
        ? result('names', `(none in Jarvis' ${place})`, 'not understood')
        : names.map((name) => result('names', name, isNamed(name) ? 'found' : 'gone')),
    ),
    ...generators.map((text) => result('generators', text.trim(), judgeGenerator(text))),
    ...(generators.length > 0
      ? []
      : [result('generators', '(none writes /usr/bin/update)', 'not understood')]),
  ]
}

export const compareScripts = (folder: string): Result[] => {
  const main = [join(folder, 'ProxmoxVE'), folder].find((one) => existsSync(join(one, 'ct')))
  const updaters = main ? describeUpdaters(main) : []
  if (!main || updaters.length === 0)
    throw new Error(`${folder} has no checkout of ProxmoxVE with ct/*.sh.`)
  const scripts = readTexts(join(main, 'ct'), /\.sh$/).join('\n')
  const [misc, core] = [join(main, 'misc'), join(folder, 'core')]
  // Newer commits have their library only in core.
  const hasMisc = existsSync(join(misc, 'build.func'))
  return [
    ...updaters.map(({ file, kind, detail }) => ({
      ...{ kind: 'updaters', where: 'ct', name: file },
      verdict: kind === 'not recognised' || /withdrawn/.test(detail) ? 'not understood' : 'found',
    })),
    ...compareBuiltInPaths(join(main, 'install')),
    ...(hasMisc ? compareLibrary('misc', misc, scripts) : []),
    ...(existsSync(core)
      ? compareLibrary('core', core, scripts)
      : [{ kind: 'names', where: 'core', name: '(no checkout)', verdict: 'not understood' }]),
  ] as Result[]
}
