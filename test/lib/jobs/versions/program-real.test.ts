/** Finds, keeps and puts back programs and packages, with the real systemd, find, tar and dpkg. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { comparePrograms } from '../../../../lib/cluster/changes/programs/program.ts'
import { parseServiceStates } from '../../../../lib/cluster/changes/services/parse.ts'
import { guestScript } from '../../../../lib/cluster/machine.ts'
import { newRunName, UNCHANGED } from '../../../../lib/jobs/steps/detached.ts'
import { FIND_FORMER } from '../../../../lib/jobs/versions/packages/apt-scripts.ts'
import { packageKeeper } from '../../../../lib/jobs/versions/packages/keeper.ts'
import { programKeeper } from '../../../../lib/jobs/versions/program/keeper.ts'
import { FIND_SET_ASIDE, INSPECT, RUN } from '../../../../lib/jobs/versions/program/scripts.ts'
import { locateVersion } from '../../../../lib/jobs/versions/types.ts'
import { LIST_WITH_SECRETS } from '../../../support/older-copies.ts'
import { FIND_FILES_PATIENTLY } from '../../../support/patient-survey.ts'
import { suiteNeeding } from '../../../support/requirements.ts'
import { bootSystem, noSystemd } from '../../../support/systemd.ts'
import { until } from '../../../support/until.ts'

const test = suiteNeeding('a real program goes back', noSystemd())

const HELPERS = `put() { text=$1; shift; for file; do mkdir -p "$(dirname "$file")"; echo "$text" >"$file"; done; }
unit() { printf '[Service]\\nExecStart=%s\\nWorkingDirectory=%s\\n' "$1" "$2" >/etc/systemd/system/shop.service; systemctl daemon-reload; }
release() {
  put "$1" index.js server/main.js "server/only-$1.js" "db/migrations/$1.sql" dist/index.html "dist/ü $1.css" public/logo.svg \\
    "node_modules/dep-$1/index.js" node_modules/form-data/index.js node_modules/dep/README ".venv/lib/python3/site-packages/shop-$1.dist-info/RECORD" /root/.shop
  ln -sfn "dep-$1" node_modules/linked; ln -f node_modules/dep/README node_modules/dep/TWIN
}
DATA='.env shop.db data/shop.db data/hook.js public/uploads/photo.js photos/a.jpg server/state.json server/config.php config.js'`

let [system, folder] = []
const run = (script, ...args) =>
  new Promise((done) => {
    const words = ['--all', `--target=${system.pid}`, 'sh', '-c', script, 'sh', ...args]
    execFile('nsenter', words, (error, out, said) => done({ code: error?.code ?? 0, out, said }))
  })
const sh = async (line) => {
  const { code, out, said } = await run(
    guestScript('test', `set -e\n${HELPERS}\nmkdir -p /opt/shop; cd /opt/shop; ${line}`),
  )
  assert.is(code, 0, said)
  return out.trim()
}
const survey = async () => {
  const { out } = await run(FIND_FILES_PATIENTLY, 'unit:shop.service')
  return parseServiceStates(out, [{ kind: 'unit', name: 'shop.service' }], Date.now())[0]
}
const runKeeper = ({ functions }, { id, args }, before = '') =>
  run(
    guestScript(
      'test',
      `set -f\n${functions}\n${before}\nmkdir -p "$1"; cd "$1"; shift; keep "$@"`,
    ),
    locateVersion(id),
    ...args,
  )
const keep = async () => {
  const [version] = programKeeper.list({ services: [await survey()] })
  const { code, said } = await runKeeper(programKeeper, version)
  assert.is(code, 0, said)
  return locateVersion(version.id)
}
const go = async (verb, kept, wanted = 0, since = 0) => {
  const args = [newRunName(), '0', verb, '/var/aside/program', kept, `${since}`, 'shop.service']
  await until(async () => (await run(RUN, ...args)).out.startsWith('exit'))
  const [state, encoded] = (await run(RUN, ...args)).out.split('\n')
  const log = Buffer.from(encoded, 'base64').toString()
  assert.is(state, `exit ${wanted}`, log)
  return log
}
const describe = () =>
  sh("{ find . -printf '%p %y %U %m %l\\n'; grep -r '' . /root/.shop; } | sort")
const CLEAN_UPDATE =
  'tar cf /tmp/data.tar $DATA; find . -mindepth 1 -delete; release 2.10; tar xf /tmp/data.tar'

test.before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'jarvis-program-'))
  system = await bootSystem(folder)
})
test.before.each(async () => {
  await sh('rm -rf /opt/* /var/aside /var/backups/jarvis-kept')
  await sh(
    "release 1.0; put old $DATA; chown -R 5 server/*.js dist; unit 'tail -f /dev/null' /opt/shop",
  )
})
test.after(async () => {
  await system?.close()
  rmSync(folder, { recursive: true })
})

test('code that is named like local settings goes back, and the settings stay', async () => {
  const code =
    'server/local.js server/local_storage.py server/passport-local.js server/settings.php'
  const settings = 'server/local_settings.py server/config.php sites/default/settings.php'
  await sh(`put old ${code} ${settings}`)
  const kept = await keep()
  await sh(`release 2.10; put new ${code} ${settings}`)
  await go('back', kept)
  assert.equal(
    (await sh(`grep -l new ${code} ${settings}`)).trim().split('\n'),
    settings.split(' '),
  )
})

const SETTINGS =
  '.env.production secrets.json secrets.py server/.env.local .next/standalone/.env server/config.php'
const putSecrets = () =>
  sh(`put Quince7Jam ${SETTINGS} server/mail.json .env.example; chmod 640 server/mail.json
    put code server/secrets.js .next/standalone/server.js`)

test('a copy holds no settings and no private file, and going back leaves them alone', async () => {
  await putSecrets()
  const kept = await keep()
  assert.is(await sh(`tar xOf ${kept}/program.tar.gz | grep -c Quince7Jam || :`), '0')
  await sh(`release 2.10; put new ${SETTINGS} server/mail.json; rm server/secrets.js .env.example`)
  await go('back', kept)
  const found = await sh(`cat ${SETTINGS} server/mail.json | uniq; cat index.js server/secrets.js`)
  assert.is(found, 'new\n1.0\ncode')
})

test('an older copy that is filtered after its update goes back, and leaves the settings alone', async () => {
  await putSecrets()
  const [version] = programKeeper.list({ services: [await survey()] })
  const kept = locateVersion(version.id)
  await runKeeper(programKeeper, version, LIST_WITH_SECRETS)
  await sh(`release 2.10; put new ${SETTINGS} server/mail.json; rm server/secrets.js`)
  const filter = `${programKeeper.functions}\nhas_room() { :; }\ncd "$(mktemp -d)" && filter "$1" && mv ./* "$1"`
  assert.is((await run(guestScript('test', filter), kept)).code, 0)
  assert.is(await sh(`tar xOf ${kept}/program.tar.gz | grep -c Quince7Jam || :`), '0')
  await go('back', kept)
  const found = await sh(`cat ${SETTINGS} server/mail.json | uniq; cat index.js server/secrets.js`)
  assert.is(found, 'new\n1.0\ncode')
})

test('a program does not go back without settings that its copy has left out', async () => {
  await putSecrets()
  const kept = await keep()
  await sh('release 2.10; rm server/mail.json')
  assert.match(await go('back', kept, UNCHANGED), '/opt/shop/server/mail.json is gone')
})

test('a private file that the application has dropped since is no obstacle', async () => {
  await sh('put Quince7Jam server/sessions/a; chmod 600 server/sessions/a')
  const kept = await keep()
  assert.not.match(await sh(`tar tf ${kept}/program.tar.gz`), 'sessions/a')
  await sh('release 2.10; rm server/sessions/a')
  await go('back', kept)
})

const putPrivate = (files) => sh(`put Quince7Jam ${files}; chmod 600 ${files}`)
const listLost = async (kept, since = '0') =>
  (await run(INSPECT, kept, '/opt/shop', since)).out.match(/(?<=^lost \/opt\/shop\/).*/gm)?.sort()

test('private files that an update has wiped are required wherever they lay, except for sessions and caches', async () => {
  const needed = ['server/keys/master.key', 'server/mail.json', 'server/store/notes.json']
  await sh('mv server/main.js server/main.ts; rm server/only-1.0.js')
  await putPrivate(`${needed.join(' ')} server/sessions/a server/cache/1/b`)
  const kept = await keep()
  assert.is(await sh(`tar xOf ${kept}/program.tar.gz | grep -c Quince7Jam || :`), '0')
  await sh(`${CLEAN_UPDATE}; mkdir server/keys server/store`)
  assert.equal(await listLost(kept), needed)
  assert.match(await go('back', kept, UNCHANGED), 'is gone')
})

test('a private file may be gone if files came and went in its folder before the update', async () => {
  await putPrivate('server/quiet/a server/busy/a server/store/notes server/store/users server/key')
  await putPrivate('server/staged/key')
  const kept = await keep()
  await sh('rm -r server/quiet/a server/staged; mkdir server/staged')
  await putPrivate('server/busy/b server/store/users server/lock')
  const readSecond = async () => Number(await sh('touch /run/now; stat -c %Z /run/now'))
  const since = (await readSecond()) + 1
  await until(async () => (await readSecond()) >= since)
  await sh('release 2.10; rm server/busy/a server/store/notes server/key')
  await putPrivate('server/store/notes-v2')
  const needed = ['server/key', 'server/staged/key', 'server/store/notes']
  assert.equal(await listLost(kept, `${since}`), needed)
  await putPrivate(needed.join(' '))
  await go('back', kept, 0, since)
})

test('a program that only root may read is copied with its assets', async () => {
  await sh('chmod -R go= .')
  assert.match(await sh(`tar tf ${await keep()}/program.tar.gz`), 'public/logo.svg')
})

test('the program goes back, the data in its folder stays, and the undo is exact', async () => {
  const [kept, former] = [await keep(), await survey()]
  assert.not.match(await sh(`tar tf ${kept}/program.tar.gz`), /\.env|shop\.db|photo\.js|a\.jpg/)
  await sh('put new $DATA')
  assert.not(comparePrograms('shop', former.program, (await survey()).program))
  const wanted = await describe()
  await sh(`${CLEAN_UPDATE}; put 1.0 public/logo.svg`)
  const { before, after } = comparePrograms('shop', former.program, (await survey()).program)
  assert.equal([before, after], ['1.0', '2.10'])
  const newer = await describe()
  await go('back', kept)
  assert.fixture(await describe(), wanted)
  assert.equal((await survey()).program.places, former.program.places)
  await go('undo', kept)
  assert.fixture(await describe(), newer)
})

test('a post among the code stays, whether it was saved before the update or after it', async () => {
  await sh('put old content/pages.php content/tags.php; systemctl restart shop')
  const kept = await keep()
  // The clock of files moves in ticks, and lags behind that of the journal until the next one.
  const settle = 'touch /run/a /run/b; until [ /run/b -nt /run/a ]; do touch /run/b; done'
  await sh(`put post content/pages.php content/new.php; systemctl stop shop; ${settle}
put 2.10 index.js server/main.js; chown -R 5 .; systemctl start shop; ${settle}; put later content/tags.php`)
  const own = (await run(INSPECT, kept, '/opt/shop', '0', 'shop.service')).out.match(/^own .*/gm)
  assert.equal(
    own.sort(),
    ['new', 'pages', 'tags'].map((name) => `own /opt/shop/content/${name}.php`),
  )
  await go('back', kept)
  assert.is(await sh('systemctl stop shop; cat index.js content/*'), '1.0\npost\npost\nlater')
})

test('a later undo needs the newer files, and drops no edit', async () => {
  const kept = await keep()
  assert.match(await go('undo_later', kept, UNCHANGED), 'deleted')
  await sh(CLEAN_UPDATE)
  await go('back', kept)
  assert.match((await run(FIND_SET_ASIDE, '/var/aside/program')).out, 'whole')
  await go('undo_later', kept)
  assert.is((await run(FIND_SET_ASIDE, '/var/aside/program')).out, 'end\n')
  assert.is(await sh('cat index.js; rm -r /var/aside'), '2.10')
  await go('back', kept)
  await sh('put mine index.js')
  assert.match(await go('undo_later', kept, UNCHANGED), 'index.js has been changed since')
})

test('after an updater has died, its parked data comes back, and without it nothing starts', async () => {
  const kept = await keep()
  await sh(
    'put new .env shop.db data/shop.db; cp -a /opt/shop /tmp/shop; find . -mindepth 1 -delete',
  )
  assert.match((await run(INSPECT, kept, '/opt/shop')).out, 'lost /opt/shop/data')
  assert.match(await go('back', kept, UNCHANGED), 'is gone')
  await sh(`mkdir -p /opt/shop.backup/files/opt; mv /tmp/shop /opt/shop.backup/files/opt
printf '/opt/shop/%s\\n' .env shop.db data public/uploads config.js >/opt/shop.backup/.manifest`)
  await go('back', kept)
  assert.is(await sh('cat index.js public/logo.svg .env data/shop.db'), '1.0\n1.0\nnew\nnew')
})

test("the owner's scripts stay, and what the application has deleted does not come back", async () => {
  await sh('put old hooks/a.js server/store/1.sst')
  const kept = await keep()
  await sh('rm server/store/1.sst; put new hooks/b.js server/store/2.sst; release 2.10')
  await go('back', kept)
  assert.is(await sh('cat index.js hooks/b.js; ls server/store'), '1.0\nnew\n2.sst')
  await sh('rm -r /var/aside; put edited hooks/a.js; put 2.10 node_modules/dep-1.0/index.js')
  await go('back', kept, 0, Math.ceil(Date.now() / 1000) + 60)
  assert.is(await sh('cat hooks/a.js node_modules/dep-1.0/index.js'), 'edited\n1.0')
})

test('after chmod -R 755, data without an extension is not taken for code', async () => {
  await sh("put old orders store/CURRENT; put '#!/old' start; cp /bin/true tool; chmod -R 755 .")
  const kept = await keep()
  await sh("put newer orders store/CURRENT; put '#!/new' start; cp /bin/false tool; release 2.10")
  await go('back', kept)
  assert.is(await sh('./tool; cat orders store/CURRENT start'), 'newer\nnewer\n#!/old')
})

test('parked data is not passed over for a database that the newer version has begun', async () => {
  const kept = await keep()
  await sh(`mkdir -p /opt/shop.backup/files/opt/shop; cp -a data /opt/shop.backup/files/opt/shop
echo /opt/shop/data >/opt/shop.backup/.manifest; release 2.10; put more data/shop.db`)
  assert.not.match((await run(INSPECT, kept, '/opt/shop')).out, 'lost')
  await sh('rm -r data; put empty data/shop.db')
  assert.match((await run(INSPECT, kept, '/opt/shop')).out, 'lost /opt/shop/data/shop.db')
  await go('back', kept, UNCHANGED)
})

test('nothing goes back while the updater runs', async () => {
  const kept = await keep()
  await sh(
    "release 2.10; put 'tail -f /dev/null; :' /usr/bin/update; systemd-run -u updater -p Type=exec bash /usr/bin/update",
  )
  try {
    assert.match(await go('back', kept, UNCHANGED), 'still running')
  } finally {
    await sh('systemctl stop updater')
  }
})

test('a damaged archive, a full disk and a link change nothing', async () => {
  const kept = await keep()
  await sh(
    `${CLEAN_UPDATE}; systemctl start shop; mkdir /var/aside; mount -t tmpfs -o size=1m none /var/aside`,
  )
  const newer = await describe()
  assert.match(await go('back', kept, UNCHANGED), 'free space')
  await until(async () => (await system.sh('systemctl is-active shop')).code === 0)
  assert.is(await describe(), newer)

  await sh('umount /var/aside; mv dist /var/tmp/dist; ln -s /var/tmp/dist dist')
  assert.match(await go('back', kept, UNCHANGED), 'has become a link')
  await sh(
    `rm dist; mv /var/tmp/dist dist; echo rot | dd of=${kept}/program.tar.gz bs=1 seek=99 conv=notrunc`,
  )
  assert.match(await go('back', kept, UNCHANGED), 'damaged')
  assert.not.match((await run(INSPECT, kept, '/opt/shop')).out, 'copy whole')
  assert.is(await describe(), newer)
})

test('an update before or during the copy leaves no copy', async () => {
  const [version] = programKeeper.list({ services: [await survey()] })
  const during = 'tar() { command tar "$@"; echo 2.10 >/opt/shop/index.js; }'
  assert.is((await runKeeper(programKeeper, version, during)).code, 1)
  assert.is((await runKeeper(programKeeper, version)).code, 1)
})

test('a command of npm, a tool of uv and a single binary are found and put back', async () => {
  const [npm, uv] = ['/usr/lib/node_modules/shop', '/root/.local/share/uv/tools/shop']
  const layouts = [
    [
      npm,
      '3.1',
      `put '  "version": "3.1",' ${npm}/package.json ${npm}/config/a.js; ln -s ${npm}/bin/shop /usr/bin/shop`,
    ],
    [
      uv,
      '4.1',
      `put 1 ${uv}/pyvenv.cfg ${uv}/lib/python3/site-packages/shop-4.1.dist-info/RECORD; ln -s ${uv}/bin/shop /usr/bin/shop`,
    ],
    ['/usr/bin/shop', undefined, ':'],
  ]
  for (const [place, version, install] of layouts) {
    await sh(
      `rm -f /root/.shop; ${install}; put 1 "$(readlink -m /usr/bin/shop)"; chmod 755 /usr/bin/shop; unit 'shop serve' /root; rm -r /opt/shop`,
    )
    const [kept, { program }] = [await keep(), await survey()]
    assert.equal([Object.keys(program.places)[0], program.version], [place, version])
    const remove = () => sh(`rm -rf ${place} /usr/bin/shop /opt/shop /var/aside`)
    await remove()
    assert.ok(comparePrograms('shop', program, (await survey()).program), place)
    await go('back', kept)
    assert.equal((await survey()).program.places, program.places)
    await remove()
  }
})

test("a package that no repository has goes back, and the owner's configuration outlasts the next upgrade", async () => {
  const install = (version) =>
    sh(`cd /tmp; put ${version} deb/usr/bin/till deb/etc/till/own deb/etc/till/stock
put '/etc/till/own\n/etc/till/stock' deb/DEBIAN/conffiles
put 'Package: till\nVersion: 1:${version}\nArchitecture: all\nMaintainer: none\nDescription: till' deb/DEBIAN/control
dpkg-deb -b deb; dpkg --force-confold -i deb.deb
# apt trusts its cache while the status of dpkg has the same size and second.
rm -f /var/cache/apt/*.bin`)
  const read = () => sh('cat /usr/bin/till /etc/till/stock /etc/till/own')
  await install(1)
  await sh('put mine /etc/till/own')
  const usedPackages = [{ name: 'till', version: '1:1' }]
  const [version] = packageKeeper.list({ services: [{ usedPackages }] })
  const { code, said } = await runKeeper(packageKeeper, version)
  assert.is(code, 0, said)
  await install(2)
  const [, file] = /^offered \S+ (.*)/m.exec((await run(FIND_FORMER, 'till=1:1')).out)
  await sh(`apt-get -y --allow-downgrades -o Dpkg::Options::=--force-confold install ${file}`)
  assert.is(await read(), '1\n1\nmine')
  await install(3)
  assert.is(await read(), '3\n3\nmine')
})

test('the packages that a service has loaded are found', async () => {
  await sh('systemctl restart shop')
  await until(async () => (await survey()).mapped.includes('coreutils'))
  assert.ok((await survey()).mapped.includes('libc6'))
})

test('a unit of the owner belongs to the package of its code, and not to that of its interpreter', async () => {
  await sh(`cd /tmp; put one app/opt/shop/main.py
put 'Package: shop\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: shop' app/DEBIAN/control
dpkg-deb -b app; dpkg -i app.deb`)
  const { packages } = await survey()
  await sh('dpkg -P shop')
  assert.equal(packages, ['shop'])
})

test.run()
