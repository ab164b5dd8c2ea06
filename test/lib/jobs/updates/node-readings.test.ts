/** The readings before a reboot. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { release, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { kernel, needsReboot } from '../../../../lib/cluster/probes/commands/kernel.ts'
import { readOsds, whyCephObjects } from '../../../../lib/jobs/updates/node-ceph.ts'
import { recorded } from '../../../support/recordings.ts'

const test = suite('readings before a reboot')

/** Runs the script with sh over these files. */
const kernelWith = (files) => {
  const root = mkdtempSync(join(tmpdir(), 'jarvis-kernel-'))
  const kernels = { 'boot/vmlinuz-96.8.12-9-pve': '', 'boot/vmlinuz-96.14.8-2-pve': '' }
  for (const [name, text] of Object.entries({ ...kernels, ...files })) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
  const script = kernel.script.replace(/\/(boot|etc)\//g, `${root}/$1/`)
  const output = execFileSync('sh', ['-c', script], { encoding: 'utf8' })
  rmSync(root, { recursive: true })
  return kernel.parse(output)
}

test('the next kernel is the newest, or the one that a pin or GRUB names', () => {
  const [old, newest] = ['96.8.12-9-pve', '96.14.8-2-pve']
  const [pin, once] = ['etc/kernel/proxmox-boot-pin', 'etc/kernel/next-boot-pin']
  const grub = 'etc/default/grub'
  for (const [files, next, isPinned] of [
    [{}, newest, false],
    [{ [grub]: '#GRUB_DEFAULT=2\nGRUB_DEFAULT=0\n' }, newest, false],
    [{ [pin]: `${old}\n` }, old, true],
    [{ [pin]: `${old}\n`, [once]: newest }, newest, true],
    [{ [pin]: '5.4.0-1-pve\n' }, newest, false],
    [{ [grub]: `GRUB_DEFAULT="Advanced options>Proxmox VE, with Linux ${old}"\n` }, old, true],
    [{ [grub]: 'GRUB_DEFAULT=saved\n' }, undefined, false],
  ])
    assert.equal(kernelWith(files), { running: release(), next, isPinned }, JSON.stringify(files))
  assert.ok(needsReboot({ running: old, next: newest, isPinned: false }))
  assert.not.ok(needsReboot({ running: newest, next: old, isPinned: false }))
})

/** pve1 has two OSDs, a monitor and a metadata server. `busy`: the question that Ceph refuses. */
const siteWith = ({ status = 'status-ok', busy = '', code = 16, change = (all) => all }) => ({
  proxmox: {
    async get(path, { service, id }) {
      if (path.endsWith('/cmd-safety')) return { safe: `${service} ok-to-stop ${id}` !== busy }
      if (path.endsWith('/status')) return change(JSON.parse(recorded(`ceph/${status}`)))
      const osd = [0, 1].map((id) => ({ id, hostname: 'pve1' }))
      return { osd, mon: { 'pve1@pve1': {} }, mds: { 'a@pve1': {} } }
    },
  },
  ssh: {
    exec: async (_, words) => ({
      code: words.slice(4).join(' ') === busy ? code : 0,
      stdout: recorded('ceph/osd-info-noout'),
      stderr: 'Error EACCES: access denied',
    }),
  },
})
const why = (options, node = 'pve1') => whyCephObjects(siteWith(options), node)
const failure = (promise) => promise.then(assert.unreachable, ({ message }) => message)

test('a node waits until Ceph is clean, and can do without all of its daemons', async () => {
  const withState = (state_name) => (status) => {
    status.pgmap.pgs_by_state[0].state_name = state_name
    return status
  }
  assert.is(await why({}), undefined)
  assert.is(await why({ change: withState('active+clean+scrubbing') }), undefined)
  assert.match(await why({ change: withState('active+undersized+degraded') }), 'only 0 of 17')
  assert.is(await why({ status: 'status-osd-down' }), 'Ceph has 1 OSD that is down')
  assert.is(await why({ status: 'status-error' }), 'Ceph reports HEALTH_ERR')
  assert.is(await why({ busy: 'osd ok-to-stop 0 1' }), 'Ceph cannot do without osd.0, osd.1')
  assert.is(await why({ busy: 'mon ok-to-stop pve1' }), 'Ceph cannot do without mon.pve1')
  assert.is(await why({ busy: 'mds ok-to-stop a' }), 'Ceph cannot do without mds.a')
  assert.is(await why({ status: 'status-error' }, 'pve4'), undefined)
})

test('a Ceph that cannot be asked does not consent', async () => {
  const busy = 'osd ok-to-stop 0 1'
  assert.match(await failure(why({ busy, code: 124 })), 'Ceph does not answer')
  assert.match(await failure(why({ busy, code: 13 })), 'access denied')
  const withoutSsh = { ...siteWith({}), ssh: undefined }
  assert.match(await failure(whyCephObjects(withoutSsh, 'pve1')), 'needs SSH')
})

test('the flag of an OSD is told from those of its host and of the cluster', async () => {
  const osds = await readOsds(siteWith({}), 'pve1')
  assert.equal(osds.slice(0, 2), [
    { id: '0', isUp: true, hasNoout: false },
    { id: '1', isUp: true, hasNoout: true },
  ])
})

test.run()
