/** Which changes are innocent, although they came just before a failure, and which go back together. */
import * as assert from 'uvu/assert'
import { hours, seconds } from '../../../../lib/base/clock.ts'
import { findSuspects } from '../../../../lib/incidents/diagnosis/outages.ts'
import { listSettingSuspects } from '../../../../lib/incidents/diagnosis/suspects/settings.ts'
import { findWayBack } from '../../../../lib/incidents/repairs/changes.ts'
import { decideStep } from '../../../../lib/incidents/repairs/decide.ts'
import { isOwnRepair, listVainReverts } from '../../../../lib/jobs/trials/origin.ts'
import { suite } from '../../../support/uvu.ts'

const test = suite('changes that are cleared')

const SINCE = hours(100)
const AT = SINCE - seconds(10)
const LOG = '/var/lib/db/tc.log'
const BAD_MAGIC = `[ERROR] Bad magic header in ${LOG}`
const service = { kind: 'unit', name: 'db.service' }
const file = { type: 'file', uid: 100, gid: 100, mode: '660' }

const closed = (sparesOwner: boolean) => ({
  differences: [{ how: 'closed', path: LOG, at: AT, lacking: 0, loadedBy: [], sparesOwner }],
})
const record = (id: number, item) => ({
  id,
  kind: 'files',
  earliest: AT,
  latest: AT,
  services: [service.name],
  items: [item],
})
const edit = (id: number, path: string) =>
  record(id, { path, how: 'edited', before: { ...file, id: 'a' }, after: { ...file, id: 'b' } })
const vain = (reverted, startedAt = SINCE + 1) => ({
  state: 'failed',
  code: 'persists',
  startedAt,
  input: { reverted, starts: [service] },
})

const find = ({
  differences = [],
  changes = [],
  lines = [BAD_MAGIC],
  jobs = [],
  backups = [],
  flaw = 'damaged-data',
  written = {},
}) => {
  const files = Object.fromEntries(changes.map(({ items: [one] }) => [one.path, one.after]))
  const roots = [{ scope: 'whole', path: '/var/lib/db' }]
  const services = [
    { ...service, roots, packages: [], libraries: [], mapped: ['jre'], versions: {} },
  ]
  const log = lines.map((text) => ({ text, firstAt: SINCE, lastAt: SINCE }))
  const examined = { services: [{ ...service, startedAt: SINCE, crashes: [], log }] }
  const diagnosis = { reason: 'failed', cause: 'crashed', service, flaw: { kind: flaw } }
  const outage = { checks: [], diagnoses: [diagnosis], since: SINCE, passedAt: AT - 1 }
  const scene = {
    now: SINCE + hours(1),
    snapshot: { guests: [], nodes: [], backups: [{ vmid: 1, points: backups }], storages: [] },
    inside: () => ({ at: SINCE, fileDigest: 'x', ports: [], examined }),
    listVainReverts: () =>
      listVainReverts(jobs, (id) => jobs.find((one) => one.id === id).nextError),
    changes: {
      of: () => changes,
      surveyOf: () => ({ services, files }),
      snapshotsOf: () => [],
      copies: { has: (id) => id !== 'lost', read: (id) => Buffer.from(`${id}\n`) },
      versions: {
        dataOf: () => ({ [service.name]: [{ places: ['/srv/tables'], files: written }] }),
      },
      surveyor: { comparisons: { of: () => ({ files: differences }) } },
    },
  }
  const problem = { id: 'down', kind: 'check.down', object: 'guest/1', evidence: [], outage }
  const suspects = findSuspects(problem, scene)
  const offered = suspects.filter(
    (suspect) => decideStep('revert', { now: SINCE, outage, suspect }).when === 'click',
  )
  return { suspects, offered, args: findWayBack(problem, { toRevert: suspects })?.args }
}

/** The subject of the cause gets an exclamation mark. */
const list = (given): string[] =>
  find(given).suspects.map(({ subject, isCause }) => subject + (isCause ? '!' : ''))

const offer = (given): unknown[] => {
  const { changes = [], differences = [] } = find(given).args
  return [...changes, ...differences]
}
const differ = (how, path, at = AT) => ({ how, path, at, count: 1, lacking: 0, loadedBy: [] })

test('permissions that have kept nobody out do not explain damaged data', () => {
  assert.equal(list(closed(true)), [])
  assert.equal(list(closed(false)), [`${LOG}!`])
  const lines = ['Operating system error number 13', BAD_MAGIC]
  assert.equal(list({ ...closed(true), lines }), [`${LOG}!`])
})

test('the same holds for recorded permissions', () => {
  const change = (after) => ({
    changes: [record(1, { path: LOG, how: 'permissions', before: file, after })],
  })
  assert.equal(list(change({ ...file, mode: '644' })), [])
  assert.equal(list(change({ ...file, mode: '460' })), [`${LOG}!`])
  assert.equal(list(change({ ...file, uid: 0 })), [`${LOG}!`])
})

test('damaged code is offered although its error reads like damaged data, but is the cause only if it is loaded or named', () => {
  const cut = (path: string, more = {}) => ({
    ...differ('changed', path),
    hasShrunk: true,
    ...more,
  })
  const modules = cut('/usr/lib/jvm/17/lib/modules', { package: 'jre', hasShrunk: false })
  const jar = cut('/usr/share/java/h2.jar', { package: 'libh2-java' })
  const cache = cut('/usr/lib/python3/yaml/__pycache__/reader.pyc', { isCache: true })
  const offerFor = (one, line: string): string[] =>
    find({ differences: [one], lines: [line] }).offered.map(
      ({ subject, isCause }) => subject + (isCause ? '!' : ''),
    )
  const ofJava = 'Error occurred during initialization of VM: corrupt jimage'
  assert.equal(offerFor(modules, ofJava), [modules.path])
  assert.equal(offerFor({ ...modules, loadedBy: [service.name] }, ofJava), [`${modules.path}!`])
  assert.equal(offerFor(jar, 'Error: Invalid or corrupt jarfile'), [jar.path])
  assert.equal(offerFor(jar, `Error: Invalid or corrupt jarfile ${jar.path}`), [`${jar.path}!`])
  assert.equal(offerFor(cache, "ImportError: bad magic number in 'yaml'"), [cache.path])
  for (const innocent of [{ ...modules, how: 'deleted' }, cut('/etc/motd')])
    assert.equal(list({ differences: [innocent] }), [], innocent.path)
})

test('an edited file of a package does not explain a denied access', () => {
  const differences = [{ ...differ('changed', '/usr/share/jre/index.html'), package: 'jre' }]
  const lines = ['Cannot open /mnt/share/x: Permission denied']
  assert.equal(list({ differences, lines, flaw: 'denied' }), [])
})

test('a difference is cleared only by its own revert, in this outage, that is known not to have helped', () => {
  const after = (...jobs): string[] => list({ ...closed(false), jobs })
  assert.equal(after(vain([LOG])), [])
  for (const jobs of [
    [vain([LOG], SINCE - 1)],
    [vain([LOG, '/etc/other'])],
    [{ ...vain([LOG]), code: 'unsure' }],
    [{ state: 'done', input: {} }, vain([LOG])],
  ])
    assert.equal(after(...jobs), [`${LOG}!`])
})

test('one of two edits is no longer the cause after its revert, and stays until both have gone back', () => {
  const other = '/var/lib/db/db.conf'
  const after = (...jobs): string[] => list({ changes: [edit(2, other), edit(1, LOG)], jobs })
  assert.equal(after(), [`${LOG}!`, other])
  assert.equal(after(vain([1])), [LOG, other])
  assert.equal(after(vain([1, 2]), vain([2]), vain([1])), [])
})

test('what was closed together is one suspect, whether the record or the baseline has seen it', () => {
  const after = { ...file, uid: 0 }
  const given = {
    lines: [`[ERROR] Cannot open ${LOG}: Permission denied`],
    changes: [record(1, { path: '/var/lib/db/pages', how: 'permissions', before: file, after })],
    differences: [
      ...[LOG, '/srv/tables/undo', '/root', '/etc/sudoers'].map((path) => differ('closed', path)),
      differ('closed', '/srv/earlier', AT - seconds(9)),
    ],
  }
  assert.equal(list(given), [`${LOG}!`])
  assert.equal(offer(given), [1, LOG, '/srv/tables/undo'])
  assert.equal(list({ ...given, jobs: [vain(offer(given))] }), [])
})

test('closed paths that have nothing to do with the service do not go back together', () => {
  const differences = ['/usr/share/plugins', '/etc/ssl/private'].map((one) => differ('closed', one))
  assert.is(offer({ lines: ['[ERROR] Permission denied'], differences }).length, 1)
})

test('a file that was edited and closed is one suspect, whose button says what goes back', () => {
  const howWith = (lacking: number) => {
    const differences = [differ('closed', LOG), { ...differ('changed', LOG), lacking }]
    return find({ differences }).suspects.map(({ difference }) => difference.how)
  }
  assert.equal([howWith(0), howWith(1)], [['changed'], ['closed']])
})

test('a backup takes no step away from a file that was edited and closed', () => {
  const former = { writtenAt: hours(1), seenAt: hours(2) }
  const howOf = (path: string, more = {}) => {
    const shorter = { lacking: 1, former, hasShrunk: true, mustBeCut: true }
    const differences = [differ('closed', path), { ...differ('changed', path), ...shorter }]
    const clues = { flaw: 'denied', lines: ['[ERROR] Permission denied'] }
    const { offered } = find({ differences, backups: [{ at: hours(3) }], ...clues, ...more })
    return offered.map(({ difference, canRevert }) => canRevert && difference.how)
  }
  for (const path of ['/var/lib/db/a.py', '/srv/tables/a.py', '/usr/local/share/a.py']) {
    assert.equal(howOf(path, { backups: [] }), ['closed'], path)
    assert.equal(howOf(path), ['changed'], path)
    assert.equal(howOf(path, { written: { [path]: { isWrittenAtWork: true } } }), ['closed'], path)
  }
})

test('a revert that has led to another error is repeated together with what that error names', () => {
  const [plugin, conf] = ['/usr/share/plugins/a.conf', '/var/lib/db/db.conf']
  const given = {
    changes: [edit(1, conf)],
    differences: [differ('deleted', LOG), differ('changed', plugin, AT - seconds(60))],
  }
  const further = (id, reverted, path) => ({ ...vain(reverted), id, nextError: [`Bad ${path}`] })
  const after = (...jobs) => offer({ ...given, jobs })
  assert.equal(after(), [LOG])
  assert.equal(after(vain([LOG])), [1])
  const first = further(1, [LOG], plugin)
  assert.equal(after(first), [LOG, plugin])
  assert.not.match(list({ ...given, jobs: [first] }).join(), '!')
  const vague = [further(1, [LOG], 'login')]
  assert.equal(after(...vague), [1, LOG])
  assert.equal(offer({ ...given, lines: ['[ERROR] Aborting'], jobs: vague }), [1])
  assert.equal(after(further(2, [LOG, plugin], conf), first), [1, LOG, plugin])
  const late = record(2, { path: LOG, how: 'deleted', before: { ...file, id: 'a' } })
  assert.equal(offer({ ...given, changes: [late], jobs: [first] }), [LOG, plugin])
})

test('data whose owner has kept his rights is not closed to its service, and hides no loss', () => {
  const tightened = { ...differ('closed', '/srv/tables/private'), sparesOwner: true }
  const lines = ['Permission denied']
  assert.not.match(list({ lines, differences: [tightened] }).join(), '!')
  const lost = differ('deleted', '/usr/share/zoneinfo/UTC', AT + 1)
  assert.equal(offer({ lines, differences: [tightened, lost] }), [lost.path])
})

test('a key that was closed beside the fault stays closed, unless the error names it', () => {
  const key = '/var/lib/db/server.key'
  const close = (id, path) =>
    record(id, { path, how: 'permissions', before: file, after: { ...file, uid: 0 } })
  const lines = [`Cannot open ${LOG}: Permission denied`]
  const differences = [LOG, key].map((path) => differ('closed', path))
  assert.equal(offer({ lines, differences }), [LOG])
  assert.equal(offer({ lines, changes: [close(2, key), close(1, LOG)] }), [1])
  assert.equal(
    offer({ lines: [`Cannot open ${LOG} and ${key}: Permission denied`], differences }),
    [LOG, key],
  )
})

test('a cut file with another owner comes from a backup, if one has it', () => {
  const former = { writtenAt: 0, seenAt: 0 }
  const differences = [
    differ('closed', LOG),
    { ...differ('changed', LOG), lacking: 1, hasShrunk: true, former },
  ]
  const howWith = (backups) =>
    find({ differences, backups }).suspects.map(({ difference }) => difference.how)
  assert.equal([howWith([{ at: 1 }]), howWith([])], [['changed'], ['closed']])
})

test('an earlier revert is not repeated if it was for another service, or cannot share the job', () => {
  const other = '/etc/nginx/nginx.conf'
  const further = (reverted, starts = [service]) => [
    { ...vain(), id: 1, input: { reverted, starts }, nextError: [BAD_MAGIC] },
  ]
  const differences = [differ('deleted', LOG)]
  assert.equal(offer({ differences, jobs: further([other]) }), [other, LOG])
  assert.equal(offer({ differences, jobs: further([other], [{ name: 'nginx.service' }]) }), [LOG])
  const uncopied = record(1, { path: other, how: 'deleted', before: { ...file, id: 'lost' } })
  assert.equal(offer({ differences, changes: [uncopied], jobs: further([1]) }), [LOG])
  const below = (count) =>
    offer({
      changes: [edit(1, LOG)],
      differences: [{ ...differ('closed', '/var/lib/db'), count }],
      jobs: further(['/var/lib/db']),
    })
  assert.equal([below(1), below(9)], [[1, '/var/lib/db'], [1]])
})

test('a disk that has only grown is no suspect', () => {
  const count = (after: string): number => {
    const items = [{ key: 'rootfs', before: 'pool:disk-0,size=900M', after }]
    const changes = [{ id: 1, kind: 'configuration', earliest: AT, latest: AT, items }]
    const outage = { diagnoses: [{ reason: 'not-startable', cause: 'crashed' }] }
    const timeline = { failedAt: SINCE, workedAt: AT, goodStartAt: 0 }
    return listSettingSuspects(changes, { outage, evidence: [] }, timeline).length
  }
  const changed = ['disk-0,size=5G', 'disk-1,size=5G', 'disk-0,ro=1,size=5G', 'disk-0,size=1M']
  assert.equal(
    changed.map((one) => count(`pool:${one}`)),
    [0, 1, 1, 1],
  )
})

test('what Jarvis has put back from the baseline is repaired, until that is undone', () => {
  const groups = [
    { how: 'changed', path: '/usr/lib/libz.so' },
    { how: 'moved', path: '/etc/db', movedTo: '/etc/db.bak' },
  ]
  const job = (id: number, kind: string, part: object) => ({
    id,
    state: 'done',
    endedAt: SINCE,
    steps: [],
    input: { parts: [{ kind, part }] },
  })
  const changes = [
    record(1, { path: '/usr/lib/libz.so', how: 'unproved' }),
    record(2, { path: '/etc/db.bak/db.conf', how: 'deleted' }),
    edit(3, '/etc/db/db.conf'),
    { ...record(4, { path: '/usr/lib/libz.so', how: 'unproved' }), latest: SINCE + 1 },
  ]
  const list = (...jobs) => changes.filter((one) => isOwnRepair(one, jobs)).map(({ id }) => id)
  const revert = job(7, 'baseline', { groups })
  assert.equal([list(revert), list(job(8, 'undo', { job: 7 }), revert)], [[1, 2], []])
})

test.run()
