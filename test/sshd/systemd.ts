/**
 * A real systemd as the first process of a test server, with three services: the system bus, sshd and
 * `probe`, which only sleeps. It has control groups of its own and starts nothing else, so nothing on this
 * machine changes.
 */
import { existsSync, mkdirSync, readdirSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../support/until.ts'

const SYSTEMD = '/lib/systemd/systemd'
const ROOT = '/sys/fs/cgroup'

/** The hierarchies that systemd uses: two beside others (cgroup v1), or the only one (v2). */
const hierarchies = (): string[] => {
  const named = ['systemd', 'unified'].map((name) => join(ROOT, name)).filter(existsSync)
  return named.length > 0 ? named : [ROOT]
}

/** Why it cannot start here; undefined = it can. */
export const noSystemd = (): string | undefined => {
  for (const program of [SYSTEMD, '/usr/bin/dbus-daemon', '/usr/bin/dbus-send'])
    if (!existsSync(program)) return `${program} is not installed`
  try {
    for (const hierarchy of hierarchies()) {
      mkdirSync(join(hierarchy, groupOf('probe')))
      rmdirSync(join(hierarchy, groupOf('probe')))
    }
    return undefined
  } catch (error) {
    return `control groups cannot be made here: ${error}`
  }
}

const groupOf = (name: string) => `jarvis-test-${process.pid}-${name}`

/** Starts the following words in control groups of their own. */
export const inOwnGroup = (name: string): string[] => {
  const groups = hierarchies().map((hierarchy) => join(hierarchy, groupOf(name)))
  for (const group of groups) mkdirSync(group)
  const join_ = groups.map((group) => `echo $$ >${group}/cgroup.procs`).join('; ')
  return ['sh', '-c', `${join_}; exec "$@"`, 'sh']
}

/** Removes them as soon as their last process has ended. */
export const removeGroup = async (name: string): Promise<void> => {
  const remove = (folder: string) => {
    for (const entry of readdirSync(folder, { withFileTypes: true }))
      if (entry.isDirectory()) remove(join(folder, entry.name))
    rmdirSync(folder)
  }
  const left = () =>
    hierarchies()
      .map((hierarchy) => join(hierarchy, groupOf(name)))
      .filter(existsSync)
  await until(() => {
    try {
      left().forEach(remove)
    } catch {
      // A group stays busy until its last process has ended.
    }
    return left().length === 0
  }, `the control group ${name} is removed`)
}

const service = (start: string) => `[Unit]
DefaultDependencies=no
[Service]
ExecStart=${start}
StandardOutput=null
StandardError=null
`

/** Runs in the isolated folders of the server. $1: the capabilities to keep. */
export const INIT = `set -e
cd ${ROOT}
if [ -d systemd ]; then
  umount systemd && mount -t cgroup -o none,name=systemd cgroup systemd
  [ ! -d unified ] || { umount unified && mount -t cgroup2 cgroup2 unified; }
else
  cd / && umount -R ${ROOT} && mount -t cgroup2 cgroup2 ${ROOT}
fi
mkdir -p /run/systemd/system /run/dbus
cd /run/systemd/system
cat >dbus.socket <<END
[Unit]
DefaultDependencies=no
[Socket]
ListenStream=/run/dbus/system_bus_socket
END
cat >dbus.service <<END
${service('/usr/bin/dbus-daemon --system --address=systemd: --nofork --nopidfile --systemd-activation')}
END
cat >probe.service <<END
${service('/bin/sleep 1000')}
END
# Not sshd.service: where Debian's ssh is enabled, an alias of that name in /etc takes precedence.
cat >test-sshd.service <<END
${service('/usr/sbin/sshd -D -e -f /mnt/sshd_config')}
END
# Nobody can grant more rights here, as on a node.
ln -s /dev/null polkit.service
cat >test.target <<END
[Unit]
DefaultDependencies=no
Requires=dbus.socket dbus.service probe.service test-sshd.service
END
export container=lxc
exec setpriv --bounding-set "$1" ${SYSTEMD} --unit=test.target --show-status=0 --log-target=null
`
