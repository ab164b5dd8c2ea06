/** Lists the packages inside the bundle, for their licences and for audits. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const PACKAGE_FOLDER = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/

/** The folders of the packages that these files belong to. */
export const packagesOf = (files: readonly string[]): string[] =>
  [...new Set(files.flatMap((file) => PACKAGE_FOLDER.exec(file)?.[0] ?? []))].sort()

/** A project in `target` that depends on exactly these packages and libsql, which `npm audit` can read. */
export const writeLockFile = (root: string, folders: readonly string[], target: string): void => {
  const dependencies: Record<string, string> = {}
  const manifest = { name: 'jarvis-bundled', private: true, dependencies }
  const packages: Record<string, object> = { '': manifest }
  for (const folder of [...folders, 'node_modules/libsql']) {
    const { name, version } = JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'))
    // A second version of a package needs an alias.
    const alias = name in dependencies ? `${name}-${version}` : name
    dependencies[alias] = alias === name ? version : `npm:${name}@${version}`
    packages[`node_modules/${alias}`] = { name, version }
  }
  const lock = { name: manifest.name, lockfileVersion: 3, packages }
  mkdirSync(target, { recursive: true })
  writeFileSync(join(target, 'package.json'), JSON.stringify(manifest, null, 2))
  writeFileSync(join(target, 'package-lock.json'), JSON.stringify(lock, null, 2))
}

/** Most licences require that their text goes with every copy of the code, also with a bundle. */
export const collectLicences = (root: string, folders: readonly string[]): string =>
  folders.map((folder) => licenceOf(join(root, folder))).join('\n\n')

const licenceOf = (folder: string): string => {
  const read = (file: string) => readFileSync(join(folder, file), 'utf8')
  const { name, version, license = 'see below' } = JSON.parse(read('package.json'))
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && /^(?:licen[cs]e|notice|copying)/i.test(entry.name))
    .map((entry) => read(entry.name).trim())
  return [`==== ${name} ${version} (${license})`, ...texts].join('\n\n')
}
