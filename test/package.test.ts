/** The package as people get it: installed by npm for a user, and as a service under a real systemd. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { skipping } from './support/requirements.ts'
import { isWhole } from './support/sweeps.ts'
import { bootSystem, noSystemd } from './support/systemd.ts'

const root = join(import.meta.dirname ?? '.', '..')
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
const NOBODY = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {}
/** Without what `npm test` tells its children about this checkout. */
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_/.test(name)))
const sh = async (line: string, options: object = {}) =>
  (await promisify(execFile)('sh', ['-ec', line], { env, cwd: folder, ...options })).stdout.trim()

let folder: string
let system: Awaited<ReturnType<typeof bootSystem>> | undefined
const packaged = suite('the package')
const whyNot = noSystemd()
const service = whyNot ? skipping(packaged, 'the service', whyNot) : packaged

packaged.before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'jarvis-package-'))
  chmodSync(folder, 0o755)
  // A repository of the working tree, so that changes are tested before their commit.
  const git = `git --git-dir ${folder}/repo.git --work-tree ${root} -c user.name=test -c user.email=test@example.org`
  // npm clones it three times, and each clone would compress it anew.
  await sh(`git init -q --bare repo.git; ${git} config core.compression 0; ${git} config pack.window 0
    ${git} add -A; ${git} commit -qm test`)
  // In a clone, because packing builds anew the bundle that other tests are running.
  // Packing only reads the packages, so hard links will do where the file system allows them.
  // The database for Linux is taken out, to imitate a checkout on a Mac.
  const packages = `${root}/node_modules/. node_modules`
  await sh(`git clone -q repo.git clone; cd clone
    cp -al ${packages} 2>/dev/null || { rm -rf node_modules; cp -a ${packages}; }
    rm -rf node_modules/@libsql/linux-x64-*
    npm pack --silent; mv jarvis-*.tgz ../jarvis.tgz; cd ..; rm -rf clone`)
  await sh('tar xzf jarvis.tgz; chmod -R a+rX .')
})
packaged.after(async () => {
  await system?.close()
  rmSync(folder, { recursive: true, force: true })
})

packaged('its code takes one byte of memory for each character', () => {
  const read = (name) => readFileSync(join(folder, 'package/dist', name), 'utf8')
  const chunks = read('chunks.txt').split('\n')
  assert.equal(
    chunks.filter((name) => /[\u0100-\uffff]/.test(read(name))),
    [],
  )
})

packaged('it holds no tests and no sources, and unpacks to less than 80 MB', async () => {
  const files = (await sh('tar tzf jarvis.tgz')).split('\n')
  assert.equal(
    files.filter((file) => /^package\/(test|bench|lib|cli|data)\//.test(file)),
    [],
  )
  assert.match(await sh('package/install.sh --help'), 'install.sh PACKAGE')
  assert.ok(Number.parseInt(await sh('du -sm package'), 10) < 80)
  assert.is(
    await sh('package/jarvis --version'),
    `${version}+${await sh('git --git-dir repo.git rev-parse --short=8 HEAD')}`,
  )
  assert.match(
    await sh('npm ls --package-lock-only --prefix package/dist/bundled'),
    /hono@.*libsql@.*ssh2@/s,
  )
  assert.match(await sh('grep -A3 "==== hono" package/dist/LICENCES.txt'), 'MIT')
})

packaged(
  'install.sh builds a package that runs, from the files that it takes of a checkout',
  async () => {
    const line = `source <(sed '$d' ${root}/install.sh); mkdir built
    tar -cC ${root} "\${SOURCES[@]}" | sh -ec "$BUILD" sh $PWD/built/jarvis.tgz 1a2b3c4d`
    await promisify(execFile)('bash', ['-c', line], { env, cwd: folder })
    assert.is(await sh('ls -A built'), 'jarvis.tgz')
    assert.is(
      await sh('cd built; tar xzf jarvis.tgz; package/jarvis --version'),
      `${version}+1a2b3c4d`,
    )
  },
)

// It downloads and builds everything once more.
if (isWhole)
  packaged('npm installs it from a git URL', async () => {
    // Another prefix would hide the settings of this machine, such as its registry.
    const settings = `--globalconfig "$(npm config get globalconfig)" --prefix ${folder}/from-git`
    await sh(
      `npm install -g --allow-git=all --prefer-offline --no-audit --no-fund ${settings} git+file://${folder}/repo.git`,
    )
    assert.match(await sh('from-git/bin/jarvis --version'), version)
    assert.equal(await sh('ls from-git/lib/node_modules/jarvis'), await sh('ls package'))
  })

packaged(
  'a user installs it without a registry; it serves, and its data outlives a new installation',
  async () => {
    const home = join(folder, 'home')
    mkdirSync(home)
    chmodSync(home, 0o777)
    const as = {
      ...NOBODY,
      cwd: home,
      env: { PATH: process.env.PATH, HOME: home, JARVIS_PORT: '0', JARVIS_HOST: '127.0.0.1' },
    }
    const install = () =>
      sh('npm install -g --offline --no-update-notifier --prefix ~/.local ../jarvis.tgz', as)
    await install()
    const server = spawn(join(home, '.local/bin/jarvis'), ['serve', '--json'], as)
    const ended = once(server, 'exit')
    try {
      const [line] = await Promise.race([once(server.stdout, 'data'), ended])
      const { url, welcome, token } = JSON.parse(String(line))
      const get = async (address: string) => {
        const response = await fetch(new URL(address, url), {
          headers: { accept: 'text/html', authorization: `Bearer ${token}` },
        })
        assert.is(response.status, 200, address)
        return response.text()
      }
      await get(welcome)
      // The list of common passwords is a CommonJS package that is loaded at its first use.
      await sh('echo "slow lanterns over Kyoto 7" | ~/.local/bin/jarvis user add alice', as)
      const files = [
        'htmx.js',
        'hud.js',
        'xterm.js',
        'codemirror-view.js',
        'novnc-core-rfb.js',
        'mono-400.woff2',
      ]
      for (const path of [
        '/',
        '/environments',
        '/api/tools',
        '/help/install',
        '/help/screens-backups.png',
        ...files.map((name) => `/static/${name}`),
      ])
        await get(path)
    } finally {
      server.kill()
      await ended
    }
    await sh('npm uninstall -g --offline --prefix ~/.local jarvis', as)
    await install()
    assert.ok(existsSync(join(home, '.local/share/jarvis/lab/jarvis.db')))
    assert.match(await sh('~/.local/bin/jarvis token list', as), 'view')
  },
)

/** The package with another version, a migration of its own, and code that runs before the program. */
const variant = async (name: string, code = '') => {
  const copy = join(folder, name)
  cpSync(join(folder, 'package'), copy, { recursive: true })
  const change = (file: string, how: (text: string) => string) =>
    writeFileSync(join(copy, file), how(readFileSync(join(copy, file), 'utf8')))
  change('package.json', (text) => text.replace(`"${version}"`, `"${name}"`))
  change('jarvis', (text) => text.replace('\n', `\n${code}\n`))
  const next = String(Number(await sh(`ls ${name}/migrations | wc -l`)) + 1).padStart(4, '0')
  writeFileSync(join(copy, `migrations/${next}_test.sql`), "update keys set name = 'migrated';")
  await sh(`tar c ${name} | gzip -1 > ${name}.tgz`)
}
const inside = async (line: string, code = 0) => {
  const result = await system!.sh(line)
  assert.is(result.code, code, `${line}: ${result.said}`)
  return result.said
}
const state = async () => {
  const status = JSON.parse((await system!.sh('jarvis status --json')).said)
  return [status.version, /grafana|migrated/.exec(await inside('jarvis token list'))?.[0]]
}

service('a full disk is named, and nothing is installed', async () => {
  system = await bootSystem(folder)
  const versions = '/usr/local/lib/jarvis'
  await inside(`mkdir -p ${versions}; mount -t tmpfs -o size=1m tmpfs ${versions}`)
  const { said } = await system.sh(
    `/mnt/package/jarvis service install; ls ${versions}; umount ${versions}`,
  )
  assert.match(said, /is full\. Nothing was changed\.\s+Free 200 MB there, and try again\.\s*$/)
})

service('the unit runs, and its set-up page answers', async () => {
  assert.match(
    await inside('/mnt/package/jarvis service install'),
    /first visit: http\S+\/welcome\?code=/,
  )
  assert.is(await inside('systemd-analyze verify jarvis.service jarvis-update.service'), '')
  await inside('jarvis token create --name grafana --scope view')
  assert.is(await inside('find /var/lib/jarvis /etc/jarvis ! -user jarvis'), '')
  assert.equal(await state(), [version, 'grafana'])
})

service('a truncated package, another file and a missing one change nothing', async () => {
  await inside(
    'head -c 3000000 /mnt/jarvis.tgz > /tmp/cut.tgz; tar czf /tmp/other.tgz -C / etc/apt',
  )
  assert.match(await inside('jarvis update /tmp/cut.tgz', 2), 'incomplete or damaged')
  assert.match(await inside('jarvis update /tmp/other.tgz', 2), 'not a package of Jarvis')
  assert.match(await inside('jarvis update /tmp/none.tgz', 1), 'does not exist')
  assert.is(await inside('ls -d /usr/local/lib/jarvis/*-* | wc -l'), '1')
})

service('a version that migrates and then crashes is rolled back with its data', async () => {
  const crash =
    "if (process.argv[2] === 'serve') process.stdout.write = () => { throw new Error('broken build') }"
  await variant('9.0.0', crash)
  assert.match(
    await inside('jarvis update /mnt/9.0.0.tgz', 1),
    /Not updated to 9\.0\.0\. .*broken build/,
  )
  assert.equal(await state(), [version, 'grafana'])
})

service('an update goes on when it is killed; an older version is then refused', async () => {
  await variant('9.1.0')
  const isAt = (step: string) =>
    `until grep -qs '"step":"${step}"' /usr/local/lib/jarvis/update.json; do sleep 0.05; done`
  const kill = 'systemctl kill --signal=KILL jarvis-update'
  await inside(`jarvis update /mnt/9.1.0.tgz & ${isAt('switch')}; kill -9 $!; ${kill}`)
  await inside('while [ -e /usr/local/lib/jarvis/update.json ]; do sleep 0.2; done')
  assert.equal(await state(), ['9.1.0', 'migrated'])
  assert.match(await inside('jarvis update /mnt/jarvis.tgz', 1), 'cannot read the data of 9.1.0')
})

service('removal keeps the data, unless it is purged', async () => {
  await inside('jarvis service remove; test -e /var/lib/jarvis/jarvis.db')
  await inside('systemctl is-active jarvis', 4)
  await inside('/mnt/package/jarvis service remove --purge', 1)
  await inside('/mnt/package/jarvis service remove --purge --yes')
  assert.is(
    await inside('find /etc /var/lib /usr/local -name "jarvis*"; grep jarvis /etc/passwd || true'),
    '',
  )
})

packaged.run()
