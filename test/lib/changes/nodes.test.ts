/** The real scripts survey a folder that stands in for the root of a node. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { days } from '../../../lib/base/clock.ts'
import { createFileCopies } from '../../../lib/changes/copies.ts'
import { createSurveyor } from '../../../lib/changes/services/surveyor.ts'
import { listNodeSuspects } from '../../../lib/outages/suspects/node.ts'
import { prepareNextKernel } from '../../../lib/tools/nodes/next-kernel.ts'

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
