/** Most licences require that their text goes with every copy of the code, also with a bundle. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const PACKAGE_FOLDER = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/

/** Name, version and licence files of each package that one of `files` (paths from `root`) belongs to. */
export const collectLicences = (root: string, files: readonly string[]): string => {
  const folders = new Set(files.flatMap((file) => PACKAGE_FOLDER.exec(file)?.[0] ?? []))
  return [...folders]
    .sort()
    .map((folder) => licenceOf(join(root, folder)))
    .join('\n\n')
}

const licenceOf = (folder: string): string => {
  const read = (file: string) => readFileSync(join(folder, file), 'utf8')
  const { name, version, license = 'see below' } = JSON.parse(read('package.json'))
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && /^(?:licen[cs]e|notice|copying)/i.test(entry.name))
    .map((entry) => read(entry.name).trim())
  return [`==== ${name} ${version} (${license})`, ...texts].join('\n\n')
}
