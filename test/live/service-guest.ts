/** A container with nginx, dnsmasq and a Docker container, and the checks that Jarvis runs on them. */
import { minutes, seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { quote } from '../../lib/cluster/ssh/command.ts'
import { NAME } from './ownership.ts'
import { addStorage, type Guest, type GuestSpec } from './pool.ts'
import type { Trial } from './trial.ts'

export const EVERY_S = 5
/** Holds the sessions of the Docker container, on a storage of its own. */
export const DATA = '/srv/data'

const NAMES = ['services-a', 'services-b', 'services-c']

export const serviceGuest = (index: 0 | 1 | 2): GuestSpec => ({
  name: NAMES[index]!,
  type: 'lxc',
  diskGiB: 2,
  options: { memory: 512 },
})

/** The image is made of BusyBox, so no registry is needed. Each request writes a session file. */
const INSTALL = `export DEBIAN_FRONTEND=noninteractive
for program in nginx dnsmasq docker busybox; do command -v $program >/dev/null || missing=1; done
if [ -n "$missing" ]; then apt-get -q update; apt-get -qy install nginx dnsmasq docker.io busybox-static; fi
printf '%s\\n' no-resolv interface=eth0 bind-dynamic address=/drill.test/192.0.2.1 > /etc/dnsmasq.d/drill.conf
echo IGNORE_RESOLVCONF=yes >> /etc/default/dnsmasq
echo 'DNSMASQ_EXCEPT="lo"' >> /etc/default/dnsmasq
systemctl enable nginx dnsmasq docker
systemctl restart nginx dnsmasq docker
mkdir -p /tmp/image/bin /tmp/image/www/cgi-bin
cp "$(command -v busybox)" /tmp/image/bin/
for program in sh httpd head rm; do ln -s busybox /tmp/image/bin/$program; done
cat > /tmp/image/www/cgi-bin/app <<'END'
#!/bin/sh
head -c 65536 /dev/zero > /data/session-$$ && status='200 OK' || status='500 No session'
rm -f /data/session-$$
printf 'HTTP/1.0 %s\\r\\n\\r\\n' "$status"
END
chmod +x /tmp/image/www/cgi-bin/app
tar -C /tmp/image -c . | docker import - drill
docker run -d --name app --restart unless-stopped --network host -v ${DATA}:/data drill \\
  sh -c 'test ! -e /data/broken && exec httpd -f -p 8080 -h /www'`

export const inside = ({ vmid }: Pick<Trial, 'vmid'>, script: string): string =>
  `lxc-attach -n ${vmid} --clear-env -- sh -ec ${quote(`export PATH=/usr/sbin:/usr/bin:/sbin:/bin\n${script}`)} </dev/null`

export const storageOf = ({ vmid }: Pick<Trial, 'vmid'>): string => `${NAME}-${vmid}`

const installed = new WeakSet<Guest>()

/** Only root may set `keyctl`, which Docker needs, and the drill's token may use no bridge. */
const install = async (t: Trial, card: string): Promise<void> => {
  await addStorage(t.target, storageOf(t), 'rootdir', '128M')
  await t.heavy(() =>
    t.sh(
      `pct set ${t.vmid} --net0 ${card} --features nesting=1,keyctl=1 --mp0 ${storageOf(t)}:0.03125,mp=${DATA},backup=1`,
    ),
  )
  await t.up()
  await t.heavy(() => t.sh(inside(t, INSTALL)))
  installed.add(t.guest)
}

export type Service = 'web' | 'dns' | 'app'
type Shown = {
  status: string
  since: string
  checked: string
  result: string | null
  runBy: object | null
}

export type Services = {
  address: string
  nameOf(service: Service): string
  /** Resolves with the time (ms) since which the check passes, once that is after `after`. */
  passes(service: Service, after?: number): Promise<number>
  /** Resolves once a run after `after` has passed, whether or not the check was down. */
  answers(service: Service, after: number): Promise<unknown>
}

/** Returns the address of the guest. */
export const upWithServices = async (t: Trial, guest: GuestSpec): Promise<string> => {
  if (!installed.has(t.guest)) await install(t, t.site.cards![NAMES.indexOf(guest.name)]!)
  await t.up()
  return t.sh(inside(t, `hostname -I | cut -d ' ' -f 1`))
}

const nameIn = (t: Trial, service: string): string => `${t.result.name}-${service}`
const shownIn = (t: Trial, service: string): Promise<Shown> =>
  t.child.json<Shown>(paths.check(nameIn(t, service)))

const passesIn = (t: Trial, service: string, after = 0): Promise<number> =>
  t.until(`the check ${service} passes`, async () => {
    const { status, since } = await shownIn(t, service)
    return status === 'up' && Date.parse(since) > after && Date.parse(since)
  })

const answersIn = (t: Trial, service: string, after: number): Promise<unknown> =>
  t.until(`a run of the check ${service} passes`, async () => {
    const { status, checked, result } = await shownIn(t, service)
    return status === 'up' && result === 'ok' && Date.parse(checked) > after
  })

/** Returns once it passes, and Jarvis knows what runs it. It ends with the drill. */
export const addCheck = async (t: Trial, service: string, settings: object): Promise<void> => {
  const name = nameIn(t, service)
  const timing = { everySeconds: `${EVERY_S}`, timeoutSeconds: '3' }
  await t.child.json(paths.services(), { name, guest: `${t.vmid}`, ...timing, ...settings })
  t.undo.push(() => t.child.json(paths.checkAction(name, 'delete'), {}))
  await passesIn(t, service)
  await t.until(`Jarvis knows what runs ${service}`, async () => (await shownIn(t, service)).runBy)
}

export const upWithChecks = async (
  t: Trial,
  guest: GuestSpec,
  { isForAlarms = true } = {},
): Promise<Services> => {
  const address = await upWithServices(t, guest)
  // In its first 3 minutes a guest is excused.
  const uptime = async () =>
    (await t.target.get<{ uptime: number }>(`${t.guest.path}/status/current`)).uptime
  if (isForAlarms) await t.pause(Math.max(0, minutes(3) + seconds(15) - seconds(await uptime())))
  await addCheck(t, 'web', { type: 'http', target: `http://${address}/`, keyword: 'nginx' })
  await addCheck(t, 'dns', { type: 'dns', target: 'drill.test', server: address })
  await addCheck(t, 'app', { type: 'http', target: `http://${address}:8080/cgi-bin/app` })
  // Anywhere between two runs of a check.
  await t.pause(Math.random() * seconds(EVERY_S))
  return {
    address,
    nameOf: (service) => nameIn(t, service),
    passes: (service, after) => passesIn(t, service, after),
    answers: (service, after) => answersIn(t, service, after),
  }
}
