import { spawnSync } from 'node:child_process'
import { readFileSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, minutes } from '../../../lib/base/clock.ts'
import { createGuestUpdates, FIND_FRESH_LISTS } from '../../../lib/cluster/guest-updates.ts'
import type { GuestState } from '../../../lib/cluster/state/types.ts'
import { withFolder } from '../../cli/driver.ts'
import { GiB } from './fake-cluster.ts'

const waiting = suite('waiting updates of a container')
const stdout = 'Auflistung…\ncurl/stable 8.14 amd64 [aktualisierbar von: 8.13]\n'

const open = (changes: Partial<GuestState> = {}) => {
  const guest = {
    vmid: 303,
    kind: 'lxc',
    condition: 'running',
    memory: { used: 0, total: GiB },
    ...changes,
  } as GuestState
  const world = { now: days(1), code: 0, stdout, lists: 'fresh\n' }
  const updates = createGuestUpdates({
    canEnter: () => false,
    clock: { now: () => world.now },
    log: { debug() {} },
    snapshot: () => ({ guests: [guest], nodes: [] }),
    ssh: {
      exec: async (_, words) => ({
        ...world,
        stdout: `${words}`.includes('-mtime') ? world.lists : world.stdout,
        lost: false,
        timedOut: false,
      }),
    },
  })
  const after = async (passed: number) => {
    world.now += minutes(passed)
    await updates.readDue()
    return updates.of(303)
  }
  return { world, after, updates }
}

waiting('are counted once an hour, and are unknown when apt fails', async () => {
  const { world, after, updates } = open()
  assert.is(await after(0), 1)
  assert.equal(updates.packagesOf(303), [{ name: 'curl', from: '8.13', to: '8.14' }])
  world.code = 127
  assert.is(await after(59), 1)
  assert.is(await after(2), undefined)
})

waiting('are unknown, and not none, if apt answers in another form', async () => {
  for (const other of ['', 'Package Version\ncurl 8.14\n', 'Listing...\ncurl 8.13 -> 8.14\n']) {
    const { world, after } = open()
    world.stdout = other
    assert.is(await after(0), undefined)
  }
})

waiting('are unknown, and not none, by stale lists', async () => {
  const { world, after, updates } = open()
  world.stdout = 'Listing...\n'
  assert.is(await after(0), 0)
  world.lists = ''
  assert.equal([await after(61), updates.hasStaleLists(303)], [undefined, true])
})

waiting('are not counted where running apt could fail or harm', async () => {
  const cases: Partial<GuestState>[] = [
    { kind: 'qemu' },
    { condition: 'unknown' },
    { lock: 'backup' },
    { memory: { used: 0.9 * GiB, total: GiB } },
  ]
  for (const guest of cases) assert.is(await open(guest).after(0), undefined)
})

waiting('have the versions that a real apt has printed', async () => {
  const { world, after, updates } = open()
  const probed = readFileSync(
    `${import.meta.dirname}/../../recordings/apt/security-update.txt`,
    'utf8',
  )
  world.stdout = probed.replace('== end\n', '')
  await after(0)
  assert.equal(updates.packagesOf(303), [
    { name: 'openssl', from: '3.5.9-1~deb13u1', to: '3.5.9-1~deb13u1+u1', isSecurity: true },
    { name: 'tzdata', from: '2026f-0+deb13u1', to: '2026f-0+deb13u1+u1' },
  ])
})

waiting('only the list of security updates proves freshness, if there is one', async () => {
  const DEBIAN = 'security.debian.org_debian-security_dists_trixie-security_InRelease'
  const UBUNTU = 'archive.ubuntu.com_ubuntu_dists_noble-security_InRelease'
  const TRIVY = 'aquasecurity.github.io_trivy-repo_deb_dists_generic_InRelease'
  for (const [ages, isFresh] of [
    [{ [DEBIAN]: 1, [TRIVY]: 40 }, true],
    [{ [DEBIAN]: 40, [TRIVY]: 1 }, false],
    [{ [UBUNTU]: 40, [TRIVY]: 1 }, false],
    [{ [TRIVY]: 1 }, true],
    [{}, false],
  ] as const)
    await withFolder(async (folder) => {
      for (const [name, age] of Object.entries(ages)) {
        const at = new Date(Date.now() - days(age))
        writeFileSync(join(folder, name), '')
        utimesSync(join(folder, name), at, at)
      }
      const script = FIND_FRESH_LISTS.replaceAll('/var/lib/apt/lists', folder)
      const { stdout } = spawnSync('sh', ['-c', script], { encoding: 'utf8' })
      assert.is(stdout === 'fresh\n', isFresh, JSON.stringify(ages))
    })
})

waiting.run()
