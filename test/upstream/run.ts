/** npm run test:real -- upstream: lists what Jarvis uses, and Proxmox VE or the community scripts have dropped or changed. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { parse } from 'yaml'
import { compareApi, parseSchema } from './api.ts'
import { findApiUses } from './api-uses.ts'
import { compareNames } from './names.ts'
import { type Result, report, selectExcuses } from './results.ts'
import { compareScripts } from './scripts.ts'
import { readTexts } from './texts.ts'

const USAGE = `Usage: npm run test:real -- upstream [--pve FOLDER] [--scripts FOLDER]
  --pve      holds checkouts of Proxmox' repositories, at best with pve-docs
  --scripts  holds checkouts of ProxmoxVE and core of community-scripts, or is the first`
const REPOSITORIES =
  'pve-manager qemu-server pve-container pve-storage pve-cluster pve-access-control pve-ha-manager pve-guest-common pve-common pve-firewall pve-network'

const checkProxmox = async (folder: string): Promise<Result[]> => {
  const read = (name: string) =>
    existsSync(join(folder, name))
      ? readTexts(join(folder, name), /\.pm$|-hook$|pmxcfs\/\w+\.c$/)
      : []
  const sources = new Map(REPOSITORIES.split(' ').map((name) => [name, read(name)]))
  const missing = [...sources.keys()].filter((name) => sources.get(name)!.length === 0)
  if (missing.length > 0) throw new Error(`${folder} has no checkout of ${missing.join(', ')}.`)
  const apidata = join(folder, 'pve-docs/api-viewer/apidata.js')
  const schema = existsSync(apidata) ? parseSchema(readFileSync(apidata, 'utf8')) : undefined
  if (!schema) console.log(`Without ${apidata}, types and required parameters are not compared.`)
  const [files, uses] = [[...sources.values()].flat(), await findApiUses()]
  return [...compareApi(uses, files, schema), ...compareNames(uses, files.join('\n'))]
}

/** Returns the version of a Debian package, or the date of the last commit for a repository without versions. */
const readVersion = (checkout: string): string | undefined => {
  const changelog = join(checkout, 'debian/changelog')
  if (existsSync(changelog)) return /\((.+?)\)/.exec(readFileSync(changelog, 'utf8'))?.[1]
  const args = ['--git-dir', join(checkout, '.git'), 'log', '-1', '--format=%cs']
  return spawnSync('git', args, { encoding: 'utf8' }).stdout?.trim() || undefined
}

try {
  const { pve, scripts } = parseArgs({
    options: { pve: { type: 'string' }, scripts: { type: 'string' } },
  }).values
  if ((!pve && !scripts) || pve === '' || scripts === '') throw new Error('Name a folder.')
  // npm runs this in the root of the project, wherever it was called.
  const locate = (folder: string) => resolve(process.env.INIT_CWD ?? '', folder)
  const results = [
    ...(scripts ? compareScripts(locate(scripts)) : []),
    ...(pve ? await checkProxmox(locate(pve)) : []),
  ]
  const excuses = parse(readFileSync(join(import.meta.dirname, 'excused.yaml'), 'utf8'))
  const versions = {
    'pve-manager': pve && readVersion(join(locate(pve), 'pve-manager')),
    core: scripts && readVersion(join(locate(scripts), 'core')),
  }
  const { listed, totals } = report(results, selectExcuses(excuses, versions))
  console.log(
    [
      ...listed,
      '',
      ...totals,
      'test/upstream/excused.yaml gives the reasons for what is excused.',
    ].join('\n'),
  )
  process.exitCode = listed.length > 0 ? 1 : 0
} catch (error) {
  console.error(`${(error as Error).message}\n${USAGE}`)
  process.exitCode = 2
}
