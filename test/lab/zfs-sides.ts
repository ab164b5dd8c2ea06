/** A stopped container with two volumes on ZFS and the means to act on it, simulated or real. */
import { spawnSync } from 'node:child_process'
import { answerOnNode } from '../../lab/ssh/node-scripts.ts'
import { onNode } from '../../lab/world/place.ts'
import { poolFaultsOf } from '../../lab/world/pool-faults.ts'
import { idsIn, writeRecord } from '../../lab/world/records.ts'
import { replicate } from '../../lab/world/replication.ts'
import { zfsOf } from '../../lab/world/zfs.ts'
import { takeForeignSnapshot } from '../../lab/world/zfs-volumes.ts'
import { seconds } from '../../lib/base/clock.ts'
import { quote } from '../../lib/cluster/ssh/command.ts'

export const simulatedSide = async (s) => {
  const { world, scene } = s
  const node = world.node('pve')
  const call = async (verb, path, values) => {
    const answer = await s.asRoot(verb, path, values)
    await scene.pass(seconds(1))
    return answer
  }
  const exec = async (_, words) => {
    const { out = '', err = '', code = 0 } = await answerOnNode(words, onNode(node), world)
    return { stdout: out, stderr: err, code }
  }
  const guest = () => world.guest(302)
  await call('POST', '/nodes/pve/lxc/302/status/stop')
  guest().records = {}
  return {
    node: 'pve',
    vmid: 302,
    spare: 399,
    storage: 'local-lvm',
    folder: 'local',
    call,
    ssh: { exec },
    take: (name) => takeForeignSnapshot(world, guest(), name, world.now() - 1),
    hold: (name, isOn) => zfsOf(guest()).held[isOn ? 'add' : 'delete'](name),
    unlock: () => delete guest().lock,
    setProperty: (name) =>
      Object.assign(zfsOf(guest()).properties, { [guest().disk.volid]: [name] }),
    write: (id, key) => writeRecord(guest(), { id }, key),
    ids: (vmid = 302) => idsIn(world.guest(vmid).records).sort(),
    // Each simulated snapshot takes the same space.
    rewrite: () => {},
    settle: () => scene.pass(seconds(10)),
    fill: () => poolFaultsOf(node).add('full'),
    keepLast: (count) => {
      world.storage('local').options['prune-backups'] = `keep-last=${count}`
    },
    replicate: () => replicate(guest(), 'agent1'),
  }
}

const [VMID, SPARE] = [990_900, 990_901]
const FOLDER = 'jarvis-rules'
const VERBS = { GET: 'get', POST: 'create', PUT: 'set', DELETE: 'delete' }

/** `command` runs its argument on the node as root. `close` removes all that was made there. */
export const realSide = (command, storage) => {
  const run = (script) => {
    const { stdout, stderr, status } = spawnSync('sh', ['-c', `${command} "$1"`, 'sh', script], {
      encoding: 'utf8',
    })
    return { stdout, stderr, code: status }
  }
  const sh = (script) => {
    const { stdout, stderr, code } = run(`set -e\n${script}`)
    if (code !== 0) throw new Error(`${stdout}${stderr}`)
    return stdout.trim()
  }
  const node = sh('hostname')
  const call = async (verb, path, values = {}) => {
    const options = Object.entries(values).map(([key, value]) => `--${key} ${quote(`${value}`)}`)
    const said = sh(
      `pvesh ${VERBS[verb]} ${decodeURIComponent(path)} ${options.join(' ')} --output-format json 2>&1`,
    )
    if (verb === 'GET') return JSON.parse(said)
    // pvesh ends well also if its task has failed.
    const [upid] = /UPID:[^"\s]+/.exec(said) ?? []
    if (!upid) return
    // Each call of pvesh takes a small node seconds, so the result comes from the list of tasks.
    const [, result] = /^\S+ \d \S+ (.*)/.exec(sh(`grep -F '${upid}' /var/log/pve/tasks/active`))
    if (!/^(?:OK|WARNINGS)/.test(result)) throw new Error(result)
  }
  const parent = JSON.parse(sh(`pvesh get /storage/${storage} --output-format json`)).pool
  const [pool] = parent.split('/')
  const own = `${pool}/${FOLDER}`
  const volumes = (vmid, column) => `$(zfs list -H -o ${column} | grep /subvol-${vmid}-)`
  const forEach = (step) => sh(`for set in ${volumes(VMID, 'name')}; do ${step}; done`)
  const mountOf = (key = 'rootfs') =>
    `$(pvesm path $(sed -n 's/^${key}: \\([^,]*\\).*/\\1/p' /etc/pve/lxc/${VMID}.conf | head -n 1))`

  return {
    node,
    vmid: VMID,
    spare: SPARE,
    storage,
    folder: FOLDER,
    call,
    ssh: { exec: async (_, words) => run(words.map(quote).join(' ')) },
    open: () =>
      sh(`zfs create -o mountpoint=/mnt/${FOLDER} ${own}; cd /mnt/${FOLDER}
        pvesm add dir ${FOLDER} --path $PWD --content backup --nodes ${node}
        mkdir -p root/etc root/sbin root/proc root/sys root/dev
        cp --parents -L /bin/sh /bin/sleep $(ldd /bin/sh /bin/sleep | grep -o ' */lib[^ ]*' | sort -u) root
        printf '#!/bin/sh\\nexec /bin/sleep 1d\\n' > root/sbin/init; chmod 755 root/sbin/init
        tar -C root -czf small.tar.gz .
        pct create ${VMID} $PWD/small.tar.gz --ostype unmanaged --arch amd64 --rootfs ${storage}:1 --mp0 ${storage}:1,mp=/data,backup=1`),
    close: () =>
      run(`zfs destroy ${own}/filler; pvesr delete ${VMID}-0 --force; pct stop ${VMID}; pct unlock ${VMID}
        pct set ${VMID} --protection 0; pct destroy ${VMID}; pct destroy ${SPARE}
        pvesm remove ${FOLDER}; zfs destroy -r ${own}; rmdir /mnt/${FOLDER}`),
    take: (name) => forEach(`zfs snapshot "$set@${name}"`),
    hold: (name, isOn) => forEach(`zfs ${isOn ? 'hold' : 'release'} test "$set@${name}"`),
    unlock: () => sh(`pct unlock ${VMID}`),
    setProperty: (name) => forEach(`zfs set ${name}=16K $set`),
    write: (id, key) => sh(`touch ${mountOf(key)}/record-${id}`),
    ids(vmid = VMID) {
      // A rollback of Proxmox leaves the volumes of a container unmounted.
      forEach('zfs mount $set || true')
      const names = sh(`ls ${volumes(vmid, 'mountpoint')}`)
      return (names.match(/(?<=record-)\d+/g) ?? []).map(Number).sort()
    },
    rewrite: () => sh(`head -c 16M /dev/urandom > ${mountOf()}/blocks; zpool sync ${pool}`),
    settle: () => sh(`zpool wait -t free ${pool}; zpool sync ${pool}`),
    // What is left beside a reservation is too little to reserve, but enough for a snapshot.
    fill: () =>
      sh(`zfs create -o mountpoint=none -o reservation=$(($(zfs get -Hp -o value available ${pool}) - 8000000)) ${own}/filler
        dd if=/dev/urandom of=/mnt/${FOLDER}/rest bs=64k 2>/dev/null || zpool sync ${pool}`),
    keepLast: (count) => sh(`pvesm set ${FOLDER} --prune-backups keep-last=${count}`),
    replicate: () =>
      sh(
        `pvesr create-local-job ${VMID}-0 $(ls /etc/pve/nodes | grep -vx ${node} | head -n 1) --disable 1`,
      ),
  }
}
