/** Probes in states that were not recorded, written after the programs' source; and their scripts. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { END } from '../../../lib/cluster/probes/command.ts'
import { failedUnits } from '../../../lib/cluster/probes/commands/failed-units.ts'
import { journal } from '../../../lib/cluster/probes/commands/journal.ts'
import { samba } from '../../../lib/cluster/probes/commands/samba.ts'
import { dockerBlocksGuests } from '../../../lib/incidents/problems/docker-firewall.ts'
import {
  degradedArrays,
  isDegraded,
  usbDisks,
} from '../../../lib/incidents/problems/subjects/disks.ts'
import { strayMachines } from '../../../lib/incidents/problems/subjects/guests.ts'
import { networkMounts } from '../../../lib/incidents/problems/subjects/network.ts'
import { acceptsPasswords } from '../../../lib/incidents/problems/subjects/security.ts'
import { stuckProcesses } from '../../../lib/incidents/problems/subjects/services.ts'
import { securityUpdates } from '../../../lib/incidents/problems/subjects/updates.ts'
import { recorded } from '../../support/recordings.ts'

const output = suite('output of commands')

output('failed units: the end of a guest is no failed service', () => {
  const units = ['smbd.service', 'pve-container@303.service', '103.scope'].map((unit) => ({ unit }))
  assert.equal(failedUnits.parse(`${JSON.stringify(units)}\n${END}`), ['smbd.service'])
})

output('log: source (e1000e/netdev.c, block/blk-core.c); only real disks can be broken', () => {
  const sick = `e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:
  TDH                  <6e>
Out of memory: Killed process 4711 (please-delete-all-guests) total-vm:8388608kB
blk_update_request: I/O error, dev sdb, sector 2048 op 0x0:(READ) flags 0x0 phys_seg 1 prio class 2
critical medium error, dev nvme0n1, sector 8 op 0x0:(READ) flags 0x0 phys_seg 1 prio class 2
critical target error, dev sdc, sector 8 op 0x3:(DISCARD) flags 0x0 phys_seg 1 prio class 2
${['sr0', 'fd0', 'loop3', 'nbd0', 'zd16'].map((name) => `I/O error, dev ${name}, sector 0 op 0x0:(READ)`).join('\n')}
Archived and active journals take up 3.9G in the file system.
`
  assert.equal(journal.parse(sick + END), {
    size: 3.9 * 1024 ** 3,
    hungCards: ['eno1'],
    outOfMemory: 1,
    brokenDisks: ['nvme0n1', 'sdb'],
    unreadableKey: undefined,
  })
})

output('stuck processes: one that gets on, or has just begun to wait, is not stuck', () => {
  const process = (pid: number, name: string, switches: number) =>
    `/proc/${pid}/status:Name:\t${name}\n/proc/${pid}/status:voluntary_ctxt_switches:\t${switches}\n`
  const before = process(1, 'nfsd', 7) + process(3, 'tar', 100)
  const after = process(1, 'nfsd', 7) + process(3, 'tar', 900) + process(5, 'smbd', 2)
  assert.equal(stuckProcesses.parse(`${before}==\n${after}${END}`), { nfsd: 1 })
})

output('software RAID: source (drivers/md/md.c); a RAID 0 without a disk is broken', () => {
  const broken = recorded('mdstat/firmware-raid').replace('md126 : active', 'md126 : broken')
  assert.equal(
    degradedArrays
      .parse(broken)
      .filter(isDegraded)
      .map(({ name }) => name),
    ['md126'],
  )
})

output('Docker blocks nothing if bridges are not filtered, or forwarding is accepted', () => {
  const rules = recorded('iptables/docker-blocks')
  assert.is(dockerBlocksGuests.parse(rules.replace(/^1/, '0')), false)
  assert.is(dockerBlocksGuests.parse(rules.replace('DROP', 'ACCEPT')), false)
})

output('Samba: errors of other days do not count', () => {
  const later = recorded('samba/open-share').replace(/^== \d{4}/m, '== 2099')
  assert.is(samba.parse(later).errors, 0)
})
output.run()

const scripts = suite<{ folder: string }>('scripts of probes')
scripts.before((t) => {
  t.folder = mkdtempSync(join(tmpdir(), 'jarvis-probe-'))
})
scripts.after(({ folder }) => rmSync(folder, { recursive: true, force: true }))

/** Runs a script with `sh`; `programs` come before those of the system. */
const runHere = (folder: string, script: string, programs: Record<string, string> = {}) => {
  const bin = mkdtempSync(join(folder, 'bin-'))
  for (const [name, text] of Object.entries(programs))
    writeFileSync(join(bin, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  return execFileSync('sh', ['-c', script], {
    encoding: 'utf8',
    env: { PATH: `${bin}:/usr/sbin:/usr/bin:/sbin:/bin` },
    stdio: ['ignore', 'pipe', 'ignore'],
  })
}
const touch = (...files: string[]) => {
  for (const file of files) {
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, '')
  }
}

scripts(
  'each share is asked by itself: one that hangs is killed, one with a space is found',
  (t) => {
    const mounts = join(t.folder, 'mounts')
    writeFileSync(
      mounts,
      `/dev/sda1 / ext4 rw 0 0
10.0.0.1:/export/tank /mnt/pve/tank nfs4 rw 0 0
//nas/media /mnt/two\\040words cifs rw 0 0
[fd00::2]:/old /mnt/old nfs rw 0 0
`,
    )
    const stat = `case "$2" in /mnt/pve/tank) kill -KILL $$ ;; "/mnt/two words") exit 0 ;; *) exit 1 ;; esac`
    const said = runHere(t.folder, networkMounts.script.replace('/proc/mounts', mounts), { stat })
    assert.equal(networkMounts.parse(said).shares, [
      { state: 'hangs', server: '10.0.0.1', path: '/mnt/pve/tank' },
      { state: 'ok', server: 'nas', path: '/mnt/two_040words' },
      { state: 'stale', server: 'fd00__2', path: '/mnt/old' },
    ])
  },
)

scripts('a USB disk without a device is found; one passed through to a guest is not', (t) => {
  const usb = join(t.folder, 'usb')
  const disk = (name: string) => {
    touch(`${usb}/devices/${name}/bInterfaceClass`)
    writeFileSync(`${usb}/devices/${name}/bInterfaceClass`, '08\n')
  }
  for (const name of ['2-1:1.0', '2-2:1.0', '2-3:1.0']) disk(name)
  touch(`${usb}/devices/2-1:1.0/host6/target6:0:0/6:0:0:0/block/sdb/size`)
  touch(`${usb}/drivers/usbfs/2-3:1.0/x`)
  const script = usbDisks.script.replace('/sys/bus/usb', usb)
  assert.equal(usbDisks.parse(runHere(t.folder, script)), [
    { port: '2-1', isHidden: false },
    { port: '2-2', isHidden: true },
    { port: '2-3', isHidden: false },
  ])
  assert.equal(usbDisks.parse(runHere(t.folder, script.replace(usb, '/nowhere'))), [])
})

scripts('what could not be read ends with an error, so that it is not taken for health', (t) => {
  const fails = (script: string, programs: Record<string, string>) => {
    try {
      runHere(t.folder, script, programs)
      return false
    } catch {
      return true
    }
  }
  const broken = { journalctl: 'exit 1', sshd: 'exit 1', systemctl: 'exit 1', apt: 'exit 100' }
  assert.ok(fails(journal.script, broken))
  assert.ok(fails(acceptsPasswords.script.replace('/usr/sbin/sshd', 'sshd'), broken))
  assert.ok(fails(failedUnits.script, broken))
  assert.ok(fails(securityUpdates.script, broken))
  assert.ok(fails(strayMachines.script.replace('/etc/pve', '/nowhere'), {}))
  const docker = { pgrep: 'echo 12', cat: 'echo 1', iptables: 'exit 4' }
  assert.ok(fails(dockerBlocksGuests.script, docker))
})

// On PVE 9.2.11, lxcfs fails at every shutdown.
scripts('units that fail while the node shuts down are not reported', (t) => {
  const read = (state: string) => {
    const systemctl = `[ $1 = list-units ] && echo '[{"unit":"lxcfs.service"}]' || { echo ${state}; exit 1; }`
    return failedUnits.parse(runHere(t.folder, failedUnits.script, { systemctl }))
  }
  assert.equal(read('degraded'), ['lxcfs.service'])
  assert.throws(() => read('stopping'), /shutting down/)
})

scripts('missing programs and drivers are no problem', (t) => {
  const none = { pgrep: 'exit 1' }
  assert.is(dockerBlocksGuests.parse(runHere(t.folder, dockerBlocksGuests.script, none)), false)
  assert.equal(samba.parse(runHere(t.folder, samba.script)), { openShares: [], errors: 0 })
  assert.equal(degradedArrays.parse(runHere(t.folder, degradedArrays.script)), [])
  const now = stuckProcesses.script.replace('sleep 5', ':')
  assert.type(stuckProcesses.parse(runHere(t.folder, now)), 'object')
})
scripts.run()
