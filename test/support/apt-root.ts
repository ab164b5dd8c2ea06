/** The real apt and dpkg in a folder of their own, with local repositories. */
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { systemClock } from '../../lib/base/clock.ts'
import { FOLDER } from '../../lib/jobs/steps/detached.ts'

/** Its name and version, and then lines of its control file. A line `/PATH TEXT` adds a file. */
type Deb = [string, ...string[]]

const FOLDERS =
  'boot etc/apt/apt.conf.d etc/apt/preferences.d etc/apt/sources.list.d var/cache/apt/archives/partial var/lib/apt/lists/partial var/lib/dpkg var/log/apt'

const sha256 = (data: string | Buffer) => createHash('sha256').update(data).digest('hex')

export const openAptRoot = () => {
  const root = mkdtempSync(join(tmpdir(), 'jarvis-apt-'))
  const write = (path: string, text: string, mode = 0o644) => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text, { mode })
  }
  for (const folder of FOLDERS.split(' ')) mkdirSync(join(root, folder), { recursive: true })
  write('var/lib/dpkg/status', '')
  write(
    'apt.conf',
    `Dir "${root}"; APT::Sandbox::User root; APT::Machine-ID "1"; Acquire::Retries 0;
Dir::Bin::ischroot "/bin/false"; Dpkg::Options { "--root=${root}"; "--log=/dev/null"; };`,
  )
  const env = {
    PATH: '/usr/sbin:/usr/bin:/sbin:/bin',
    APT_CONFIG: join(root, 'apt.conf'),
    DPKG_ROOT: root,
    DPKG_FORCE: 'not-root,script-chrootless,unsafe-io',
  }
  const sh = (script: string, ...args: string[]) => {
    const ran = spawnSync('sh', ['-c', script, ...args], { cwd: root, env, encoding: 'utf8' })
    return { ...ran, code: ran.status }
  }
  const build = ([title, ...fields]: Deb, folder: string, postinst = '') => {
    const [name, version] = title.split(' ')
    const head = `Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: a\nDescription: a`
    const control = `${[head, ...fields.filter((line) => !line.startsWith('/'))].join('\n')}\n`
    const file = `${name}_${version}.deb`
    rmSync(join(root, 'deb'), { recursive: true, force: true })
    for (const line of fields) {
      const [, path, text] = /^(\/\S+) (.*)/s.exec(line) ?? []
      if (path) write(`deb${path}`, text)
    }
    write('deb/DEBIAN/control', control)
    write('deb/DEBIAN/postinst', `#!/bin/sh\n${postinst}`, 0o755)
    mkdirSync(join(root, folder), { recursive: true })
    execFileSync('dpkg-deb', ['--root-owner-group', '-Znone', '-b', 'deb', join(folder, file)], {
      cwd: root,
      env: { ...env, SOURCE_DATE_EPOCH: '1' },
    })
    return { control, file }
  }
  /** A unit of systemd would lose the variables that keep apt in this folder. */
  const local = (script: string) =>
    script
      .replaceAll('systemd-run', 'false')
      .replaceAll(
        new RegExp(`${FOLDER}|/boot/|/etc/(kernel|default|apt/preferences.d)/|/var/lib/dkms`, 'g'),
        `${root}$&`,
      )
  const exec = async (_: string, words: string | string[]) => {
    if (typeof words === 'string') return sh(local(words))
    const [script, ...args] = words.slice(words.findIndex((word) => word.startsWith('# jarvis ')))
    return sh(local(script), ...args)
  }

  return {
    root,
    write,
    sh,
    site: { ssh: { exec }, clock: systemClock },
    newStep() {
      const step = {
        signal: new AbortController().signal,
        log() {},
        save: (saved: object) => Object.assign(step, { saved }),
        savedBy: () => step.saved,
      }
      return step
    },
    install(debs: Deb[], postinst?: string) {
      const files = debs.map((deb) => build(deb, '.', postinst).file)
      return sh(`dpkg --root=${root} --log=/dev/null -i ${files.join(' ')}`)
    },
    publish(suite: string, debs: Deb[], { label = suite, trust = 'trusted=yes' } = {}) {
      const entries = debs.map((deb) => {
        const { control, file } = build(deb, suite)
        const data = readFileSync(join(root, suite, file))
        return `${control}Filename: ${file}\nSize: ${data.length}\nSHA256: ${sha256(data)}\n`
      })
      const [index, path] = [entries.join('\n'), 'main/binary-all/Packages']
      write(`${suite}/dists/${suite}/${path}`, index)
      write(
        `${suite}/dists/${suite}/Release`,
        `Label: ${label}\nSuite: ${suite}\nDate: ${new Date().toUTCString()}\nArchitectures: all\nComponents: main\nSHA256:\n ${sha256(index)} ${index.length} ${path}\n`,
      )
      write(
        `etc/apt/sources.list.d/${suite}.list`,
        `deb [arch=all ${trust}] copy:${root}/${suite} ${suite} main\n`,
      )
    },
    remove: () => rmSync(root, { recursive: true }),
  }
}
