/** The readings before a reboot. Those of Ceph follow the sources of Proxmox and Ceph, not a recording. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { release, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { kernel, needsReboot } from '../../../lib/cluster/probes/commands/kernel.ts'
import { whyCephNeeds } from '../../../lib/proxmox/ceph.ts'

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

test('a node waits until Ceph is clean, and can do without each of its daemons', async () => {
  const why = ({ node = 'pve1', up = 3, state = 'active+clean+scrubbing', unsafe = '' }) => {
    const pgs_by_state = [
      { state_name: 'active+clean', count: 120 },
      { state_name: state, count: 9 },
    ]
    const get = async (path, { service, id }) => {
      if (path.endsWith('/cmd-safety')) return { safe: `${service}.${id}` !== unsafe }
      if (path.endsWith('/metadata'))
        return { osd: [{ id: 0, hostname: 'pve1' }], mon: { 'pve1@pve1': {} } }
      return { osdmap: { num_in_osds: 3, num_up_osds: up }, pgmap: { num_pgs: 129, pgs_by_state } }
    }
    return whyCephNeeds({ get }, node)
  }
  assert.is(await why({}), undefined)
  assert.is(await why({ up: 2 }), 'Ceph has 1 OSD that is down')
  assert.match(await why({ state: 'active+undersized+degraded' }), 'only 120 of 129')
  assert.is(await why({ unsafe: 'osd.0' }), 'Ceph cannot do without osd.0')
  assert.is(await why({ unsafe: 'mon.pve1' }), 'Ceph cannot do without mon.pve1')
  assert.is(await why({ node: 'pve4', up: 2 }), undefined)
})

test.run()
