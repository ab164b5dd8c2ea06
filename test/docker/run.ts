/** `npm run test:real -- docker`: the commands of the manual, with real Docker, nginx and Prometheus. */

import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import * as assert from 'uvu/assert'
import { type Lab, startLab } from '../../lab/lab.ts'
import { LAB_PASSWORD } from '../../lab/proxmox/access.ts'
import { minutes } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { alice } from '../support/cast.ts'
import { stateIn } from '../support/test-jarvis.ts'
import { until } from '../support/until.ts'
import { type Host, runOnDockerHost } from './host.ts'

/** Both addresses exist only in the network namespace of this test. */
const [HOST_IP, NODE_IP] = ['10.99.0.2', '10.99.0.3']
const DIRECT = `https://${HOST_IP}:4000`
const PLAIN = `http://${HOST_IP}:4000`
const REGISTRY = `${HOST_IP}:5000`
const PROXIED = 'https://jarvis.example.com'
const OLD_COMPOSE = 'docker compose -f docs/deploy/compose.yaml'
const LOGIN = { name: alice.name, password: alice.password }

type Scene = Host & { lab: Lab }

/** The lab listens on loopback, which a container does not share, so its ports are relayed. */
const startNode = async ({ sh }: Host): Promise<Lab> => {
  await sh(`ip address add ${HOST_IP} dev lo; ip address add ${NODE_IP} dev lo`)
  const lab = await startLab({ nodes: 1, host: '127.0.0.1', port: 8006, ssh: true, pace: 0.05 })
  const relay = (from: number, to: number): void => {
    createServer((client) => pipeline(client, connect(to, '127.0.0.1'), client, () => {})).listen(
      from,
      NODE_IP,
    )
  }
  relay(8006, 8006)
  relay(22, lab.ssh!.hosts[0]!.port)
  lab.world.nodes[0]!.ip = NODE_IP
  return lab
}

/** Returns the first block of code below a heading of the manual. */
const readManual = (page: string, heading: string): string => {
  const text = readFileSync(join(import.meta.dirname, '../../docs', page), 'utf8')
  const block = /```\w+\n(.*?)```/s.exec(text.split(`# ${heading}\n`)[1] ?? '')
  assert.ok(block, `${page} has no code below "${heading}".`)
  return block[1]!
}

/** Keeps cookies, follows redirects and goes on past a warning, as in a browser. Returns all headers and the last page. */
const browse = ({ sh }: Host, url: string, form: Record<string, string> = {}): Promise<string> => {
  const fields = String(new URLSearchParams(form))
  const post = fields && `-H 'Origin: ${new URL(url).origin}' -d '${fields}'`
  const proxy = url.startsWith(PROXIED) ? `--cacert ~/cert.pem --connect-to ::${HOST_IP}:` : '-k'
  return sh(
    `curl -sSiL --fail-with-body -b ~/cookies -c ~/cookies -H 'Accept: text/html' ${proxy} ${post} '${url}'`,
  )
}

const assertRefused = async (t: Host, url: string): Promise<void> => {
  // The refusal comes before the password is read, and the capture must not find the real one.
  const page = await browse(t, url, { ...LOGIN, password: 'not-the-password' }).catch(
    (error) => error.stdout,
  )
  assert.match(page, /403.*takes no login over plain HTTP/s)
}

const untilPrinted = async (read: () => Promise<string>, pattern: RegExp): Promise<string> => {
  let text = ''
  const holds = async (): Promise<boolean> => {
    text = await read().catch((error) => `${error.stdout}${error.stderr}`)
    return pattern.test(text)
  }
  await until(holds, String(pattern), minutes(2)).catch(() => assert.match(text, pattern))
  return pattern.exec(text)![0]
}

const untilLogged = ({ sh }: Host, pattern: RegExp, compose = 'docker compose'): Promise<string> =>
  untilPrinted(() => sh(`${compose} logs`), pattern)

/** The account opens, and the stored token reads a name that the node has only just got. */
const expectWatching = async (t: Scene, guestName: string, origin = DIRECT): Promise<void> => {
  t.lab.world.guest(303)!.name = guestName
  await t.sh('rm -f ~/cookies')
  await untilPrinted(() => browse(t, origin + paths.health()), /200 OK/)
  await browse(t, `${origin}/login`, LOGIN)
  await untilPrinted(() => browse(t, origin + paths.panel('guests')), new RegExp(guestName))
}

const startOnTakenPort = async (t: Scene): Promise<void> => {
  const other = createServer().listen(4000)
  await once(other, 'listening')
  assert.match(await t.sh('! docker compose up -d 2>&1'), /4000.*address already in use/)
  await t.sh('echo JARVIS_PORT=4001 >.env; docker compose up -d')
  await browse(t, await untilLogged(t, /https:..localhost:4001\/welcome\S+/))
  await t.sh('docker compose exec jarvis perl /app/health.pl; docker compose down -v; rm .env')
  other.close()
}

const mountFolderOfRoot = async (t: Scene): Promise<void> => {
  const override = readManual('reference/deployment.md', 'Compose settings')
  writeFileSync(join(t.home, 'jarvis/compose.override.yaml'), override)
  await t.sh('mount -t tmpfs none /srv; docker compose up -d')
  const advice = await untilLogged(t, /chown -R \S+ FOLDER/)
  assert.is(await t.sh('ls -A /srv/jarvis'), '')
  await t.sh(advice.replace('FOLDER', '/srv/jarvis'))
  await untilLogged(t, /first visit/)
  await t.sh('docker compose down -v; rm compose.override.yaml')
}

const start = async (t: Scene): Promise<void> => {
  await t.sh(readManual('in-docker.md', 'Run Jarvis with Docker Compose'))
  const link = await untilLogged(t, /https:\S+welcome\S+/)
  await browse(t, link)
  await browse(t, link.replace('localhost', HOST_IP))
  assert.match(await browse(t, link.replace('https:', 'http:')), /^HTTP\S+ 200/)
  assert.match(await browse(t, `${PLAIN}/login`), `location: ${DIRECT}/login`)
  await assertRefused(t, `${PLAIN}/login`)
  await t.sh(
    `curl -sSo ~/jarvis.crt ${PLAIN}/trust/jarvis.crt; curl -fsS --cacert ~/jarvis.crt ${DIRECT}/healthz`,
  )
  assert.match(await t.sh('! docker compose exec jarvis jarvis update 2>&1'), 'git pull')
}

const createAccount = async (t: Scene, compose?: string, origin = DIRECT): Promise<void> => {
  const code = await untilLogged(t, /(?<=welcome\?code=)\S+/, compose)
  await browse(t, `${origin}/welcome`, { ...LOGIN, code, again: alice.password })
}

const tryDemo = async (t: Scene): Promise<void> => {
  await createAccount(t)
  await browse(t, DIRECT + paths.setup('demo'), { demo: 'enter' })
  await untilLogged(t, /serve: restarted.*lab/)
  await t.sh('docker compose exec jarvis perl /app/health.pl')
  await browse(t, DIRECT + paths.setup('demo'), { demo: 'leave' })
  await untilLogged(t, /serve: restarted.*setup/)
}

const setUp = async (t: Scene): Promise<void> => {
  // The simulated node cannot install a key, so the set-up gets the one that it accepts.
  await t.sh(
    `echo '${t.lab.ssh!.key}' | docker compose exec -T jarvis sh -c 'umask 077; cat >/data/lab_key'`,
  )
  const page = await browse(t, DIRECT + paths.setup('address'), {
    way: 'password',
    address: NODE_IP,
    password: LAB_PASSWORD,
    'role.operate': 'yes',
    keyFile: '/data/lab_key',
  })
  const plan = /name="plan" value="([^"]+)"/.exec(page)![1]!
  await browse(t, DIRECT + paths.setup('plan'), { plan, ssh: 'yes', crashEvidence: 'yes' })
  await untilLogged(t, /serve: restarted.*real/)
  await expectWatching(t, 'after-set-up')
}

const repair = async (t: Scene): Promise<void> => {
  await browse(t, DIRECT + paths.machinesAction('level'), { level: '4', agreed: '4' })
  t.lab.scenarios.on('guest-crashed', '303')
  await untilPrinted(() => browse(t, DIRECT + paths.panel('incidents')), /Jarvis started it/)
  assert.is(stateIn(t.lab, 303), 'running')
  await untilPrinted(() => t.sh('docker compose ps'), /\(healthy\)/)
}

/** Jarvis has a network namespace of its own, so the host sees all that a visitor or a node exchanges with it. */
const startCapture = async ({ sh }: Host): Promise<void> => {
  await sh('tcpdump -i any -Z root -U -w ~/capture >~/tcpdump.log 2>&1 & echo $! >~/tcpdump.pid')
  await untilPrinted(() => sh('cat ~/tcpdump.log'), /listening on/)
}

/** The view token goes over plain HTTP, last of all, and so proves that the capture is whole and readable. */
const readCapture = async ({ sh, home }: Host): Promise<void> => {
  const [operate, view] = await Promise.all(
    ['operate', 'view'].map((scope) =>
      sh(`docker compose exec jarvis jarvis token create --name ${scope} --scope ${scope}`),
    ),
  )
  const call = `--json '{"tool":"guest_start","args":{"vmid":303}}' ${DIRECT}/api/tools/execute`
  await sh(`curl -sS --cacert ~/jarvis.crt -H 'Authorization: Bearer ${operate}' ${call}`)
  await sh(`curl -fsS -H 'Authorization: Bearer ${view}' ${PLAIN}/api/summary`)
  const read = (): string => readFileSync(join(home, 'capture'), 'latin1')
  await until(() => read().includes(view!), 'the capture has the view token')
  await sh('kill $(cat ~/tcpdump.pid)')
  const session = /jv_session\s+(\S+)/.exec(await sh('cat ~/cookies'))![1]!
  const settings = await sh('docker compose exec jarvis cat /data/jarvis.yaml')
  const ofNode = /^ +secret: (\S+)$/m.exec(settings)![1]!
  const secrets = { password: alice.password, root: LAB_PASSWORD, session, operate, ofNode }
  const captured = read()
  const isClear = (secret = ''): boolean =>
    [secret, String(new URLSearchParams({ secret })).slice('secret='.length)].some((form) =>
      captured.includes(form),
    )
  const found = Object.entries(secrets).flatMap(([name, secret]) => (isClear(secret) ? name : []))
  assert.equal(found, [])
  assert.not.match(captured, /cookie: [^\r]*jv_session=\w/i)
}

const NGINX = `pid nginx.pid; events {}
http { access_log off; server {
  listen 443 ssl; ssl_certificate cert.pem; ssl_certificate_key key.pem;
  location / {
    proxy_pass ${PLAIN}; proxy_buffering off;
    proxy_set_header Host $host;
    proxy_set_header X-Forwarded-Proto $scheme;
    proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
  }
} }`

const putNginxInFront = async (t: Scene): Promise<void> => {
  writeFileSync(join(t.home, 'nginx.conf'), NGINX)
  await t.sh(`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=jarvis.example.com -keyout ~/key.pem -out ~/cert.pem
nginx -p ~ -c nginx.conf -e stderr >~/nginx.log 2>&1
echo JARVIS_URL=${PROXIED} >.env; docker compose up -d`)
  await untilLogged(t, /ready: https:..jarvis.example.com/)
  await assertRefused(t, `${PROXIED}/login`)
  await t.sh(
    `printf '%s\\n' JARVIS_URL=${PROXIED} JARVIS_PROXIES=${HOST_IP} TZ=Asia/Tokyo >.env; docker compose up -d`,
  )
  await untilLogged(t, /ready: https:..jarvis.example.com/)
  assert.match(await browse(t, `${PROXIED}/login`, LOGIN), /jv_session=.*Secure/)
  assert.match(await t.sh('docker compose exec jarvis node -p "Date()"'), 'GMT+0900')
}

/** Prometheus runs as a neighbour in the network of the project, and asks for the name of the service. */
const scrape = async ({ sh, home, prometheus }: Scene): Promise<void> => {
  const jobs = readManual('reference/metrics.md', 'Metrics').replace('jarvis.home:', 'jarvis:')
  writeFileSync(join(home, 'prometheus.yml'), `global: { scrape_interval: 1s }\n${jobs}`)
  await sh(`docker compose exec jarvis jarvis token create --name prometheus --scope view >~/jarvis-token
docker run -d --name prometheus --network jarvis_default -p 9090:9090 -u 0 -v ${prometheus}:/prometheus \\
  -v ~/prometheus.yml:/prometheus.yml -v ~/jarvis-token:/etc/prometheus/jarvis-token \\
  jarvis-jarvis /prometheus --config.file /prometheus.yml --storage.tsdb.path /data`)
  await untilPrinted(
    () => sh('curl -sS localhost:9090/api/v1/query?query=jarvis_node_up'),
    /"jarvis:4000".*"1"/,
  )
  await sh('docker rm -fv prometheus')
}

const backUpAndRestore = async (t: Scene): Promise<void> => {
  const restore = readManual('in-docker.md', 'Restore the container')
  await t.sh(readManual('in-docker.md', 'Back up the container'))
  assert.is(await t.sh('stat -c %a ~/jarvis-backup.db'), '600')
  await t.sh(
    `docker compose exec jarvis jarvis token create --name too-late --scope view\n${restore}`,
  )
  await untilPrinted(() => browse(t, DIRECT + paths.health()), /200 OK/)
  assert.not.match(await t.sh('docker compose exec jarvis jarvis token list'), 'too-late')
  await t.sh(`docker compose down -v --rmi local; rm .env\n${restore}`)
  await expectWatching(t, 'after-restore')
}

const loseConfiguration = async (t: Scene): Promise<void> => {
  await t.sh('docker compose exec jarvis rm /data/jarvis.yaml; docker compose restart')
  await untilLogged(t, /runs with its last valid configuration/)
  await expectWatching(t, 'without-file')
}

const updateAfterPull = async (t: Scene): Promise<void> => {
  await t.sh(`echo pulled >static/new.txt; git add static
git -c user.name=test -c user.email=test@example.com commit -qm newer; git push -q; git reset -q --hard HEAD~`)
  await t.sh(readManual('reference/deployment.md', 'Compose in a checkout'))
  assert.is(await t.sh('docker compose exec jarvis cat static/new.txt'), 'pulled')
  await expectWatching(t, 'after-pull')
}

/** An image with one empty file stands in for the one that an arm64 machine builds. */
const PUBLISH = `mkdir -p ~/release ~/owner; touch ~/owner/empty
printf 'FROM scratch\\nCOPY empty /\\n' | DOCKER_BUILDKIT=1 docker build -q --platform linux/arm64 -t jarvis:9.9.9 -f - ~/owner
docker save jarvis:9.9.9 | gzip >~/release/jarvis-image-9.9.9-arm64.tar.gz
docker tag jarvis-jarvis jarvis:9.9.9
docker save jarvis:9.9.9 | gzip -1 >~/release/jarvis-image-9.9.9.tar.gz
.github/push-images.sh ${REGISTRY}/Owner/Jarvis 9.9.9 ~/release`

/** Docker uses TLS for every registry but one on loopback, so the namespace trusts this certificate. Returns its process. */
const startRegistry = async ({ sh, home }: Host): Promise<string> => {
  const http = { addr: REGISTRY, tls: { certificate: 'registry.pem', key: 'registry.key' } }
  const settings = { version: '0.1', storage: { filesystem: { rootdirectory: 'registry' } }, http }
  writeFileSync(join(home, 'registry.yml'), JSON.stringify(settings))
  const pid = await sh(`cd
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=registry -addext subjectAltName=IP:${HOST_IP} -keyout registry.key -out registry.pem
mount -t tmpfs none /etc/ssl/certs; cp registry.pem /etc/ssl/certs/ca-certificates.crt
docker-registry serve registry.yml >registry.log 2>&1 & echo $!`)
  await untilPrinted(() => sh(`curl -sS https://${REGISTRY}/v2/`), /{}/)
  return pid
}

const pullRelease = async (t: Scene): Promise<void> => {
  const image = `${REGISTRY}/owner/jarvis:9.9.9`
  const asOwner = (commands: string): Promise<string> => t.sh(`cd ~/owner\n${commands}`)
  const registry = await startRegistry(t)
  await t.sh(PUBLISH)
  const list = await t.sh(`docker manifest inspect ${image}`)
  assert.equal(list.match(/(?<="architecture": ")\w+/g)?.sort(), ['amd64', 'arm64'])
  await t.sh(`docker compose down; docker rmi jarvis-jarvis jarvis:9.9.9 ${image}-amd64
cp ~/release/compose.yaml ~/owner`)
  await asOwner(readManual('in-docker.md', 'Run Jarvis with Docker Compose'))
  assert.is(await asOwner('docker compose ps --format "{{.Image}}"'), image)
  await expectWatching(t, 'from-registry')

  await asOwner(`kill ${registry}; docker compose down; docker compose up -d`)
  await expectWatching(t, 'without-registry')
  await asOwner(readManual('in-docker.md', 'Restore the container'))
  await expectWatching(t, 'restored-offline')
}

const updateOldRelease = async (t: Scene): Promise<void> => {
  const [fingerprint] = Object.values(t.lab.fingerprints)
  // Owners had to edit the old file, so a change of it would stop their `git pull`.
  await t.sh(`docker compose down -v; git reset -q --hard $(git rev-list --max-parents=0 HEAD)
sed -i 's/# JARVIS_SETUP/JARVIS_SETUP/' docs/deploy/compose.yaml
${OLD_COMPOSE} run --rm jarvis sh -c 'echo ${LAB_PASSWORD} >/tmp/password
  node jarvis setup --address ${NODE_IP} --fingerprint ${fingerprint} --password-file /tmp/password --token-name old --yes'
${OLD_COMPOSE} up -d`)
  await createAccount(t, OLD_COMPOSE, PLAIN)
  await expectWatching(t, 'in-old-release', PLAIN)
  assert.match(await t.sh('git pull; ! docker compose up -d 2>&1'), 'port is already allocated')
  await t.sh('JARVIS_PORT=4001 docker compose up -d')
  await untilLogged(t, /data folder \/data is in use/)
  await t.sh(
    `docker compose stop; ${OLD_COMPOSE} up -d --build; ${OLD_COMPOSE} exec jarvis jarvis --version`,
  )
  await expectWatching(t, 'with-old-file')
  await t.sh(readManual('reference/deployment.md', 'From another Compose file'))
  await expectWatching(t, 'with-new-file')
  assert.is(await t.sh('docker volume ls -q'), 'deploy_jarvis')
}

/** Each step continues with what the one before has left. */
const STEPS = [
  startOnTakenPort,
  mountFolderOfRoot,
  startCapture,
  start,
  tryDemo,
  setUp,
  repair,
  readCapture,
  putNginxInFront,
  scrape,
  backUpAndRestore,
  loseConfiguration,
  updateAfterPull,
  pullRelease,
  updateOldRelease,
]

await runOnDockerHost(async (host) => {
  const scene = { ...host, lab: await startNode(host) }
  for (const step of STEPS) {
    await step(scene)
    console.log(`ok  ${step.name}`)
  }
})
