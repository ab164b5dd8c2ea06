/** Notes the data of a service, plays an update, and compares, with the real systemd, journal and shell. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { hours } from '../../../../lib/base/clock.ts'
import { hasTraceOfUpdate } from '../../../../lib/cluster/changes/data/compare.ts'
import {
  findEmptyStart,
  hasDataOfImage,
  inspectData,
  inspectElsewhere,
} from '../../../../lib/cluster/changes/data/inspect.ts'
import { hasRunSince, isUntouchedSince } from '../../../../lib/cluster/changes/data/listing.ts'
import { keepVanished } from '../../../../lib/cluster/changes/data/missing.ts'
import {
  compareWithRecord,
  recordData,
  takeRecord,
} from '../../../../lib/cluster/changes/data/recorder.ts'
import { LARGE_DISK } from '../../../../lib/cluster/changes/data/scripts.ts'
import { createVersionStore } from '../../../../lib/cluster/changes/version-store.ts'
import { guestScript, nodeMachine } from '../../../../lib/cluster/machine.ts'
import { openTestDb } from '../../../support/database.ts'
import { suiteNeeding } from '../../../support/requirements.ts'
import { bootSystem, noSystemd } from '../../../support/systemd.ts'

const test = suiteNeeding('the data of a real service', noSystemd())

let [system, folder] = []
const exec = (_, words, { input = '' } = {}) =>
  new Promise((done) => {
    const command = typeof words === 'string' ? ['sh', '-c', words] : words
    execFile('nsenter', ['--all', `--target=${system.pid}`, ...command], (error, stdout, stderr) =>
      done({ code: error?.code ?? 0, stdout, stderr }),
    )
      .stdin.on('error', () => {})
      .end(input)
  })

/** `header COOKIE VERSION PAGES` prints the beginning of a SQLite database. `settle` waits for the next tick of the files' clock. */
const HELPERS = `header() { printf 'SQLite format 3\\0'; head -c 27 /dev/zero; printf "\\\\$1"; head -c 19 /dev/zero; printf "\\\\$2"; head -c $(($3 * 4096 - 64)) /dev/zero; }
settle() { touch /run/a /run/b; until [ /run/b -nt /run/a ]; do touch /run/b; done; }
stop() { systemctl stop shop; journalctl --sync; settle; }
start() { settle; systemctl start shop; journalctl --sync; settle; }`
const sh = async (line) => {
  const script = guestScript('test', `set -e\n${HELPERS}\ncd /var/lib/shop; ${line}`)
  const { code, stderr } = await exec('', script)
  assert.is(code, 0, stderr)
}

const SEED = `rm -rf /var/lib/shop/* /srv/* /opt/shop; mkdir -p pages store1 /opt/shop/book /opt/shop/docs /srv/till
seq -f 'Plum jam %g' 200 >journal; echo '{"schema":1,"notes":["Quince"]}' >notes.json; header 1 1 4 >shop.db
echo Damson | tee pages/a.txt pages/b.txt store1/index segment-1 shot-1 shot-2 shot-3 /opt/shop/book/a /opt/shop/docs/a.md /srv/till/orders shop.log
echo '{"started":1700000000,"version":"1.0.0"}' >state; echo 'open("/srv/till/orders"); open("stock.csv")' >/opt/shop/main.py
echo Damson | tee /opt/shop/stock.csv /opt/shop/README`

const machine = nodeMachine('pve')
const service = {
  kind: 'unit',
  name: 'shop.service',
  roots: [],
  packages: ['shop'],
  program: { places: { '/opt/shop': 'none' } },
}

/** Plays what happens before the stop, while the service is off, and after its start. */
const play = async ({ seed = ':', before = ':', off = ':', after = ':', ...known }) => {
  const { hasWorked = false, failing = [] } = known
  await sh(`stop; ${SEED}; ${seed}; start`)
  const at = Date.now()
  const record = await takeRecord({ ssh: { exec }, machine }, service, undefined, { at })
  await sh(`${before}; stop; ${off}; start; ${after}`)
  const site = {
    ssh: { exec },
    cluster: { snapshot: () => ({ guests: [], nodes: [] }) },
    connectionsOf: () => [],
    bindTargetsOf: () => ['/srv'],
    changes: {
      versions: { dataOf: () => ({ [service.name]: [record] }) },
      surveyOf: () => ({ services: [service] }),
    },
    insideOf: () => ({ servers: hasWorked ? [service] : [] }),
  }
  const going = { earliest: at, latest: Date.now(), services: [service.name], failing }
  return { site, going, record, inspect: (options) => inspectData(site, machine, going, options) }
}
const describe = (loss) => loss && `${loss.how} ${loss.path.replace('/var/lib/shop/', '')}`

test.before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'jarvis-data-'))
  system = await bootSystem(folder)
  await exec(
    '',
    `printf '[Service]\\nExecStart=tail -f /dev/null\\nStateDirectory=shop\\n[Unit]\\nStartLimitIntervalSec=0\\n' >/etc/systemd/system/shop.service
mkdir -p /var/lib/shop; systemctl daemon-reload; systemctl start shop`,
  )
})
test.after(async () => {
  await system?.close()
  rmSync(folder, { recursive: true })
})

const RELEASE = 'for n in $(seq 10); do echo >/opt/shop/$n.py; done'
const UPDATES = [
  [
    'converts a file that its code names',
    { off: 'sed -i s/D/d/ /opt/shop/stock.csv' },
    'converted /opt/shop/stock.csv',
  ],
  ['rewrites a file that no code names', { off: 'sed -i s/D/d/ /opt/shop/README' }],
  ['renames a file', { after: 'mv journal journal.old' }, 'moved journal'],
  ['numbers a file anew', { after: 'mv segment-1 segment-2' }, 'moved segment-1'],
  ['numbers a folder anew', { off: 'mv store1 store2' }, 'moved store1/index'],
  [
    'copies its store to a folder with a new number, and works',
    {
      seed: 'seq 20000 >store1/index',
      after: 'cp -r store1 store2; rm -r store1',
      hasWorked: true,
    },
    'moved store1/index',
  ],
  ['compresses a part of a series', { after: 'gzip shot-1' }, 'moved shot-1'],
  ['moves a small folder', { off: 'mv pages /srv/pages' }, 'moved pages/a.txt'],
  [
    'moves a file that only the code names',
    { off: 'rm /srv/till/orders' },
    'moved /srv/till/orders',
  ],
  [
    'splits a file',
    { after: 'head -n 50 journal >old; sed -i 1,50d journal' },
    'converted journal',
  ],
  ['raises a number', { after: 'sed -i s/:1,/:2,/ notes.json' }, 'converted notes.json'],
  ['changes a schema', { after: 'header 2 1 4 >shop.db', hasWorked: true }, 'converted shop.db'],
  ['writes only the log of a database', { after: 'seq 9 >shop.db-wal' }, 'converted shop.db'],
  ['begins a database anew', { off: 'rm shop.db; header 1 1 1 >shop.db' }, 'moved shop.db'],
  [
    'converts data beside the code',
    { off: 'sed -i s/D/d/ /opt/shop/book/a' },
    'converted /opt/shop/book/a',
  ],
  [
    'converts a post of seconds ago',
    { before: 'echo Pear >new', after: 'echo 2 >new' },
    'converted new',
  ],
  [
    'moves a post of seconds ago',
    { before: 'echo Pear >new', after: 'mv new pages' },
    'moved pages/new',
  ],
  [
    'follows a post',
    { before: 'sed -i s/Quince/Pear/ notes.json; echo Fig >new', after: 'touch mark' },
  ],
  [
    'follows a compaction',
    {
      before: 'sed -i 1,190d journal; header 2 1 2 >shop.db; echo >segment-2; rm segment-1',
      after: 'touch mark',
    },
  ],
  [
    'appends, logs and notes its start',
    {
      after: `echo Fig >>journal; echo Oops >shop.log; echo '{"started":1800000000,"version":"2.0.0"}' >state`,
    },
  ],
  ['brings its own documents', { off: `${RELEASE}; echo new >/opt/shop/docs/a.md` }],
  [
    'works, saves and compacts',
    {
      after: 'sed -i s/Quince/Pear/ notes.json; header 2 1 2 >shop.db; rm pages/a.txt',
      hasWorked: true,
    },
  ],
]

for (const [what, update, wanted] of UPDATES)
  test(`an update that ${what} ${wanted ? 'bars' : 'allows'} the former version`, async () => {
    const { inspect } = await play(update)
    assert.is(describe((await inspect()).loss), wanted)
  })

test('a service that fails counts as never having worked, even if a look has seen it running', async () => {
  const after = 'sed -i s/Quince/Pear/ notes.json'
  const { inspect } = await play({ after, hasWorked: true, failing: [service.name] })
  assert.is(describe((await inspect()).loss), 'converted notes.json')
})

// Like NFS, a ramfs is no local disk and has no birth times.
const ON_SHARE = `mkdir -p /nas; mountpoint -q /nas || mount -t ramfs ramfs /nas; rm -rf /nas/*; mkdir -p /nas/shop/book/2024
echo Damson >/nas/shop/book/2024/a; echo 'open("/nas/shop")' >/opt/shop/nas.py`

test('data that has moved on a share bars the former version and the snapshot', async () => {
  const after = 'mv journal journal.old; mv /nas/shop/book /nas/shop/pages'
  const { site, going, inspect } = await play({ seed: ON_SHARE, after })
  const loss = { how: 'moved', path: '/nas/shop/book/2024/a', elsewhere: 'its share' }
  assert.equal((await inspect()).loss, loss)
  assert.equal(await inspectElsewhere(site, machine, going.earliest + 1), { loss, unread: [] })
})

test('the files of a package are no data, until somebody writes them', async () => {
  const install = `printf '/var/lib/shop/%s\\n' app.ru old.ru >/var/lib/dpkg/info/shop.list; settle`
  const seed = `echo one | tee app.ru old.ru; ${install}`
  const { inspect } = await play({ seed, off: `rm old.ru; echo two >app.ru; ${install}` })
  assert.is((await inspect()).loss, undefined)
  await sh('echo three >app.ru')
  assert.is(describe((await inspect()).loss), 'converted app.ru')
})

test('data is untouched only if no entry has changed since the former run ended', async () => {
  const { record } = await play({ before: 'echo Fig >>journal; settle' })
  const check = (known = record) => isUntouchedSince({ ssh: { exec }, machine }, service, known)
  assert.ok(await check())
  assert.not.ok(await check({ ...record, shares: ['/nas'] }))
  assert.not.ok(await check({ ...record, files: {} }))
  const gone = await check({ ...record, places: ['/srv/gone'] }).catch((thrown) => thrown)
  assert.is(gone.kind, 'unreachable')
  await sh('touch -r journal /run/was; echo Pear >>journal; touch -r /run/was journal')
  assert.not.ok(await check())
  const removed = await play({ after: 'rm pages/a.txt' })
  assert.not.ok(await check(removed.record))
})

test('the data of a container belongs only to the image that has last worked with it', async () => {
  const container = { kind: 'container', name: 'db', roots: [], image: { id: 'new' } }
  const answer = `now 200\nplace /data\nentry 81a4 2 9 1 1 1 /data/a\nevent 100 end\nchanged 99\nend\n`
  const ssh = { exec: async () => ({ code: 0, stdout: answer }) }
  const former = { ...container, image: { id: 'old' } }
  const record = await takeRecord({ ssh, machine }, former, undefined, { at: 0 })
  const versions = { dataOf: () => ({ db: [record] }) }
  const site = { ssh, changes: { versions, surveyOf: () => ({ services: [container] }) } }
  assert.ok(await hasDataOfImage(site, machine, 'db', 'old'))
  assert.not.ok(await hasDataOfImage(site, machine, 'db', 'older'))
})

test('only a trace of the first start that bears on the lost file blames the update', () => {
  const files = { '/nas/in/a': {}, '/nas/state.json': {} }
  const hasTrace = (path, folders = { '/nas': 101, '/nas/in': 900 }) => {
    const present = { files: { [path]: { bornAt: 0, changedAt: 101 } }, folders, endedAt: 100 }
    return hasTraceOfUpdate({ record: { files }, present }, '/nas', '/nas/in/a')
  }
  assert.ok(hasTrace('/nas/pages/a') && hasTrace('/opt/a', { '/nas': 101 }))
  for (const path of ['/opt/a', '/nas/app.log', '/nas/app.pid', '/nas/state.json'])
    assert.not.ok(hasTrace(path), path)
})

test('untouched data on a share holds back no rollback, unless it cannot be listed', async () => {
  const { site, going } = await play({ seed: ON_SHARE, after: 'mv journal journal.old' })
  const inspect = () => inspectElsewhere(site, machine, going.earliest + 1)
  assert.equal(await inspect(), { loss: undefined, unread: [] })
  site.ssh = { exec: async () => ({ code: 0, stdout: 'cut\nend\n' }) }
  assert.equal((await inspect()).unread, [service.name])
})

test('one renamed file among many in a folder of a share is found, whatever others write there later', async () => {
  const seed = `${ON_SHARE}; for n in $(seq 9); do echo $n >/nas/shop/book/2024/page$n.txt; done`
  const after = `cd /nas/shop/book/2024; mv page5.txt all.db; touch -d '1 hour' .`
  const { loss } = await (await play({ seed, after })).inspect()
  assert.is(loss?.path, '/nas/shop/book/2024/page5.txt')
})

test('a file that anybody may have deleted from a share only needs a click', async () => {
  const before = 'rm /nas/shop/book/2024/a'
  const after = `find /nas -type d -exec touch -d '1 hour' {} +`
  const { inspect } = await play({ seed: ON_SHARE, before, after })
  const { loss, unrecorded, doubtful } = await inspect()
  assert.equal([loss, unrecorded, doubtful], [undefined, [service.name], '/nas/shop/book/2024/a'])
})

test('a share that does not answer needs a click, hides no loss on the disk, and proves no start', async () => {
  const { site, inspect } = await play({ seed: ON_SHARE, after: 'mv journal journal.old' })
  const hang = 'case $* in */nas/*) kill -KILL $$; esac; exec /usr/bin/find "$@"'
  await sh(`printf '#!/bin/sh\\n%s' '${hang}' >/usr/local/bin/find; chmod 755 /usr/local/bin/find`)
  const { loss, unrecorded, found } = await inspect({ readsAll: true })
  const error = await findEmptyStart(site, machine, found).catch((thrown) => thrown)
  const [known] = site.changes.versions.dataOf()[service.name]
  const record = await takeRecord({ ssh: { exec }, machine }, service, known, { at: 0 })
  const other = { ...known, version: 'another' }
  const ofOther = await takeRecord({ ssh: { exec }, machine }, service, other, { at: 0 })
  await sh('rm /usr/local/bin/find')
  assert.not.ok(ofOther.files['/nas/shop/book/2024/a'])
  site.changes.versions.dataOf = () => ({ [service.name]: [record] })
  assert.is((await inspect()).doubtful, '/nas/shop', 'the record may lack newer files')
  assert.is(error?.kind, 'unreachable')
  assert.ok(record.files['/nas/shop/book/2024/a'])
  assert.equal([describe(loss), unrecorded], ['moved journal', [service.name]])
})

test('a share that is mounted within a folder of the service is listed too', async () => {
  const seed = 'mkdir nas; mount -t ramfs ramfs nas; echo Damson >nas/a'
  const { loss } = await (await play({ seed, after: 'rm nas/a' })).inspect()
  await sh('umount nas')
  assert.equal([describe(loss), loss?.elsewhere], ['moved nas/a', 'its share'])
})

test('no backup of a container brings back what has moved in its bind mount', async () => {
  const { site, going } = await play({ off: 'rm /srv/till/orders' })
  site.ssh = {
    exec: (_, words, options) => exec('', words.slice(words.indexOf('--') + 1), options),
  }
  const guest = { kind: 'lxc', vmid: 100, node: 'pve' }
  assert.is((await inspectData(site, guest, going)).loss.elsewhere, 'its bind mount')
})

test('a compaction at the start of the former version is no empty start, but a new store is', async () => {
  const { site, inspect } = await play({})
  const { found } = await inspect({ readsAll: true })
  await sh('sed -i 1,199d journal; header 2 1 1 >shop.db')
  assert.is(await findEmptyStart(site, machine, found), undefined)
  await sh('mv shop.db unknown; header 1 1 1 >shop.db')
  assert.is(describe(await findEmptyStart(site, machine, found)), 'emptied shop.db')
})

test('a service that has stopped or started again since a look gets no record from it', async () => {
  const hasRun = (seconds) =>
    hasRunSince({ ssh: { exec }, machine }, service, Date.now() / 1000 - seconds)
  await sh('stop; start')
  assert.equal([await hasRun(0), await hasRun(3600)], [true, false])
  await sh('stop')
  assert.not.ok(await hasRun(0))
})

test('a listing that is cut off is no record', async () => {
  await sh(`stop; ${SEED}; start; printf '#!/bin/sh\\nkill -KILL $$' >/usr/local/bin/find`)
  await sh('chmod 755 /usr/local/bin/find')
  const taking = takeRecord({ ssh: { exec }, machine }, service, undefined, { at: Date.now() })
  const error = await taking.catch((thrown) => thrown)
  await sh('rm /usr/local/bin/find')
  assert.is(error.kind, 'unreachable')
})

test('a database server is found among the processes of its own unit alone', async () => {
  await sh(
    'cp /usr/bin/tail /opt/postgres; systemd-run -u till -p Type=exec /opt/postgres -f /dev/null',
  )
  const hasServer = async (name) =>
    (await takeRecord({ ssh: { exec }, machine }, { ...service, name }, undefined, { at: 0 }))
      .hasServer
  assert.equal(
    [await hasServer('till.service'), await hasServer('shop.service')],
    [true, undefined],
  )
})

test('a large disk is listed again only after a day', async () => {
  const versions = createVersionStore(await openTestDb(), undefined)
  const start = Date.now() + hours(1)
  const noteAfter = async (ms) => {
    const [survey, working] = [{ services: [service] }, [{ service, isProved: true }]]
    await recordData({ ssh: { exec }, machine }, { versions }, survey, working, start + ms)
    return versions.dataOf('node/pve')[service.name][0].at - start
  }
  assert.equal([await noteAfter(0), await noteAfter(hours(1))], [0, hours(1)])
  await sh(
    `printf '#!/bin/sh\\necho; echo disk 0 ${LARGE_DISK}' >/usr/local/bin/df; chmod +x /usr/local/bin/df`,
  )
  const times = [await noteAfter(hours(2)), await noteAfter(hours(3)), await noteAfter(hours(26))]
  await sh('rm /usr/local/bin/df')
  assert.equal(times, [hours(2), hours(2), hours(26)])
})

const SHOP = '/var/lib/shop'
const MANY = 'mkdir -p tables; for n in a b c d e f g h i j k l; do seq 3000 >tables/$n; done'
const STARTS = [
  ['has lost the content of its folder', { off: 'rm -r ./*' }, SHOP],
  ['has a new database of the same size', { off: 'rm shop.db; header 1 1 4 >shop.db' }, SHOP],
  [
    'has lost its database beside larger files',
    { seed: 'seq 99999 >film', off: 'rm shop.db' },
    SHOP,
  ],
  [
    'has new tables of the same size',
    { seed: MANY, off: `rm tables/*; ${MANY}; touch -d '1 min' tables/*` },
    SHOP,
  ],
  [
    'has made a small folder again',
    { off: 'rm -r /srv/till; mkdir /srv/till; echo Greengage >/srv/till/orders' },
    '/srv/till',
  ],
  [
    'has made its keys anew deep in its folder',
    {
      seed: 'rm -r ./*; echo {} >state; mkdir -p a/b/c/d/e/f; seq 999 >a/b/c/d/e/f/key',
      off: 'mv a/b/c /srv/old; mkdir -p a/b/c/d/e/f; seq 2 999 >a/b/c/d/e/f/key',
    },
    SHOP,
  ],
  [
    'has unpacked the same files again',
    {
      seed: `touch -d '1 hour ago' pages/*`,
      off: 'rm -r pages; mkdir pages; echo Damson | tee pages/a.txt pages/b.txt',
    },
  ],
  [
    'has unpacked only one of them again',
    {
      seed: `touch -d '1 hour ago' pages/*`,
      off: 'rm -r pages; mkdir pages; echo Damson >pages/a.txt',
    },
    `${SHOP}/pages`,
  ],
  ['has written on', { after: 'echo Pear >>journal; header 1 1 5 >shop.db; rm pages/a.txt' }],
  ['has saved a file by replacing it', { off: 'sed -i s/Damson/Quince/ /srv/till/orders' }],
  ['has a new release', { off: `rm /opt/shop/README /opt/shop/stock.csv; ${RELEASE}` }],
  [
    'has a copy of its data',
    { off: 'cp -a . /srv/copy; rm -r ./*; cp -a /srv/copy/. .', after: 'header 1 1 5 >shop.db' },
  ],
]
const compare = (record) =>
  compareWithRecord({ ssh: { exec }, machine }, service, record, Date.now())
const takeNext = () =>
  takeRecord({ ssh: { exec }, machine }, service, undefined, { at: Date.now() })

for (const [name, steps, place] of STARTS)
  test(`a service that ${name} ${place ? 'lacks' : 'has'} its data`, async () => {
    const { record } = await play(steps)
    assert.is((await compare(record)).losses[0]?.place, place)
  })

test('lost data is back with its old files, and not with new ones', async () => {
  const { record } = await play({
    off: 'mkdir /srv/aside; mv ./* /srv/aside; header 1 1 4 >shop.db',
  })
  const next = { ...(await takeNext()), ...(await compare(record)) }
  await sh('header 1 1 9 >shop.db; seq 999 >journal')
  assert.is((await compare(next)).losses[0]?.place, SHOP)
  await sh('rm ./*; mv /srv/aside/* .')
  assert.equal((await compare(next)).losses, [])
})

test('a record keeps a database that is deleted while its service runs, but no files that only pass through', async () => {
  const { record } = await play({ after: 'rm -r ./* /srv/till/orders' })
  const next = await takeNext()
  keepVanished(next, record)
  assert.equal([`${SHOP}/shop.db` in next.files, '/srv/till/orders' in next.files], [true, false])
})

test('a small folder that is made anew is lost', async () => {
  const { record } = await play({
    off: 'rm -r pages; mkdir pages; echo Quince | tee pages/a.txt pages/b.txt',
  })
  assert.is((await compare(record)).losses[0]?.place, `${SHOP}/pages`)
})

for (const [how, back] of [
  [
    'its folder, also after a later save',
    'rmdir /srv/till; mv /srv/old /srv/till; sed -i s/Pear/Fig/ /srv/till/orders',
  ],
  ['a copy of its file', 'cp -p /srv/old/orders /srv/till/'],
])
  test(`data that was saved once more at the stop is back with ${how}`, async () => {
    const { record } = await play({
      off: 'sed -i s/Damson/Pears/ /srv/till/orders; settle; mv /srv/till /srv/old; mkdir /srv/till',
    })
    const next = { ...(await takeNext()), ...(await compare(record)) }
    await sh('seq 99 >/srv/till/orders')
    assert.is((await compare(next)).losses[0]?.place, '/srv/till')
    await sh(`rm /srv/till/orders; ${back}`)
    assert.equal((await compare(next)).losses, [])
  })

test.run()
