/** Odd but ordinary web servers on loopback: nginx, Caddy, and hand-made ones. Each page says Welcome. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createSecureServer } from 'node:http2'
import { createServer as createHttps } from 'node:https'
import { createConnection, createServer as createTcp } from 'node:net'
import { join } from 'node:path'
import { brotliCompressSync, deflateSync, gzipSync } from 'node:zlib'
import { createCertificates } from '../../../../lab/proxmox/certificates.ts'
import { until } from '../../../support/until.ts'

export const NGINX = '/usr/sbin/nginx'
export const CADDY = '/usr/bin/caddy'

const OK = 'default_type text/html; return 200 Welcome;'
const PAGE = `location / { ${OK} }`
const DEAD = '127.0.0.1:1'

/** The inside of a server block. Names that begin with "TLS" get a certificate. */
const nginx = (folder: string, portal: number) => ({
  plain: PAGE,
  'a folder without its slash': `root ${folder}; location = / { return 302 /site; }`,
  'gzip, chunked': `gzip on; gzip_min_length 1; ${PAGE}`,
  'a login': `root ${folder}/site; auth_basic x; auth_basic_user_file ${folder}/users;`,
  'no user agent, no answer': `if ($http_user_agent = "") { return 444; } ${PAGE}`,
  'closes without an answer': 'return 444;',
  'a dead application': `location / { proxy_pass http://${DEAD}; }`,
  'a name is needed': `if ($host != photos.test) { return 404; } ${PAGE}`,
  'redirects for ever': 'return 302 /;',
  'has moved to another host': `if ($host != localhost) { return 301 http://localhost:$server_port/; } ${PAGE}`,
  'a portal, a dead application': `location / { auth_request /auth; error_page 401 =302 http://localhost:${portal}/?rd=http://$http_host/; proxy_pass http://${DEAD}; } location = /auth { return 401; }`,
  'no content': 'return 204;',
  'TLS with HTTP/2': PAGE,
  'TLS 1.0 only': `ssl_protocols TLSv1; ssl_ciphers DEFAULT:@SECLEVEL=0; ${PAGE}`,
  'TLS that is asked without it': PAGE,
})

const caddy = (folder: string, portal: number) => ({
  plain: 'respond Welcome',
  'zstd and gzip': 'encode {\nzstd\ngzip\nminimum_length 1\n}\nrespond Welcome',
  files: `root * ${folder}\nredir / /site\nfile_server`,
  'a dead application': `reverse_proxy ${DEAD}`,
  'forward_auth, a dead application': `forward_auth 127.0.0.1:${portal} {\nuri /verify\n}\nreverse_proxy ${DEAD}`,
  'a key in a header': '@bad not header X-Api-Key abc\nrespond @bad 403\nrespond Welcome',
  aborts: 'abort',
  'TLS with HTTP/2': `tls ${folder}/cert.pem ${folder}/key.pem\nrespond Welcome`,
})

const withHeaders = (lines: string) => `HTTP/1.1 200 OK\r\n${lines}\r\n\r\nWelcome`
const packed = (encoding: string, body: Buffer) =>
  Buffer.concat([Buffer.from(`HTTP/1.0 200 OK\r\nContent-Encoding: ${encoding}\r\n\r\n`), body])

/** What it sends before it closes the connection. */
const RAW = {
  'lines that end with LF': 'HTTP/1.1 200 OK\nContent-Length: 7\n\nWelcome',
  'a control character in a cookie': withHeaders('Set-Cookie: a=b\x01c'),
  'a blank before a colon': withHeaders('Content-Type : text/html'),
  'a blank in the name of a header': withHeaders('Content Type: text/html'),
  'a folded header': withHeaders('Server: old\r\n  device'),
  'headers of 60 kB': withHeaders(`Content-Security-Policy: ${'a'.repeat(60_000)}`),
  'headers of 400 kB': withHeaders(`X-A: ${'a'.repeat(400_000)}`),
  'the length twice': withHeaders('Content-Length: 7\r\nContent-Length: 7'),
  'a length and chunks':
    'HTTP/1.1 200 OK\r\nContent-Length: 7\r\nTransfer-Encoding: chunked\r\n\r\n7\r\nWelcome\r\n0\r\n\r\n',
  'more than its length': `${withHeaders('Content-Length: 7')}\r\n\0rest`,
  'less than its length': withHeaders('Content-Length: 70'),
  'a status without a reason': 'HTTP/1.1 200\r\n\r\nWelcome',
  'HTTP/1.0 without headers': 'HTTP/1.0 200 OK\r\n\r\nWelcome',
  'early hints': `HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\n${withHeaders('A: b')}`,
  'no status line': '<html>Welcome</html>',
  'another protocol': 'SSH-2.0-OpenSSH\r\n',
  'nothing at all': '',
  gzip: packed('gzip', gzipSync('Welcome')),
  deflate: packed('deflate', deflateSync('Welcome')),
  brotli: packed('br', brotliCompressSync('Welcome')),
}

const redirect = (response, location: string, more = {}, status = 302) =>
  response.writeHead(status, { location, ...more }).end()

const HANDLERS = {
  'a cookie during redirects': ({ url, headers }, response) => {
    if (url === '/') redirect(response, '/login')
    else if (url === '/login') redirect(response, '/test', { 'set-cookie': 'a=1; Path=/' })
    else response.writeHead(headers.cookie === 'a=1' ? 200 : 400).end('Welcome')
  },
  'twelve redirects': ({ url }, response) =>
    url.length > 12 ? response.end('Welcome') : redirect(response, `${url}a`),
  'a blank and an umlaut in a redirect': ({ url }, response) =>
    url === '/'
      ? redirect(response, Buffer.from('/a ü').toString('latin1'))
      : response.writeHead(decodeURI(url) === '/a ü' ? 200 : 404).end('Welcome'),
  'only for browsers': ({ headers }, response) =>
    response.writeHead(headers['accept-language'] ? 200 : 429).end('Welcome'),
  'only POST': ({ method, headers }, response) =>
    response
      .writeHead(method === 'POST' && headers['content-type'] === 'application/json' ? 200 : 405)
      .end('Welcome'),
  'sends elsewhere for now': ({ headers, socket }, response) =>
    headers.host.startsWith('localhost')
      ? response.end('Welcome')
      : redirect(response, `http://localhost:${socket.localPort}/`),
  'under maintenance': (_, response) => response.writeHead(503).end('Welcome'),
}

const listen = async (server): Promise<number> => {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return server.address().port
}

const accepts = (port: number) =>
  new Promise((resolve) => {
    const socket = createConnection(port, '127.0.0.1', () => resolve(socket.destroy()))
    socket.on('error', () => resolve(false))
  })

/** Returns the URL of each by its name. `folder`: an empty one. */
export const startOddServers = async (folder: string) => {
  const { key, cert } = createCertificates([{ name: 'a', ip: '127.0.0.1' }], Date.now()).nodes.get(
    'a',
  )
  const urls = new Map<string, string>()
  const add = (name: string, port: number) => {
    const isSecure = /: TLS (?!that)/.test(name)
    urls.set(name, `http${isSecure ? 's' : ''}://127.0.0.1:${port}/`)
    return port
  }
  const welcome = (_, response) => response.end('Welcome')
  const raw = (answer) =>
    createTcp((socket) => socket.on('error', () => {}).once('data', () => socket.end(answer)))
  const own = new Map([
    ...Object.entries(RAW).map(([name, answer]) => [name, raw(answer)]),
    ...Object.entries(HANDLERS).map(([name, handler]) => [name, createServer(handler)]),
    ['TLS with HTTP/2 only', createSecureServer({ key, cert }, welcome)],
    ['TLS without ALPN', createHttps({ key, cert, ALPNProtocols: [] }, welcome)],
  ])
  for (const [name, server] of own) add(`own: ${name}`, await listen(server))
  const portalServer = createServer(({ url, socket }, response) =>
    url === '/verify'
      ? redirect(response, `http://localhost:${socket.localPort}/login`)
      : response.end('Welcome'),
  )
  const portal = await listen(portalServer)

  // All are held until each has its port, so that no two get the same.
  const held = []
  const reserve = (name: string) =>
    listen(held[held.push(createTcp()) - 1]).then((port) => add(name, port))
  const blocks = []
  for (const [name, inside] of Object.entries(nginx(folder, portal))) {
    const tls = name.startsWith('TLS') ? `ssl${name.endsWith('HTTP/2') ? ' http2' : ''}` : ''
    blocks.push(`server { listen 127.0.0.1:${await reserve(`nginx: ${name}`)} ${tls}; ${inside} }`)
  }
  const sites = []
  for (const [name, inside] of Object.entries(caddy(folder, portal)))
    sites.push(`:${await reserve(`Caddy: ${name}`)} {\nbind 127.0.0.1\n${inside}\n}`)
  const ports = held.map((server) => server.address().port)

  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .map((kind) => `${kind}_temp_path ${folder};`)
    .join(' ')
  mkdirSync(join(folder, 'site'))
  for (const [name, text] of Object.entries({
    'site/index.html': 'Welcome',
    users: 'ada:{PLAIN}secret\n',
    'key.pem': key,
    'cert.pem': cert,
    'nginx.conf': `daemon off; master_process off; pid ${folder}/pid; events {}
      http { access_log off; ${temporary} ssl_certificate cert.pem; ssl_certificate_key key.pem;
      ${blocks.join('\n')} }`,
    Caddyfile: `{\nadmin off\nauto_https off\nservers {\nprotocols h1 h2\n}\n}\n${sites.join('\n')}\n`,
  }))
    writeFileSync(join(folder, name), text)
  await Promise.all(held.map((server) => once(server.close(), 'close')))
  const options = { cwd: folder, env: { HOME: folder }, stdio: 'ignore' }
  const programs = [
    spawn(NGINX, ['-e', join(folder, 'nginx.log'), '-c', join(folder, 'nginx.conf')], options),
    spawn(CADDY, ['run', '--config', 'Caddyfile'], options),
  ]
  const stop = async () => {
    for (const server of [...own.values(), portalServer]) server.close()
    const running = programs.filter(({ exitCode }) => exitCode === null)
    await Promise.all(running.map((one) => one.kill('SIGKILL') && once(one, 'exit')))
  }
  await until(async () => (await Promise.all(ports.map(accepts))).every(Boolean)).catch(
    async (error) => {
      await stop()
      throw error
    },
  )
  return { urls, stop }
}

/** What a server needs to be asked with: the settings of a check, and the same for curl. */
export const SETTINGS = {
  'nginx: a login': [{ login: 'ada:secret' }, ['-u', 'ada:secret']],
  'nginx: a name is needed': [{ headers: { host: 'photos.test' } }, ['-H', 'Host: photos.test']],
  'Caddy: a key in a header': [{ headers: { 'X-Api-Key': 'abc' } }, ['-H', 'X-Api-Key: abc']],
  'own: only POST': [{ body: '{}' }, ['-H', 'Content-Type: application/json', '-d', '{}']],
}
