/**
 * Containers that only seem to boot: each has an SSH server on its own loopback address with the lab's
 * shell. Needs no root, and starts at once.
 */

import type { ParsedKey } from 'ssh2'
import type { Clock } from '../../lib/base/clock.ts'
import { generateKey, type OpenSshServer } from '../ssh/server.ts'
import { createJobs } from '../ssh/shell.ts'
import { ipOf } from '../world/new-guests.ts'
import { inGuest } from '../world/place.ts'
import type { World } from '../world/world.ts'
import type { DiskName, MachineKind } from './containers.ts'
import { connectToPort, readRules } from './played-ports.ts'
import { createPlayedScripts, type PlayedScripts } from './played-scripts.ts'

type Options = {
  world: World
  clock: Clock
  /** Free on the addresses of all guests. */
  port: number
  openSshServer: OpenSshServer
}
type Disk = { hostKey: string; publicKey: string; scripts: PlayedScripts }

const LOOKS = /^# jarvis(?: read-ports|: look for use)\n/
const APT_WITHOUT_DNS = 'echo Temporary failure resolving the mirror\nexit 100\n'

export const playedContainers = async (options: Options): Promise<MachineKind> => {
  const { world, clock, port, openSshServer } = options
  const { utils } = ((await import('ssh2')) as unknown as { default: typeof import('ssh2') })
    .default
  /** By VMID, and snapshots by `VMID@NAME`. */
  const disks = new Map<string, Disk>()
  const keyOf = ({ vmid, snapshot }: DiskName) => [vmid, snapshot].filter(Boolean).join('@')
  const newDisk = (): Disk => {
    const { private: hostKey, public: publicKey } = generateKey(utils)
    return { hostKey, publicKey, scripts: createPlayedScripts(clock, publicKey) }
  }
  const jobs = createJobs()
  return {
    port,
    async boot(guest) {
      const disk = disks.get(`${guest.vmid}`) ?? newDisk()
      disks.set(`${guest.vmid}`, disk)
      const allowed = (guest.keys ?? '')
        .split('\n')
        .filter((line) => line.trim() !== '')
        .map((line) => utils.parseKey(line))
        .filter((key): key is ParsedKey => !(key instanceof Error))
      const address = ipOf(guest.vmid)
      const scripts: PlayedScripts = {
        ...disk.scripts,
        async answer(words, input) {
          const [, , script = ''] = words
          if (guest.failsLooks && LOOKS.test(script)) return { out: '', code: 124 }
          if (script.startsWith('# jarvis read-ports\n')) return { out: readRules(guest), code: 0 }
          return disk.scripts.answer(words, async () => {
            const text = await input()
            return guest.lacksDns && text.includes('apt-get') ? text + APT_WITHOUT_DNS : text
          })
        },
      }
      const server = await openSshServer({
        hostKey: disk.hostKey,
        address,
        port,
        allowed,
        forward: (to) => connectToPort(guest, to),
        scene: () => ({ place: inGuest(guest, world), world, clock, jobs, scripts }),
      })
      return {
        address,
        readHostKey: () => disk.publicKey,
        async stop() {
          disk.scripts.interrupt()
          await server.close()
        },
      }
    },
    async copy(from, to) {
      const disk = disks.get(keyOf(from))
      if (!disk) return
      // A copy has a key of its own at once, unlike a real one.
      const { hostKey, publicKey } = from.vmid === to.vmid ? disk : newDisk()
      disks.set(keyOf(to), { hostKey, publicKey, scripts: disk.scripts.copy(publicKey) })
    },
    async remove(vmid) {
      for (const key of disks.keys()) if (key.split('@')[0] === `${vmid}`) disks.delete(key)
    },
    async close() {},
  }
}
