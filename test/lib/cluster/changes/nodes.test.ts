/** The real scripts survey a folder that stands in for the root of a node. */

import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { days, minutes } from '../../../../lib/base/clock.ts'
import { createFileCopies } from '../../../../lib/cluster/changes/copies.ts'
import { listUsedPackages } from '../../../../lib/cluster/changes/programs/packages.ts'
import { createSurveyor } from '../../../../lib/cluster/changes/services/surveyor.ts'
import { listSuspectsAround } from '../../../../lib/incidents/diagnosis/suspects/around.ts'
import { listNodeSuspects } from '../../../../lib/incidents/diagnosis/suspects/node.ts'
import { revertNodeChange } from '../../../../lib/incidents/repairs/node.ts'
import { prepareNextKernel } from '../../../../lib/tools/nodes/next-kernel.ts'

const root = mkdtempSync(join(tmpdir(), 'node-record-'))
test.after(() => rmSync(root, { recursive: true }))

test('an edit on a node is recorded, and an unchanged node writes nothing', async () => {
  mkdirSync(join(root, 'etc'))
  writeFileSync(join(root, 'etc/fstab'), 'proc /proc proc\n')
  const saved = []
  const exec = async (_, [, , script, , ...args]) => {
    const moved = args.map((arg) => arg.replace('/', `${root}/`))
    return { stdout: `${execFileSync('sh', ['-c', script, 'sh', ...moved])}`.replaceAll(root, '') }
  }
  const copies = createFileCopies(root)
  copies.setOn(true)
  const { followNode } = createSurveyor({
    clock: Date,
    log: console,
    ssh: { exec },
    copies,
    store: {
      ownPathsOf: () => ({ added: [], excluded: [] }),
      surveyOf: () => saved.at(-1)?.survey,
      saveSurvey: (_, survey, changes) => saved.push({ survey, changes }),
    },
    readPackages: async () => [],
  })
  await followNode('pve', '6.17.4-1-pve', 1)
  await followNode('pve', '6.17.4-1-pve', 1)
  writeFileSync(join(root, 'etc/fstab'), 'typo\n')
  await followNode('pve', '6.17.4-1-pve', 1)
  assert.equal(
    saved.map(({ changes }) => changes.length),
    [0, 1],
  )
  const [{ path, how, before }] = saved[1].changes[0].items
  assert.equal(
    [path, how, `${copies.read(before.id)}`],
    ['/etc/fstab', 'edited', 'proc /proc proc\n'],
  )
})

test('only the packages that run a guest are suspects, until it has started with them', () => {
  const items = ['tzdata', 'lxc-pve', 'qemu-server'].map((name) => ({
    name,
    before: '1',
    after: '2',
  }))
  const changes = [{ id: 1, kind: 'packages', earliest: days(2), latest: days(2), items }]
  const list = (goodStartAt) =>
    listNodeSuspects(
      { node: 'pve', guest: { kind: 'lxc' }, changes },
      { failedStart: {} },
      { goodStartAt, failedAt: days(30), isFirstStart: true },
    )
  assert.equal(
    list(days(1)).map(({ subject }) => subject),
    ['lxc-pve on pve'],
  )
  assert.equal(list(days(3)), [])
})

test('a package that no list knows is named, but not offered, if a start fails right after it', () => {
  const list = (names, failedAt, problem = { failedStart: {} }) => {
    const items = names.map((name) => ({ name, before: '1', after: '2' }))
    const changes = [{ id: 1, kind: 'packages', earliest: days(2), latest: days(2), items }]
    return listNodeSuspects({ node: 'pve', guest: { kind: 'lxc' }, changes }, problem, {
      goodStartAt: days(1),
      failedAt,
      isFirstStart: true,
    }).map(({ subject, evidence, canRevert }) => [subject, evidence, canRevert])
  }
  const soon = days(2) + minutes(10)
  assert.equal(list(['libseccomp2'], soon), [['libseccomp2 on pve', 'nearby', false]])
  assert.equal(list(['libseccomp2', 'lxc-pve'], soon), [['lxc-pve on pve', 'first-start', true]])
  assert.equal(list(['libseccomp2'], days(3)), [])
  assert.equal(list(['libseccomp2'], soon, { outage: { diagnoses: [{ reason: 'failed' }] } }), [])
})

test('an update is the likely cause if a service of Proxmox cannot load its modules', () => {
  const items = [{ name: 'libpve-common-perl', before: '1', after: '2' }]
  const changes = [{ id: 1, kind: 'packages', earliest: days(2), latest: days(2), items }]
  const weigh = (cannotLoad) =>
    listNodeSuspects(
      { node: 'pve', changes },
      { proxmoxFaults: [{ cannotLoad }] },
      { workedAt: days(2.4), failedAt: days(2.5) },
    )[0].evidence
  assert.equal([true, undefined].map(weigh), ['first-start', 'nearby'])
})

test('a revert is no suspect, also of a part of a change, and its undo leaves the first change', () => {
  const listSuspects = (kind, ...runs) => {
    const changes = runs.map((items, id) => ({ id, kind, earliest: id, latest: id + 1, items }))
    return listNodeSuspects(
      { node: 'pve', guest: { kind: 'lxc' }, changes: changes.reverse(), copies: { has: Boolean } },
      { failedStart: { code: 'bridge-missing' } },
      { goodStartAt: 0, failedAt: days(1), isFirstStart: true },
    ).map(({ changes }) => changes[0])
  }
  const up = { name: 'lxc-pve', before: '1', after: '2' }
  const down = { name: 'lxc-pve', before: '2', after: '1' }
  const run = [up, { ...up, name: 'tzdata' }]
  assert.equal(listSuspects('packages', run, [down]), [])
  assert.equal(listSuspects('packages', [up, down]), [])
  assert.equal(listSuspects('packages', run, [down], [up]), [0])
  const edit = (path, before, after) => ({ path, before: { id: before }, after: { id: after } })
  const network = '/etc/network/interfaces'
  const edits = [edit(network, 'a', 'b'), edit('/etc/hosts', 'c', 'd')]
  assert.equal(listSuspects('files', edits), [0])
  assert.equal(listSuspects('files', edits, [edit(network, 'b', 'a')]), [])
})

test('a failed start offers the raw lines or the package together with a start', () => {
  const at = { earliest: days(2), latest: days(2) }
  const upgrade = {
    id: 1,
    kind: 'packages',
    ...at,
    items: [{ name: 'lxc-pve', before: '1', after: '2' }],
  }
  const path = '/etc/pve/nodes/pve/lxc/101.conf'
  const edit = { id: 2, kind: 'files', ...at, items: [{ path, how: 'edited' }] }
  const listArguments = (key) => {
    const settings = key
      ? [{ id: 3, kind: 'configuration', ...at, items: [{ key, after: '***' }] }]
      : []
    const problem = { object: 'guest/101', evidence: [], failedStart: { at: days(3) } }
    const suspects = listSuspectsAround(problem, {
      snapshot: { guests: [{ vmid: 101, kind: 'lxc', node: 'pve' }] },
      changes: {
        of: (object) => (object === 'node/pve' ? [edit, upgrade] : settings),
        startsOf: () => [days(1)],
      },
    })
    const snapshot = { nodes: [{ name: 'pve', reach: 'online' }] }
    const steps = revertNodeChange.steps({ ...problem, outage: { suspects } }, { snapshot })
    return steps?.map(({ args }) => args)
  }
  assert.equal(listArguments(), [
    { node: 'pve', changes: [1], packages: ['lxc-pve'] },
    { vmid: 101 },
  ])
  assert.equal(listArguments('lxc.idmap'), [{ node: 'pve', changes: [2], path }, { vmid: 101 }])
  assert.equal(listArguments('dev0'), listArguments('lxc.idmap'))
  assert.is(listArguments('features'), undefined)
})

test('no package of Proxmox is kept for an application on a node', () => {
  const samba = { kind: 'unit', packages: ['samba'], mapped: ['librados2'] }
  const rows = 'installed samba samba 4 1\ninstalled librados2 ceph 19 1\n'
  const list = (output) => listUsedPackages(samba, output, (at) => at).map(({ name }) => name)
  assert.equal(list(rows), ['samba', 'librados2'])
  assert.equal(list(`${rows}installed pve-manager pve-manager 9 1`), ['samba'])
})

test('a pin is removed if the boot partitions or the reboot fail', async () => {
  for (const code of [0, 1]) {
    const done = []
    const exec = async (_, words) => {
      if (Array.isArray(words)) done.push(words[2] ?? words[1])
      return { stdout: 'installed 6.14\n', stderr: '', code: words[1] === 'refresh' ? code : 0 }
    }
    const next = await prepareNextKernel(
      { ssh: { exec, host: (name) => ({ name }) } },
      'pve',
      '6.14',
    )
    const reboot = async () => {
      done.push('reboot')
      throw new Error('no permission')
    }
    const error = await next
      .boot(reboot, { stopped: new AbortController().signal })
      .catch((one) => one)
    assert.is(done.join(' '), `pin refresh${code ? '' : ' reboot'} unpin refresh`)
    assert.match(error.message, code ? 'may still use' : 'has removed the pin')
  }
})

test.run()
