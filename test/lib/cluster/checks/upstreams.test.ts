/** The real Caddy and nginx accept these files, and the real script reads them. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as assert from 'uvu/assert'
import {
  LIST_VIRTUAL_HOSTS,
  parseVirtualHosts,
} from '../../../../lib/cluster/inside/virtual-hosts.ts'
import { runOn } from '../../../../lib/cluster/machine.ts'
import { noDocker, startDocker } from '../../../support/real-docker.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'
import { newFolder } from '../../../support/start-jarvis.ts'

const NGINX = '/usr/sbin/nginx'
const test = suiteNeeding('upstreams of proxies', missing('caddy') ?? missing(NGINX))

const write = (root, path, text) => {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), text)
  return join(root, path)
}
const listUpstreams = (root) => {
  const script = LIST_VIRTUAL_HOSTS.replace("list ''", `list '${root}'`)
  const output = execFileSync('sh', ['-c', script], { encoding: 'utf8' })
  assert.not.match(output, 'Medlar')
  return Object.fromEntries(
    parseVirtualHosts(output).map(({ name, upstream }) => [
      name,
      upstream && `${upstream.host}:${upstream.port}`,
    ]),
  )
}
const sortKeys = (_, value) =>
  value?.constructor === Object
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
    : value

test('Caddy: the front page counts, whatever the order of the keys', () => {
  const root = newFolder()
  const file = write(
    root,
    'Caddyfile',
    `photos.home.arpa {
  reverse_proxy 192.168.1.103:2283
}
ha.home.arpa {
  forward_auth authelia:9091 {
    uri /api/authz/forward-auth
  }
  reverse_proxy http://homeassistant:8123 {
    header_up Authorization "Bearer Medlar {http.request.host}"
  }
}
media.home.arpa {
  reverse_proxy /radarr/* localhost:7878
  reverse_proxy localhost:8096
}
files.home.arpa {
  file_server
}
*.lab.home.arpa {
  @grafana host grafana.lab.home.arpa
  handle @grafana {
    reverse_proxy grafana:3000
  }
  @kuma host kuma.lab.home.arpa
  reverse_proxy @kuma kuma:3001
}
`,
  )
  const adapted = execFileSync('caddy', ['adapt', '--config', file], {
    encoding: 'utf8',
    stdio: 'pipe',
  })
  for (const text of [adapted, JSON.stringify(JSON.parse(adapted), sortKeys)]) {
    write(root, 'config/caddy/autosave.json', text)
    assert.equal(listUpstreams(root), {
      'photos.home.arpa': '192.168.1.103:2283',
      'ha.home.arpa': 'homeassistant:8123',
      'media.home.arpa': 'localhost:8096',
      'files.home.arpa': undefined,
      'grafana.lab.home.arpa': 'grafana:3000',
      'kuma.lab.home.arpa': 'kuma:3001',
    })
  }
})

test('nginx: a location, a group of servers, and the variables of Nginx Proxy Manager', () => {
  const root = newFolder()
  const file = write(
    root,
    'etc/nginx/nginx.conf',
    `pid ${root}/pid; events {} http { access_log off;
upstream wiki { server 192.168.1.7:3000 weight=2; server 192.168.1.8:3000; }
server { listen 80; server_name media.home.arpa;
  location / { proxy_pass http://127.0.0.1:8096/?key=Medlar; }
  location /radarr { proxy_pass http://127.0.0.1:7878; } }
server { listen 80; server_name wiki.home.arpa; location / { proxy_pass http://wiki; } }
server { listen 80; server_name files.home.arpa; location /api { proxy_pass http://127.0.0.1:9000; } }
server {
  set $forward_scheme http;
  set $server         "192.168.1.9";
  set $port           8123;
  set $token Medlar;
  listen 80;
  server_name ha.home.arpa;
  location / { proxy_pass $forward_scheme://$server:$port$request_uri; }
} }`,
  )
  execFileSync(NGINX, ['-T', '-q', '-e', 'stderr', '-c', file], { stdio: 'pipe' })
  assert.equal(listUpstreams(root), {
    'media.home.arpa': '127.0.0.1:8096',
    'wiki.home.arpa': '192.168.1.7:3000',
    'files.home.arpa': undefined,
    'ha.home.arpa': '192.168.1.9:8123',
  })
})

test.run()

const inDocker = suiteNeeding('the labels of Traefik', noDocker())

inDocker('a rule names its container, unless it has a path', async () => {
  const docker = await startDocker()
  const run = (name, rule) =>
    `docker run -d --name ${name} --network none -l a=Medlar -l 'traefik.http.routers.${name}.rule=${rule}' 127.0.0.1:5001/traefik`
  try {
    await docker.sh(`publish traefik 'echo ready'
docker run -d --name proxy --network host 127.0.0.1:5001/traefik
${run('photos', 'Host(`album.home.arpa`)')}
${run('radarr', 'Host(`media.home.arpa`) && PathPrefix(`/radarr`)')}`)
    const call = { script: LIST_VIRTUAL_HOSTS, args: ['proxy'], timeoutMs: 60_000 }
    const { stdout } = await runOn(docker.site.ssh, docker.ref, call)
    assert.not.match(stdout, 'Medlar')
    const findHost = (site) =>
      parseVirtualHosts(stdout).find(({ name }) => name === site).upstream?.host
    assert.equal([findHost('album.home.arpa'), findHost('media.home.arpa')], ['photos', undefined])
  } finally {
    await docker.close()
  }
})

inDocker.run()
