/** Makes the datastore `main` the storage `pbs` of the simulated cluster. Both show the same backups. */
import type { Storage, Volume } from '../world/types.ts'
import { pbsVolume } from '../world/volumes.ts'
import type { World } from '../world/world.ts'
import type { Group, PbsWorld, Snapshot } from './world.ts'

const NAME = 'pbs'
const NAMESPACE = 'home'
const SAVED_GUESTS = ['302', '300']

export const addPbsStorage = (world: World, pbs: PbsWorld): void => {
  const [main, offsite] = [pbs.stores[0]!, pbs.stores[1]!]
  const foreign = main.groups
  const { upid } = pbs.jobs.find(({ kind }) => kind === 'verify')!.last!
  const storage: Storage = {
    ...{ name: NAME, type: 'pbs', shared: true, full: false, content: ['backup'], growth: 0 },
    options: { server: '127.0.0.1', datastore: main.name, namespace: NAMESPACE },
    total: main.total,
    get used() {
      return main.used
    },
    set used(bytes) {
      main.used = bytes
    },
    volumes: SAVED_GUESTS.flatMap((vmid) => world.guest(vmid) ?? []).flatMap((guest) =>
      foreign[0]!.snapshots.slice(0, 3).map(({ time }) => ({
        ...pbsVolume(NAME, guest, time * 1000),
        ...{ notes: guest.name, verification: { state: 'ok', upid } },
      })),
    ),
  }
  const snapshotOf = (volume: Volume): Snapshot => ({
    time: Math.floor(volume.at / 1000),
    get state() {
      return volume.verification?.state
    },
    set state(state) {
      volume.verification = state && { state, upid }
    },
    get isDamaged() {
      return volume.isTruncated === true
    },
    set isDamaged(isDamaged) {
      volume.isTruncated = isDamaged
    },
  })
  const groups = (): Group[] =>
    [...new Set(storage.volumes.map(({ vmid }) => vmid))].map((vmid) => {
      const own = storage.volumes.filter((one) => one.vmid === vmid).sort((a, b) => b.at - a.at)
      const type = own[0]!.subtype === 'lxc' ? 'ct' : 'vm'
      return { ns: NAMESPACE, type, id: String(vmid), snapshots: own.map(snapshotOf) }
    })
  world.storages.push(storage)
  Object.defineProperty(main, 'groups', { get: () => [...groups(), ...foreign] })
  offsite.groups = structuredClone(main.groups)
}
