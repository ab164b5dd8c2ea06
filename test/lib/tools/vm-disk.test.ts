/** `guest_disk_grow` for a simulated VM. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { insideOf } from '../../../lab/world/insides.ts'
import { GiB } from '../../../lib/cluster/proxmox/guest-sizes.ts'
import { allow, call, callAllowed, findingsOf, person } from '../../support/actions.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'

const test = suite<{ jarvis: TestJarvis }>('the disk of a VM')
test.before.each(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true })
})
test.after.each(({ jarvis }) => jarvis.close())

const vmOf = ({ lab }: TestJarvis) => lab.world.guest(103)!
/** A machine that repeats a request is told the outcome of the first one, so a person asks. */
const grow = async (jarvis: TestJarvis) => {
  const asked = await call(jarvis, 'guest_disk_grow', { vmid: 103 }, { as: person })
  return asked.approval ? allow(jarvis, asked.approval.id) : asked
}
const readSizes = (jarvis: TestJarvis): number[] => [
  vmOf(jarvis).disk.size / GiB,
  (insideOf(vmOf(jarvis)).unpartitioned ?? 0) / GiB,
]

/** The agent restarts once, before or after the script has done its work. */
const loseResult = ({ services: { ssh } }: TestJarvis, hasRun: boolean): void => {
  const { exec } = ssh
  ssh.exec = async (host, words, options) => {
    if (!words.includes('jarvis-disk-grow')) return exec(host, words, options)
    ssh.exec = exec
    const ran = await exec(host, hasRun ? words : ['true'], options)
    const error = { class: 'GenericError', desc: 'PID ld does not exist' }
    return { ...ran, code: 0, stdout: JSON.stringify({ error }) }
  }
}

test('one approval enlarges the disk and the file system', async ({ jarvis }) => {
  const { state, text } = await grow(jarvis)
  assert.is(state, 'done', text)
  assert.equal(readSizes(jarvis), [120, 0])
})

test('a second request finishes the work, and the disk keeps its size', async ({ jarvis }) => {
  loseResult(jarvis, false)
  assert.match((await grow(jarvis)).text, 'Request it again')
  assert.equal(readSizes(jarvis), [120, 24])
  assert.is((await grow(jarvis)).state, 'done')
  assert.equal(readSizes(jarvis), [120, 0])
})

test('work that was finished unseen is not done twice', async ({ jarvis }) => {
  loseResult(jarvis, true)
  await grow(jarvis)
  assert.match((await grow(jarvis)).text, 'Nothing to repair')
  assert.equal(readSizes(jarvis), [120, 0])
})

test('a VM that cannot be read is refused with the reason', async ({ jarvis }) => {
  const refusalOf = async (args: object) =>
    (await callAllowed(jarvis, 'guest_disk_grow', args)).text
  assert.match(await refusalOf({ vmid: 100 }), 'is not running')
  assert.match(await refusalOf({ vmid: 103, mount: '--help' }), 'begins with a slash')
  assert.match(await refusalOf({ vmid: 103, mount: '/nowhere' }), 'No disk of the VM is mounted')
  insideOf(vmOf(jarvis)).isFrozen = true
  assert.match(await refusalOf({ vmid: 103 }), 'does not run commands')
  assert.equal(readSizes(jarvis), [96, 0])
})

test('the card under Edit says that the partition stays, with the commands', async ({ jarvis }) => {
  const args = { vmid: 103, grow: { disk: 'scsi0', toGiB: 110 } }
  const { plan } = await jarvis.tools.dryRun({ tool: 'guest_configure', args, caller: person })
  assert.match(findingsOf(plan), 'partitions and file systems in the VM stay as they are')
  assert.match(JSON.stringify(plan?.listings), 'resize2fs')
})

test.run()
