/** What the end of an outage finds, over several records of one service. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { followLosses } from '../../../../lib/cluster/changes/data/losses.ts'
import { pickMoves } from '../../../../lib/cluster/changes/data/moves.ts'
import { createDataProof } from '../../../../lib/cluster/changes/data/proof.ts'
import { recordData } from '../../../../lib/cluster/changes/data/recorder.ts'
import { machineKey, nodeMachine } from '../../../../lib/cluster/machine.ts'

const test = suite('missing data')

const machine = nodeMachine('pve')
const key = machineKey(machine)
const [PHOTOS, INBOX, INDEX] = ['/srv/photos', '/srv/inbox', '/srv/index']

/** The service has one file in each of three folders, and a record of them. */
const openShop = async () => {
  let [now, records, work] = [hours(1000), {}, Promise.resolve()]
  const service = { kind: 'unit', name: 'shop.service', roots: [], loadedAt: now }
  const folder = (place, at = now / 1000) => [
    `place ${place}`,
    `entry 41ed 1 4096 1 ${at} ${at} ${place}`,
  ]
  const file = (place, at) => `entry 81a4 ${at} 900 ${at} ${at} ${at} ${place}/one`
  const whole = (place, at = 1) => [...folder(place, at), file(place, at)]
  const disk = { [PHOTOS]: whole(PHOTOS), [INBOX]: whole(INBOX), [INDEX]: whole(INDEX) }
  const shop = { deadShare: undefined, onCommand() {} }
  const exec = async (_, command, { input }) => {
    shop.onCommand()
    const isCut =
      shop.deadShare && String(command).includes('list_entries') && !input.startsWith('local')
    const lines = Object.entries(disk).flatMap(([one, all]) => (one === shop.deadShare ? [] : all))
    const stdout = [`now ${now / 1000}`, ...(isCut ? ['cut'] : lines), 'end\n'].join('\n')
    return { code: 0, stdout, stderr: '' }
  }
  const options = {
    ssh: { exec },
    clock: { now: () => now, monotonic: () => now },
    versions: {
      dataOf: () => structuredClone(records),
      saveData: (_, all) => {
        records = structuredClone(all)
      },
      saveServers() {},
    },
    surveyOf: () => ({ services: [service] }),
    enqueue: (_, next) => (work = next()),
    listDifferences: async () => [],
  }
  const proof = createDataProof(options)
  const pass = (ms) => (now += ms)
  const record = async () => {
    const working = [{ service, isProved: true }]
    await recordData({ ssh: { exec }, machine }, options, options.surveyOf(), working, pass(1000))
    proof.forget(key)
  }
  const start = async () => {
    service.loadedAt = pass(seconds(30))
    await record()
  }
  const listLacking = () =>
    proof
      .listLacking(key)
      .flatMap(({ places, isUnlisted }) => [...places, ...(isUnlisted ? ['unlisted'] : [])])
  /** `meanwhile` happens while the service is down. */
  const fail = async (
    meanwhile = () => {},
    isComparedFirst = false,
    beforeComparison = () => {},
  ) => {
    const since = pass(minutes(10))
    meanwhile()
    if (!isComparedFirst) await start()
    await beforeComparison()
    const recovery = { machine, services: [service.name], since, backSince: now }
    while (!proof.hasCompared(recovery)) {
      await work
      pass(seconds(30))
    }
    if (isComparedFirst) await start()
    return listLacking()
  }
  const empty = (place) => {
    disk[place] = folder(place)
  }
  const makeAnew = (place) => {
    const at = pass(seconds(5)) / 1000
    disk[place] = [...whole(place, at), `entry 41ed 1 4096 ${at} ${at} ${at} ${place}`]
    return disk[place]
  }
  /** The file of the folder gives way to another while the service works. */
  const turnOver = async (place) => {
    const at = pass(hours(1)) / 1000
    disk[place] = [...folder(place), file(place, at).replace(/one$/, 'other')]
    await record()
    pass(minutes(1))
  }
  const dismiss = () => proof.accept(key, service.name)
  disk[PHOTOS].push(`share ${PHOTOS}`)
  await record()
  pass(minutes(1))
  const steps = { pass, record, start, fail, empty, turnOver, dismiss, listLacking, proof }
  return Object.assign(shop, {
    disk,
    folder,
    whole,
    makeAnew,
    readFiles: () => records[service.name][0].files,
    ...steps,
  })
}

test('a folder whose files have left it before the outage has lost nothing', async () => {
  const shop = await openShop()
  await shop.turnOver(INBOX)
  shop.empty(INBOX)
  assert.equal(await shop.fail(), [])
})

test('a folder that has kept its files has lost them, also if that was some time before the outage', async () => {
  const shop = await openShop()
  await shop.turnOver(INDEX)
  shop.pass(hours(1))
  await shop.record()
  for (const place of [PHOTOS, INDEX]) shop.empty(place)
  assert.equal(await shop.fail(), [PHOTOS, INDEX])
})

test('such a folder hides no loss in another, and the bare mount point of a disk is no such folder', async () => {
  const shop = await openShop()
  await shop.turnOver(INBOX)
  await shop.turnOver(PHOTOS)
  shop.empty(PHOTOS)
  const unmount = () => Object.assign(shop.disk, { [INBOX]: shop.folder(INBOX, 1) })
  assert.equal(await shop.fail(unmount), [INBOX])
})

test('the return of one folder leaves the loss of another', async () => {
  const shop = await openShop()
  assert.equal(await shop.fail(() => [PHOTOS, INBOX].forEach(shop.empty)), [PHOTOS, INBOX])
  shop.disk[PHOTOS] = shop.whole(PHOTOS)
  await shop.start()
  assert.equal(shop.listLacking(), [INBOX])
  shop.disk[INBOX] = shop.whole(INBOX)
  await shop.start()
  assert.equal(shop.listLacking(), [])
})

test('a share that has died in the outage is in doubt until it answers', async () => {
  const shop = await openShop()
  assert.equal(await shop.fail(() => Object.assign(shop, { deadShare: PHOTOS })), ['unlisted'])
  for (const expected of [['unlisted'], ['unlisted'], []]) {
    if (expected.length === 0) shop.deadShare = undefined
    shop.pass(hours(1))
    await shop.record()
    assert.equal(shop.listLacking(), expected)
  }
})

test('the return of a folder leaves the doubt about a share', async () => {
  const shop = await openShop()
  const told = await shop.fail(() => Object.assign(shop, { deadShare: PHOTOS }).empty(INBOX))
  assert.equal(told, [INBOX, 'unlisted'])
  shop.disk[INBOX] = shop.whole(INBOX)
  await shop.start()
  assert.equal(shop.listLacking(), ['unlisted'])
  shop.deadShare = undefined
  await shop.start()
  assert.equal(shop.listLacking(), [])
})

test('work in another folder does not keep that doubt from ending', async () => {
  const shop = await openShop()
  await shop.fail(() => Object.assign(shop, { deadShare: PHOTOS }))
  await shop.turnOver(INBOX)
  shop.deadShare = undefined
  await shop.turnOver(INDEX)
  assert.equal(shop.listLacking(), [])
})

test('a loss long after the outage of a whole machine is not blamed on it', async () => {
  const shop = await openShop()
  shop.proof.suspect(key, shop.pass(0))
  shop.pass(minutes(31))
  shop.empty(INBOX)
  await shop.start()
  assert.equal(shop.listLacking(), [])
})

test('a file that its service has written stays its work after the next start, until it has rested', async () => {
  const shop = await openShop()
  await shop.turnOver(INDEX)
  await shop.start()
  const isWritten = () => shop.readFiles()[`${INDEX}/other`].isWrittenAtWork
  assert.is(isWritten(), true)
  shop.pass(hours(50))
  for (const _ of [1, 2]) await shop.start()
  assert.is(isWritten(), undefined)
})

test('a share that stays dead is dismissed only once', async () => {
  const shop = await openShop()
  await shop.fail(() => Object.assign(shop, { deadShare: PHOTOS }))
  shop.dismiss()
  assert.equal(await shop.fail(), [])
})

test('a folder that was restored from a backup is missed again at the next loss', async () => {
  const shop = await openShop()
  const makeAnew = () => shop.makeAnew(INBOX)
  await shop.fail(makeAnew)
  makeAnew()
  await shop.start()
  shop.dismiss()
  assert.equal(await shop.fail(makeAnew), [INBOX])
})

test('a loss that is dismissed while a record is taken stays dismissed', async () => {
  const shop = await openShop()
  await shop.fail(() => shop.empty(INBOX))
  shop.pass(hours(1))
  shop.onCommand = shop.dismiss
  await shop.record()
  assert.equal(shop.listLacking(), [])
})

test('a second start in one outage does not forget what the first has lacked', async () => {
  const shop = await openShop()
  const startAgain = () => {
    shop.pass(minutes(5))
    shop.empty(INBOX)
    return shop.start()
  }
  assert.equal(await shop.fail(() => shop.empty(PHOTOS), false, startAgain), [INBOX, PHOTOS])
})

for (const isComparedFirst of [false, true]) {
  const order = `compared ${isComparedFirst ? 'before' : 'after'} the new record`

  test(`an open loss hides no loss of the next outage, ${order}`, async () => {
    const shop = await openShop()
    await shop.fail(() => shop.empty(INBOX), isComparedFirst)
    assert.equal(await shop.fail(() => shop.empty(PHOTOS), isComparedFirst), [PHOTOS, INBOX])
  })

  for (const lose of ['start', 'fail'])
    test(`a folder that returns after a ${lose} hides no loss of another, ${order}`, async () => {
      const shop = await openShop()
      shop.empty(INBOX)
      await shop[lose]()
      const swap = () => Object.assign(shop.disk, { [INBOX]: shop.whole(INBOX) })
      assert.equal(await shop.fail(() => swap() && shop.empty(PHOTOS), isComparedFirst), [PHOTOS])
    })
}

test('Dismiss before or during a comparison does not cover the loss of that outage', async () => {
  for (const isDuring of [false, true]) {
    const shop = await openShop()
    await shop.fail(() => shop.empty(INBOX))
    const dismissOnce = () => {
      shop.onCommand = () => {}
      shop.dismiss()
    }
    const dismiss = isDuring ? () => Object.assign(shop, { onCommand: dismissOnce }) : dismissOnce
    assert.equal(await shop.fail(() => shop.empty(PHOTOS), false, dismiss), [PHOTOS])
  }
})

test('neither work nor an ordinary restart adds to an open loss', async () => {
  const shop = await openShop()
  await shop.fail(() => shop.empty(PHOTOS))
  await shop.turnOver(INBOX)
  shop.empty(INDEX)
  await shop.proof.compareAgain(machine)
  await shop.start()
  await shop.proof.compareAgain(machine)
  assert.equal(shop.listLacking(), [PHOTOS])
})

test('old files that return in an outage do not make up for those with which the service has worked since', async () => {
  const shop = await openShop()
  shop.empty(INDEX)
  await shop.start()
  await shop.turnOver(INDEX)
  const told = await shop.fail(() => Object.assign(shop.disk, { [INDEX]: shop.whole(INDEX) }))
  assert.equal(told, [INDEX])
})

test('the old volume takes the place of the new one without a further loss', async () => {
  const shop = await openShop()
  const [OLD, NEW] = ['/srv/volumes/old', '/srv/volumes/new']
  const mount = (id, volume, other) => {
    for (const place of Object.keys(shop.disk)) delete shop.disk[place]
    shop.disk[volume] = [
      `container ${id.repeat(64)}`,
      `mounted ${volume}`,
      ...shop.whole(volume, volume === OLD ? 1 : 2),
    ]
    if (other) shop.disk[other] = shop.whole(other, other === OLD ? 1 : 2).slice(1)
  }
  mount('a', OLD)
  for (const _ of [1, 2]) await shop.start()
  shop.pass(hours(1))
  await shop.record()
  assert.equal(await shop.fail(() => mount('b', NEW, OLD)), [OLD])
  assert.equal(await shop.fail(() => mount('c', OLD, NEW)), [])
})

test('a small file that has outlasted a loss may go when the data returns', async () => {
  const shop = await openShop()
  const part = `entry 81a4 3 20 3 3 3 ${INDEX}/upload.part`
  shop.disk[INDEX].push(part)
  await shop.start()
  const leave = (lines) => () => Object.assign(shop.disk, { [INDEX]: lines })
  assert.equal(await shop.fail(leave([...shop.folder(INDEX, 1), part])), [INDEX])
  assert.equal(await shop.fail(leave(shop.whole(INDEX))), [])
})

test('after two new beginnings in one outage, the first files are awaited', async () => {
  const shop = await openShop()
  const begin = () => shop.makeAnew(INDEX)
  assert.equal(await shop.fail(begin, false, () => begin() && shop.start()), [INDEX])
  shop.disk[INDEX] = shop.whole(INDEX)
  await shop.start()
  assert.equal(shop.listLacking(), [])
})

test('a disk that has come late at the last start is missed after an outage', async () => {
  const shop = await openShop()
  shop.empty(INDEX)
  await shop.start()
  shop.disk[INDEX] = shop.whole(INDEX)
  assert.equal(await shop.fail(() => shop.empty(INDEX)), [INDEX])
})

test('Dismiss of an old loss does not cover what the service has saved and lost since', async () => {
  const shop = await openShop()
  await shop.fail(() => shop.empty(INDEX))
  await shop.turnOver(INDEX)
  assert.equal(await shop.fail(() => shop.empty(INDEX), false, shop.dismiss), [INDEX])
})

test('"Check again" takes no work for a loss when a share answers again', async () => {
  const shop = await openShop()
  await shop.fail(() => Object.assign(shop, { deadShare: PHOTOS }))
  shop.empty(INBOX)
  shop.deadShare = undefined
  await shop.proof.compareAgain(machine)
  assert.equal(shop.listLacking(), [])
})

test('a dismissed folder is missed again before the next record', async () => {
  const shop = await openShop()
  await shop.fail(
    () => shop.makeAnew(INDEX),
    false,
    () => shop.pass(seconds(5)),
  )
  shop.dismiss()
  assert.equal(await shop.fail(() => shop.empty(INDEX)), [INDEX])
})

test('the first files end a loss, also if the folder has begun anew once more', async () => {
  const shop = await openShop()
  await shop.fail(() => shop.makeAnew(INDEX))
  shop.pass(hours(1))
  await shop.record()
  await shop.fail(() => shop.makeAnew(INDEX))
  assert.equal(await shop.fail(() => Object.assign(shop.disk, { [INDEX]: shop.whole(INDEX) })), [])
})

test('restarts do not keep a folder that was cleared long ago in question', async () => {
  const shop = await openShop()
  shop.empty(INDEX)
  for (const _ of [1, 2, 3]) {
    await shop.start()
    shop.pass(hours(24))
  }
  assert.equal(await shop.fail(), [])
})

test('a folder that was added with a loss is no substitute, unless a volume was left', async () => {
  const shop = await openShop()
  const ADDED = '/srv/added'
  await shop.fail(() =>
    Object.assign(shop.disk, { [ADDED]: shop.whole(ADDED), [INDEX]: shop.folder(INDEX) }),
  )
  const told = await shop.fail(() =>
    Object.assign(shop.disk, { [ADDED]: shop.folder(ADDED), [INDEX]: shop.whole(INDEX) }),
  )
  assert.equal(told, [ADDED])
})

const toFile = (name, bytes, at, more = {}) => ({
  identity: `${name}.${at}`,
  bytes,
  bornAt: at,
  writtenAt: at,
  changedAt: at,
  ...more,
})

test('of two moved folders, the larger one neither hides the other nor ends the loss alone', () => {
  const [albums, db] = [`${PHOTOS}/data/albums`, `${PHOTOS}/data/db`]
  const files = Object.fromEntries(
    Array.from({ length: 30 }, (_, at) => [`${albums}/${at}.jpg`, toFile(at, 900_000, 1)]),
  )
  files[`${db}/rows`] = toFile('rows', 500_000, 1)
  const record = { now: 500, at: 500_000, loadedAt: 400_000, places: [PHOTOS], files }
  const fresh = { [`${db}/rows`]: toFile('rows', 450_000, 600) }
  const births = { [PHOTOS]: 1, [albums]: 600, [db]: 600 }
  const present = { now: 700, places: [], files: fresh, folders: { [PHOTOS]: 600 }, births }
  const [missing] = followLosses(record, present, [], 700_000)
  assert.ok(missing.files[`${db}/rows`])
  const reported = { ...record, losses: [{ ...missing, isReported: true }] }
  const findAfter = (more) =>
    followLosses(
      reported,
      { ...present, now: 900, files: { ...files, ...more }, births: { ...births, [albums]: 1 } },
      [],
      900_000,
    )[0]
  assert.ok(findAfter(fresh))
  assert.is(findAfter({}), undefined)
})

test('the return of a moved folder leaves the loss of a database beside it', () => {
  const files = { '/srv/a/shop.db': toFile('db', 900, 1), '/srv/a/pages/1': toFile('1', 900, 1) }
  const list = (some) => ({
    now: 700,
    places: [],
    files: some,
    folders: { '/srv/a': 600 },
    births: {},
  })
  const record = { now: 500, at: 500_000, places: ['/srv/a'], files }
  const [missing] = followLosses(record, list({}), [], 700_000)
  const reported = { ...record, losses: [{ ...missing, isReported: true }] }
  const { '/srv/a/shop.db': _, ...pages } = files
  assert.ok(followLosses(reported, list(pages), [], 900_000)[0])
  assert.is(followLosses(reported, list(files), [], 900_000)[0], undefined)
})

test('the return of a database leaves a later loss in the same folder', () => {
  const db = { '/srv/a/shop.db': toFile('db', 90, 1, { content: { schema: [1, 1], ends: [] } }) }
  const pages = { '/srv/a/1': toFile('1', 900, 1) }
  const list = (files, now) => ({
    now,
    at: now * 1000,
    files,
    places: ['/srv/a'],
    folders: {},
    births: {},
  })
  const first = list({ ...db, ...pages }, 500)
  const [loss] = followLosses(first, list(pages, 700), [], 700_000)
  for (const record of [first, list(pages, 700)]) {
    const reported = { ...record, losses: [{ ...loss, isReported: true }] }
    const findAfter = (files) =>
      followLosses(reported, list(files, 900), [], 900_000).flatMap((one) => Object.keys(one.files))
    assert.equal([pages, db, first.files].map(findAfter), [['/srv/a/shop.db'], ['/srv/a/1'], []])
  }
})

test('a last save is told from a new file within one second, unless its time is rounded', () => {
  const lost = { place: '/srv', files: { '/srv/a': toFile('a', 900, 1) }, replacedAt: 600.7 }
  const record = { now: 650, places: [], files: {}, losses: [{ ...lost, isReported: true }] }
  const isBack = (writtenAt) => {
    const files = { '/srv/a': toFile('a', 901, 690, { writtenAt }) }
    return !followLosses(record, { now: 700, files, folders: {}, births: {} }, [], 0)[0]
  }
  assert.equal([599, 600.2, 600, 600.8].map(isBack), [true, true, false, false])
})

test('an older folder that takes the place of the lost one does not bring its data back', () => {
  const list = (at, bornAt) => ({
    now: at + 100,
    places: [],
    files: { '/srv/a/rows': toFile('rows', 900, at) },
    folders: {},
    births: { '/srv/a': bornAt },
  })
  const record = { ...list(400, 50), places: ['/srv/a'] }
  const [missing] = followLosses(record, list(600, 600), [], 0)
  const reported = { ...record, losses: [{ ...missing, isReported: true }] }
  const isBack = (bornAt) => !followLosses(reported, list(800, bornAt), [], 0)[0]
  assert.equal([20, 50].map(isBack), [false, true])
})

test('only the whole store of a database server can go back', () => {
  const file = toFile('rows', 900, 1)
  const missing = { place: '/srv', files: { '/srv/db/shop/rows': file } }
  const files = { ...missing.files, '/srv/db/log': file, '/srv/old/rows': file }
  const isPart = (path, hasServer) =>
    pickMoves([{ path, movedTo: '/srv/old', lacking: 0 }], [missing], {
      places: ['/srv'],
      files,
      hasServer,
    })[0].isPartOfDatabase
  assert.equal(
    [isPart('/srv/db/shop', true), isPart('/srv/db', true), isPart('/srv/db/shop', undefined)],
    [true, undefined, undefined],
  )
})

test('a file beside a database does not prove its return, unless the whole disk was restored', () => {
  const settings = { '/srv/settings': toFile('settings', 900, 1) }
  const content = { schema: [1, 1], ends: ['a', 'b'] }
  const files = { ...settings, '/srv/db': toFile('db', 900, 1, { content }) }
  const record = {
    now: 650,
    places: [],
    files: {},
    losses: [{ place: '/srv', files, replacedAt: 600, isReported: true }],
  }
  const isBack = (some, systemBornAt) => {
    const present = { ...some, '/srv/db': toFile('db', 900, 700) }
    const births = { '/etc': systemBornAt }
    return !followLosses(record, { now: 800, files: present, folders: {}, births }, [], 0)[0]
  }
  record.losses[0].replacedAt = 5
  assert.not.ok(isBack(settings, 10), 'a file from an image is older than the guest')
  assert.equal([isBack(settings, 1), isBack(settings, 700), isBack({}, 700)], [false, true, false])
})

for (const isComparedFirst of [false, true])
  test(`a subfolder that each start makes anew is missed each time, also after an ordinary restart or Dismiss, compared ${isComparedFirst ? 'before' : 'after'} the new record`, async () => {
    const shop = await openShop()
    const large = `entry 81a4 5 90000 1 1 1 ${INDEX}/large`
    const remake = (withFile = true) => {
      const at = shop.pass(seconds(5)) / 1000
      const [folder, file] = [
        `entry 41ed 2 4096 ${at} ${at} ${at}`,
        `entry 81a4 ${at} 90 ${at} ${at} ${at}`,
      ]
      const work = [`${folder} ${INDEX}/tmp`, ...(withFile ? [`${file} ${INDEX}/tmp/a`] : [])]
      shop.disk[INDEX] = [...shop.whole(INDEX), large, ...work]
    }
    remake()
    await shop.start()
    const fail = (withFile) => shop.fail(() => remake(withFile), isComparedFirst)
    for (const _ of [1, 2]) {
      assert.equal(await fail(true), [`${INDEX}/tmp`])
      shop.dismiss()
    }
    remake()
    await shop.start()
    assert.equal(await fail(false), [`${INDEX}/tmp`])
  })

test.run()
