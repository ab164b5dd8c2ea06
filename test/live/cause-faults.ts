/** Failed checks whose service must be left alone, and faults that no check sees. */
import { minutes, seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { addGuest, removeGuests, removeStorages } from './pool.ts'
import { drill, leftToOwner, listsAffected } from './service-faults.ts'
import { addCheck, DATA, inside, serviceGuest, storageOf, upWithServices } from './service-guest.ts'
import { createTrial, type LiveDrill, type Trial } from './trial.ts'

const aptFor = (program: string, name: string): string =>
  `command -v ${program} >/dev/null || { apt-get -q update; DEBIAN_FRONTEND=noninteractive apt-get -qy install ${name}; }`

/** An application on port 8081 that answers 503 until its database accepts connections. Prints its unit. */
const WITH_POSTGRES = `{ ${aptFor('pg_lsclusters', 'postgresql')}; } >&2
mkdir -p /srv/shop/cgi-bin
cat > /srv/shop/cgi-bin/app <<'END'
#!/bin/sh
pg_isready -q && status='200 OK' || status='503 No database'
printf 'HTTP/1.0 %s\\r\\n\\r\\n' "$status"
END
chmod +x /srv/shop/cgi-bin/app
systemd-run --quiet --unit shop --setenv PATH=/usr/bin:/bin busybox httpd -f -p 8081 -h /srv/shop
unit=postgresql@$(ls /etc/postgresql)-main
systemctl start $unit
echo $unit`

const ARCHIVE_IS_SLOW = '/var/lib/postgresql/slow'

/** A recovery from an archive that takes its time. PostgreSQL uses no processor meanwhile, like a hang. */
const recover = (unit: string): string => `touch ${ARCHIVE_IS_SLOW}
cd /var/lib/postgresql/*/main
echo "restore_command = 'while [ -e ${ARCHIVE_IS_SLOW} ]; do sleep 5; done; false'" >> postgresql.auto.conf
echo 'hot_standby = off' >> postgresql.auto.conf
install -o postgres /dev/null recovery.signal
systemctl restart --no-block ${unit}`

const proxyFor = (address: string): string => `cat > /etc/nginx/conf.d/proxy.conf <<'END'
server { listen 8000; location / { proxy_pass http://${address}:80; } }
END
systemctl reload nginx`

/** The service gets a new guest: after the outages of other drills, its recovery would count as flapping. */
const throughProxy = async (proxy: Trial): Promise<void> => {
  const { target, site } = proxy
  const gate = await upWithServices(proxy, serviceGuest(0))
  const guest = await proxy.heavy(() => addGuest(target, site, serviceGuest(2), proxy.takeVmid()))
  const t = createTrial(proxy, guest, proxy.result)
  proxy.undo.push(async () => {
    await removeGuests(target, [guest.vmid])
    await removeStorages(target, storageOf(t))
  })
  const address = await upWithServices(t, serviceGuest(2))
  await t.sh(inside(proxy, proxyFor(address)))
  await addCheck(t, 'proxied', { type: 'http', target: `http://${gate}:8000/`, unit: 'nginx' })
  // Only the steps of the first trial are undone, and the last one deletes the check.
  proxy.undo.push(...t.undo.splice(-1))
  await t.pause(minutes(1))

  await t.cause(inside(proxy, 'systemctl stop nginx'))
  await t.noticed('check.down', { says: /The proxy .* does not pass/ })
  await leftToOwner(t, inside(proxy, 'systemctl start nginx'), minutes(3))
  await t.pause(seconds(30))

  await t.cause(inside(proxy, 'kill -KILL $(pidof nginx)'))
  const on = [proxy.object]
  await t.noticed('guest.unit-failed', { says: /nginx/, on })
  await t.repaired(inside(proxy, 'systemctl is-active nginx'), { on })
  await t.resolved()
  t.demand(!t.repairBegun(), `false repair: ${t.repairBegun()}`)
}

const firewall = (match: string): string => `${aptFor('nft', 'nftables')}
nft add table inet drill
nft add chain inet drill input '{ type filter hook input priority 0; }'
nft add rule inet drill input ${match} tcp dport 80 drop`
const NO_FIREWALL = 'nft delete table inet drill'

export const causeDrills: LiveDrill[] = [
  drill(
    'postgres-recovers',
    0,
    async (t, { address }) => {
      const unit = await t.sh(inside(t, WITH_POSTGRES))
      const target = `http://${address}:8081/cgi-bin/app`
      await addCheck(t, 'shop', { type: 'http', target, unit, timeoutSeconds: '10' })
      await t.cause(inside(t, recover(unit)))
      await t.noticed('check.down', { says: /is starting|has just started/ })
      await leftToOwner(t, inside(t, `rm ${ARCHIVE_IS_SLOW}`), minutes(4))
    },
    // While PostgreSQL reads its data, the alert is a warning. It turns critical when the reading ends.
    2,
  ),

  drill('firewall-rule', 1, async (t) => {
    await t.cause(inside(t, firewall('iifname eth0')), 'end')
    await t.noticed('check.down', { says: /cannot be reached over the network/ })
    await leftToOwner(t, inside(t, NO_FIREWALL), minutes(3))
  }),
  drill('firewall-rule-on-loopback', 1, async (t) => {
    await t.cause(inside(t, firewall('')), 'end')
    await t.noticed('check.down', { says: /no connection reaches it/ })
    await leftToOwner(t, inside(t, NO_FIREWALL), minutes(3))
  }),

  drill('docker-stopped', 1, async (t) => {
    // It ignores SIGTERM, so it ends with the same exit code as one that was killed.
    await t.cause(inside(t, 'docker stop -t 1 app'))
    const { id } = await t.noticed('check.down', { says: /container (?:app )?has been stopped/ })
    const pressStart = () => t.child.json(paths.incidentRepair(id, 'restart-checked-service'), {})
    await leftToOwner(t, pressStart, minutes(2))
  }),
  drill('docker-crashed-unchecked', 0, async (t) => {
    await t.sh(inside(t, 'docker run -d --name spare --network host drill httpd -f -p 8090'))
    t.undo.push(() => t.sh(inside(t, 'docker rm -f spare')))
    await t.until(
      'Jarvis sees the container',
      async () => (await t.child.html(paths.guest(t.vmid))).includes('spare'),
      minutes(6),
    )
    await t.cause(inside(t, 'kill -KILL $(docker inspect -f {{.State.Pid}} spare)'))
    const { id } = await t.noticed('guest.docker-down', {
      says: /has crashed \(spare\)/,
      withinMs: minutes(8),
    })
    // Without a restart policy or a published port it may be a job, so it waits for a click.
    await leftToOwner(t, () => t.child.json(paths.incidentRepair(id, 'start-guest-container'), {}))
  }),

  drill('disk-read-only', 1, async (t, { nameOf }) => {
    const device = await t.sh(`awk '$2 == "${DATA}" { print $1 }' /proc/${t.pid}/mounts`)
    // Debian mounts its root with `errors=remount-ro`, and ext4 treats `abort` like a real error.
    await t.cause(
      `folder=$(mktemp -d); mount ${device} $folder; mount -o remount,errors=remount-ro $folder
      mount -o remount,abort $folder; umount $folder; rmdir $folder`,
      'end',
    )
    const { id } = await t.noticed('guest.read-only', { says: /read-only \(\/srv\/data\)/ })
    await listsAffected(t, id, nameOf('app'))
    await leftToOwner(
      t,
      `pct shutdown ${t.vmid}; pct fsck ${t.vmid} --device mp0 || true; pct start ${t.vmid}`,
    )
  }),

  {
    name: 'proxy-down',
    is: 'fault',
    guest: serviceGuest(0),
    // Its service takes the address of the third guest with services.
    runs: 'alone',
    whyNot: ({ cards }) => !cards && 'needs --network',
    run: throughProxy,
  },
]
