/** A real VM with five services: nginx, PostgreSQL, a packaged wiki and two Compose projects. */
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { agentRunIn } from '../../../lib/cluster/proxmox/enter-guest.ts'
import { quote } from '../../../lib/cluster/ssh/command.ts'
import type { Guest, GuestSpec } from '../pool.ts'
import type { Trial } from '../trial.ts'

export const DOCKER_VM: GuestSpec = { name: 'docker', type: 'qemu', hasSystem: true }

/** Without KVM, a boot takes minutes. */
export const BOOT_MS = minutes(10)
const PORTS = { web: 80, db: 5432, photos: 8081, notes: 8082, wiki: 8083 }
const REPOSITORY = '/srv/drill-repository'

/** Runs a script in the VM with `qm`, which Jarvis itself does not use for scripts. Throws if it fails. */
export const runInVm = async (t: Pick<Trial, 'vmid' | 'sh'>, script: string): Promise<string> => {
  const whole = `export HOME=/root DEBIAN_FRONTEND=noninteractive; cd\n${script}`
  const run = agentRunIn(
    await t.sh(`qm guest exec ${t.vmid} --timeout 550 -- sh -ec ${quote(whole)}`),
  )
  if (run?.exited && run.code === 0) return run.out.trim()
  throw new Error(
    `"${script.split('\n')[0]}" failed in the VM: ${run?.exited ? run.err.slice(-300) : 'no end'}`,
  )
}

const INSTALL = `for program in nginx psql dockerd docker-compose docker-registry busybox curl; do command -v $program >/dev/null || missing=1; done
if [ -n "$missing" ]; then apt-get -q update; apt-get -qy install nginx postgresql docker.io docker-compose docker-registry busybox-static curl; fi
printf '%s\\n' 'version: 0.1' 'storage: {filesystem: {rootdirectory: /var/lib/docker-registry}}' 'http: {addr: "127.0.0.1:5000"}' > /etc/docker/registry/config.yml
for folder in /etc/postgresql/*/main; do echo "listen_addresses = '*'" > $folder/conf.d/drill.conf; done
systemctl enable docker docker-registry; systemctl restart docker-registry postgresql
until curl -fs 127.0.0.1:5000/v2/ && pg_isready -q; do sleep 1; done
su postgres -c 'psql -qc "create table records (n serial)"'`

export const SERVE = 'httpd -p $PORT -h /www; trap exit TERM; sleep 1d & wait'

/** Pushed under another name of the registry, so that the tag in the guest stays where it is. */
export const publishImage = (
  t: Trial,
  name: string,
  version: string,
  start: string,
): Promise<string> =>
  runInVm(
    t,
    `rm -rf image; mkdir -p image/bin image/www; cd image; cp "$(command -v busybox)" bin/
for program in sh httpd sleep; do ln -s busybox bin/$program; done
echo ${version} > www/index.html; echo ${quote(start)} > start
tar -c . | docker import -c 'CMD ["sh","/start"]' - localhost:5000/${name}:1
docker push -q localhost:5000/${name}:1; docker image rm localhost:5000/${name}:1`,
  )

const startProject = (name: 'photos' | 'notes', restart: string): string =>
  `mkdir -p /opt/${name}/data; cd /opt/${name}
echo 'services: {${name}: {image: "127.0.0.1:5000/${name}:1", network_mode: host, restart: "${restart}", volumes: ["./data:/data"], environment: {PORT: "${PORTS[name]}"}}}' > compose.yaml
docker compose up -d`

/** Makes it the only package that apt knows, and leaves the lists of apt as they are. */
export const publishWiki = (t: Trial, version: number, command: string): Promise<string> =>
  runInVm(
    t,
    `rm -rf ${REPOSITORY} /etc/apt/sources.list.d/*; mkdir -p ${REPOSITORY}; cd ${REPOSITORY}
mkdir -p source/DEBIAN source/usr/lib/systemd/system source/srv/wiki; echo ${version} > source/srv/wiki/index.html
printf '%s\\n' 'Package: drill-wiki' 'Version: ${version}' 'Architecture: all' 'Maintainer: drill' 'Description: drill' > source/DEBIAN/control
printf '%s\\n' '[Service]' 'ExecStart=${command}' '[Install]' 'WantedBy=multi-user.target' > source/usr/lib/systemd/system/wiki.service
printf '%s\\n' '#!/bin/sh' 'systemctl enable wiki; systemctl restart wiki; exit 0' > source/DEBIAN/postinst; chmod 755 source/DEBIAN/postinst
dpkg-deb -b source drill.deb
{ cat source/DEBIAN/control; echo 'Filename: ./drill.deb'; echo "Size: $(stat -c %s drill.deb)"; echo "SHA256: $(sha256sum < drill.deb | cut -c -64)"; } > Packages
echo 'deb [trusted=yes] copy:${REPOSITORY} ./' > /etc/apt/sources.list`,
  )

export const WIKI = `/usr/bin/busybox httpd -f -p ${PORTS.wiki} -h /srv/wiki`

/** `notes` has no restart policy, so only Jarvis brings it back after a boot. */
const install = async (t: Trial): Promise<void> => {
  await runInVm(t, INSTALL)
  for (const name of ['photos', 'notes']) await publishImage(t, name, 'first', SERVE)
  await runInVm(t, `${startProject('photos', 'unless-stopped')}\n${startProject('notes', 'no')}`)
  await publishWiki(t, 1, WIKI)
  await runInVm(t, `dpkg -i ${REPOSITORY}/drill.deb`)
}

const query = (t: Trial, sql: string): Promise<string> =>
  runInVm(t, `su postgres -c ${quote(`cd; psql -qtAc ${quote(sql)}`)}`)

/** Returns how many records there are afterwards. */
export const writeRecords = async (t: Trial): Promise<number> =>
  Number(
    await query(
      t,
      'insert into records select max + i from (select coalesce(max(n), 0) max from records) m, generate_series(1, 100) i; select count(*) from records',
    ),
  )

export const demandRecords = async (t: Trial, count: number): Promise<void> => {
  const found = await query(t, 'select count(distinct n), max(n) from records')
  t.demand(found === `${count}|${count}`, `of ${count} records, count and highest are ${found}`)
}

type Shown = { status: string; runBy: object | null }

const nameCheck = (t: Trial, service: string): string => `${t.result.name}-${service}`

export const untilAllPass = (t: Trial): Promise<boolean> =>
  t.until(
    'all five checks pass',
    async () => {
      const read = (service: string) => t.child.json<Shown>(paths.check(nameCheck(t, service)))
      const all = await Promise.all(Object.keys(PORTS).map(read))
      return all.every(({ status, runBy }) => status === 'up' && runBy)
    },
    BOOT_MS,
  )

const installed = new WeakSet<Guest>()

/** Returns once all five services pass their checks, which end with the drill. */
export const upWithChecks = async (t: Trial): Promise<void> => {
  await t.up()
  await t.untilNode('the guest agent answers', `qm agent ${t.vmid} ping`, BOOT_MS)
  const address = await runInVm(
    t,
    `systemctl is-system-running --wait >/dev/null || :; hostname -I | cut -d ' ' -f 1`,
  )
  if (!installed.has(t.guest)) await install(t)
  installed.add(t.guest)
  for (const [service, port] of Object.entries(PORTS)) {
    const name = nameCheck(t, service)
    const [type, target] =
      service === 'db' ? ['tcp', `${address}:${port}`] : ['http', `http://${address}:${port}/`]
    await t.child.json(paths.services(), {
      name,
      guest: `${t.vmid}`,
      type,
      target,
      everySeconds: '15',
    })
    t.undo.push(() => t.child.json(paths.checkAction(name, 'delete'), {}))
  }
  await untilAllPass(t)
}

/** In its first 3 minutes a guest is excused. */
export const untilBooted = async (t: Trial): Promise<void> => {
  const { uptime } = await t.target.get<{ uptime: number }>(`${t.guest.path}/status/current`)
  await t.pause(Math.max(0, minutes(3) + seconds(15 - uptime)))
}
