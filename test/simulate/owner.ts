/** What happens in Proxmox without Jarvis: its owner, the nightly job and another cluster. */
import { callAsRoot } from '../../lab/proxmox/as-root.ts'
import { furtherDisks, isUnused, printDisk } from '../../lab/world/disks.ts'
import { type Guest, isRunning } from '../../lab/world/types.ts'
import { seconds } from '../../lib/base/clock.ts'
import { addForeignBackup, BACKUPS } from './cluster.ts'
import type { OwnerAct } from './history.ts'
import type { Scene } from './scene.ts'

/** The newest first. */
export const backupsOf = ({ world }: Scene, vmid: number) =>
  world
    .storage(BACKUPS)
    .volumes.filter((one) => one.vmid === vmid)
    .sort((a, b) => b.at - a.at)

const actsOn = (
  scene: Scene,
  guest: Guest,
  choice: number,
): Record<OwnerAct['does'], () => unknown> => {
  const { world, clock, tracker, expected } = scene
  const { vmid, node, kind } = guest
  const path = `/nodes/${node}/${kind}/${vmid}`
  const call = (verb, to: string, values = {}) =>
    scene.during(tracker.asOwner(() => callAsRoot(world, verb, to, values)))
  const unique = clock.monotonic().toString(36)

  const start = async () => {
    await call('POST', `${path}/status/start`)
    expected.add(vmid)
  }
  const stop = async () => {
    if (!isRunning(guest)) return
    await call('POST', `${path}/status/shutdown`)
    expected.delete(vmid)
  }
  const addVolume = (backup: string) => {
    const keys = kind === 'lxc' ? ['mp0', 'mp1', 'mp2'] : ['scsi1', 'scsi2', 'scsi3']
    const key = keys.find((one) => !guest.own?.[one])
    const mount = kind === 'lxc' ? `,mp=/${key}` : ''
    return (
      key &&
      call('PUT', `${path}/config`, { [key]: `${guest.disk.storage}:1${mount},backup=${backup}` })
    )
  }
  return {
    start,
    stop,
    /** Leaves the guest as it was found, with new data. */
    async use() {
      if (isRunning(guest)) return
      await start()
      await scene.pass(seconds(2))
      await stop()
    },
    snapshot: () => call('POST', `${path}/snapshot`, { snapname: `own-${unique}` }),
    'add a volume': () => addVolume('1'),
    'add a volume without backup': () => addVolume('0'),
    async 'include volumes in backups'() {
      for (const disk of furtherDisks(guest).filter((one) => one.storage && !isUnused(one))) {
        const options = [...disk.options.filter((one) => !one.startsWith('backup=')), 'backup=1']
        await call('PUT', `${path}/config`, { [disk.key]: printDisk({ ...disk, options }) })
      }
    },
    async recreate() {
      await stop()
      await call('DELETE', path)
      expected.delete(vmid)
      const mac = `BC:24:11:EE:${(256 + (tracker.tasks.length % 256)).toString(16).slice(1).toUpperCase()}:01`
      const disk = `${guest.disk.storage}:8`
      const ostemplate = world.storage('local').volumes[0].volid
      const settings =
        kind === 'lxc'
          ? {
              ostemplate,
              hostname: guest.name,
              rootfs: disk,
              net0: `name=eth0,bridge=vmbr0,hwaddr=${mac}`,
            }
          : { name: guest.name, scsi0: disk, agent: '1', net0: `virtio=${mac},bridge=vmbr0` }
      await call('POST', `/nodes/${node}/${kind}`, { vmid: `${vmid}`, onboot: '1', ...settings })
      await start()
    },
    'delete a backup'() {
      const backup = backupsOf(scene, vmid)[choice]
      return backup && call('DELETE', `/nodes/${node}/storage/${BACKUPS}/content/${backup.volid}`)
    },
    'nightly job': () =>
      call('POST', `/nodes/${node}/vzdump`, {
        vmid: `${vmid}`,
        storage: BACKUPS,
        'notes-template': '{{guestname}}',
      }),
    async 'foreign backup'() {
      // Names of backups have whole seconds.
      await scene.pass(seconds(1))
      if (!backupsOf(scene, vmid).some(({ at }) => clock.now() - at < seconds(1)) && !guest.lock)
        addForeignBackup(world, guest, clock.now())
    },
  }
}

const CHANGES_STATE = ['start', 'stop', 'use', 'recreate']

/** Resolves when it is done, or Proxmox has refused it. */
export const actAsOwner = async (scene: Scene, { does, vmid, choice }: OwnerAct): Promise<void> => {
  const guest = scene.world.guest(vmid)
  if (!guest) return
  const touch = (at: number) => CHANGES_STATE.includes(does) && scene.touched.set(vmid, at)
  touch(Infinity)
  try {
    await actsOn(scene, guest, choice)[does]()
    scene.count(`owner: ${does}`)
  } catch (refusal) {
    if (refusal instanceof TypeError) throw refusal
    scene.note(`  Proxmox refuses the owner: ${refusal.message.trim()}`)
  }
  touch(scene.clock.now())
}
