/** A proposed check fails where a real client does, and only there. It asks the real Redis, nginx and Caddy on loopback. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createConnection, createServer } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import * as assert from 'uvu/assert'
import { createCertificates } from '../../../../lab/proxmox/certificates.ts'
import { systemClock } from '../../../../lib/base/clock.ts'
import { checkShape } from '../../../../lib/base/config/checks.ts'
import { checkOf } from '../../../../lib/cluster/checks/define.ts'
import { runCheck } from '../../../../lib/cluster/checks/run/run.ts'
import { definitionFor } from '../../../../lib/cluster/checks/try-proposal.ts'
import type { Check } from '../../../../lib/cluster/checks/types.ts'
import { createLockedRedis } from '../../../../lib/incidents/diagnosis/evidence/locked-redis.ts'
import { withFolder } from '../../../cli/driver.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'
import { until } from '../../../support/until.ts'
import { CADDY, NGINX } from './odd-servers.ts'

/** Debian's redis-server is a link to this file, whose package starts no service. */
const REDIS = '/usr/bin/redis-check-rdb'
const address = '127.0.0.1'

const test = suiteNeeding('proposed checks', missing(REDIS) ?? missing(NGINX) ?? missing(CADDY))

const findPorts = async (count: number): Promise<number[]> => {
  const held = Array.from({ length: count }, () => createServer().listen(0, address))
  await Promise.all(held.map((server) => once(server, 'listening')))
  const ports = held.map((server) => server.address().port)
  await Promise.all(held.map((server) => once(server.close(), 'close')))
  return ports
}

const accepts = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = createConnection(port, address, () => resolve(Boolean(socket.destroy())))
    socket.on('error', () => resolve(false))
  })

const whileRunning = async (server: ChildProcess, ports: number[], work: () => Promise<void>) => {
  try {
    await until(async () => (await Promise.all(ports.map(accepts))).every(Boolean))
    await work()
  } finally {
    if (server.kill('SIGKILL')) await once(server, 'exit')
  }
}

const run = (check: Check) => runCheck(check, systemClock)

const propose = async (port: number, more: object = {}): Promise<Check> => {
  const proposal = { name: 'a', guest: '303', address, port, ...more }
  return checkOf(checkShape.parse(await definitionFor(proposal, run)), 'added')
}

const judge = async (check: Check): Promise<string> => {
  const { code, text } = await run(check)
  return code === 'ok' ? 'up' : text
}

/** Returns the verdict for each port, and for the site wiki.test on it. */
const judgeAll = async (names: string[], ports: number[]): Promise<Record<string, string[]>> => {
  const verdicts: Record<string, string[]> = {}
  for (const [i, port] of ports.entries()) {
    const site = { name: 'wiki.test', ports: [port] }
    const checks = [await propose(port), await propose(port, { site })]
    verdicts[names[i]] = await Promise.all(checks.map(judge))
  }
  return verdicts
}

const writeCertificates = (folder: string): void => {
  for (const fault of [undefined, 'expired'] as const) {
    const { nodes } = createCertificates([{ name: 'a', ip: address }], Date.now(), fault)
    writeFileSync(join(folder, `${fault ?? 'own'}.pem`), nodes.get('a').cert)
    writeFileSync(join(folder, `${fault ?? 'own'}.key`), nodes.get('a').key)
  }
}

const WANTED = {
  works: ['up', 'up'],
  crashes: ['HTTP 500', 'HTTP 500'],
  'has lost its application': ['HTTP 502', 'HTTP 502'],
  'has lost its route': ['up', 'HTTP 404'],
  'asks for a login': ['up', 'up'],
  'has its own certificate': ['up', 'up'],
  'has an expired certificate': ['certificate has expired', 'certificate has expired'],
}

test('behind nginx', () =>
  withFolder(async (folder) => {
    writeCertificates(folder)
    const secure = (name: string) =>
      `ssl; ssl_certificate ${name}.pem; ssl_certificate_key ${name}.key; return 200 hello`
    const blocks = [
      ...[
        '; return 200 hello',
        '; return 500',
        `; location / { proxy_pass http://${address}:1; } root /`,
      ],
      ...['; return 404', '; return 401', secure('own'), secure('expired')],
      `; if (-f ${folder}/broken) { return 500; } return 302 https://login.test/?client_id=1`,
    ]
    const ports = await findPorts(blocks.length)
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    const file = join(folder, 'nginx.conf')
    writeFileSync(
      file,
      `daemon off; master_process off; pid ${folder}/pid; events {} http { access_log off;
      ${temporary.map((kind) => `${kind}_temp_path ${folder};`).join(' ')}
      ${blocks.map((rest, i) => `server { listen ${address}:${ports[i]} ${rest}; }`).join('\n')} }`,
    )
    const nginx = spawn(NGINX, ['-e', join(folder, 'log'), '-c', file], { stdio: 'ignore' })
    await whileRunning(nginx, ports, async () => {
      assert.equal(await judgeAll(Object.keys(WANTED), ports.slice(0, -1)), WANTED)
      const redirecting = await propose(ports.at(-1))
      assert.is(await judge(redirecting), 'up')
      writeFileSync(join(folder, 'broken'), '')
      assert.is(await judge(redirecting), 'HTTP 500')
    })
  }))

test('behind Caddy', () =>
  withFolder(async (folder) => {
    writeCertificates(folder)
    const blocks = [
      ...[
        'respond hello',
        'respond 500',
        `reverse_proxy ${address}:1`,
        'respond 404',
        'respond 401',
      ],
      ...['own', 'expired'].map((name) => `tls ${name}.pem ${name}.key\nrespond hello`),
    ]
    const ports = await findPorts(blocks.length)
    // Caddy serves all its ports from one store of certificates, so each of them needs a process.
    for (const [i, [name, wanted]] of Object.entries(WANTED).entries()) {
      const options = '{\nadmin off\nauto_https off\nservers {\nprotocols h1 h2\n}\n}'
      const site = `:${ports[i]} {\nbind ${address}\n${blocks[i]}\n}`
      writeFileSync(join(folder, 'Caddyfile'), `${options}\n${site}\n`)
      const caddy = spawn(CADDY, ['run'], { cwd: folder, env: { HOME: folder }, stdio: 'ignore' })
      await whileRunning(caddy, [ports[i]], async () => {
        const site = { name: 'localhost', ports: [ports[i]] }
        const checks = [await propose(ports[i]), await propose(ports[i], { site })]
        assert.equal(await Promise.all(checks.map(judge)), wanted, name)
      })
    }
  }))

test('Redis fails whenever it refuses writes, unless it is a replica, and keeps its data', () =>
  withFolder(async (folder) => {
    const [port, unused] = await findPorts(2)
    const data = join(folder, 'data')
    mkdirSync(data)
    const words = ['--bind', address, '--port', `${port}`, '--dir', data, '--save', '']
    const redis = spawn(REDIS, words, { argv0: 'redis-server', stdio: 'ignore' })
    const send = async (command: string): Promise<string> =>
      (await promisify(execFile)('redis-cli', ['-p', `${port}`, ...command.split(' ')])).stdout
    await whileRunning(redis, [port], async () => {
      const check = await propose(port, { owner: 'redis-server.service' })
      assert.is(await judge(check), 'up')
      assert.is(await send('dbsize'), '0\n')
      await send('set jarvis:check mine')
      assert.is(await judge(check), 'up')
      assert.is(await send('get jarvis:check'), 'mine\n')
      assert.match(await send('info persistence'), 'rdb_changes_since_last_save:1\r')

      const atLimit = 'refuses writes at its memory limit'
      for (const [command, wanted] of [
        ['config set maxmemory 100kb', atLimit],
        ['config set maxmemory-policy volatile-lru', atLimit],
        ['config set maxmemory 0', 'up'],
        ['config set min-replicas-to-write 1', 'refuses writes'],
        ['config set min-replicas-to-write 0', 'up'],
        [`replicaof ${address} ${unused}`, 'up'],
        ['replicaof no one', 'up'],
        ['acl setuser default -@write', 'up'],
        ['acl setuser default +@write', 'up'],
      ]) {
        await send(command)
        assert.is(await judge(check), wanted, command)
        const anew = await propose(port, { owner: 'redis-server.service' })
        assert.is(anew.protocol, 'redis', command)
      }

      rmSync(data, { recursive: true })
      await promisify(execFile)('redis-cli', ['-p', `${port}`, 'config', 'set', 'save', '3600 1'])
      await send('bgsave')
      await until(async () => (await send('set a b')).startsWith('MISCONF'))
      const { code, cannotSave } = await run(check)
      assert.equal([code, cannotSave], ['status', true], 'a restart would lose its data')
    })
  }))

test('a Redis with a password is asked inside its machine, where the password stays', () =>
  withFolder(async (folder) => {
    const [port] = await findPorts(1)
    const file = join(folder, 'redis.conf')
    writeFileSync(
      file,
      `bind ${address}\nport ${port}\nsave ""\n# requirepass old\nrequirepass "plum jam"\n`,
    )
    const redis = spawn(REDIS, [file], { argv0: 'redis-server', cwd: folder, stdio: 'ignore' })
    const env = { ...process.env, REDISCLI_AUTH: 'plum jam' }
    const limit = (bytes: string) =>
      promisify(execFile)('redis-cli', ['-p', `${port}`, 'config', 'set', 'maxmemory', bytes], {
        env,
      })
    const systemctl = `systemctl() { echo '{ path=/usr/bin/redis-server ; argv[]=/usr/bin/redis-server ${file} --daemonize no ; }'; }\n`
    const seen: string[] = []
    let isReachable = true
    const exec = async (_: string, [shell, flag, script, ...args]: string[]) => {
      if (!isReachable) throw new Error('SSH is down.')
      const { stdout } = await promisify(execFile)(shell, [flag, systemctl + script, ...args])
      seen.push([script, ...args, stdout].join())
      return { code: 0, stdout }
    }
    let now = 0
    const service = { kind: 'unit', name: 'redis' }
    const place = { ssh: { exec }, machine: { kind: 'node', node: 'pve' }, service, address }
    const judgeLocked = createLockedRedis({ monotonic: () => now }, () => place)
    await whileRunning(redis, [port], async () => {
      const check = await propose(port, { owner: 'redis-server.service' })
      const after = async (s: number): Promise<string> => {
        now += 1000 * s
        return (await judgeLocked(check, await run(check))).code
      }
      assert.equal([await after(0), await after(40), seen.length], ['ok', 'ok', 1])
      await limit('100kb')
      assert.is(await after(80), 'status')
      await limit('0')
      isReachable = false
      assert.is(await after(15), 'status')
      isReachable = true
      assert.is(await after(15), 'ok')
      assert.not.match(seen.join(), 'plum')
    })
  }))

/** It prints what `docker inspect` and `docker port` would, and runs the command of `docker exec` in place. */
const DOCKER = `#!/bin/sh
cd "$(dirname "$0")"; echo "$@" >> calls
case "$*" in
  inspect*.Args*) cat args ;;
  inspect*.Env*) cat env ;;
  port*) cat ports ;;
  exec*) while [ "$1" != cache ]; do shift; done; shift; exec "$@" ;;
esac`

test('a Redis in Docker is asked with the password of its command line, file or environment', () =>
  withFolder(async (folder) => {
    const [port] = await findPorts(1)
    const file = join(folder, 'redis.conf')
    writeFileSync(file, `bind ${address}\nport ${port}\nrequirepass "plum jam"\nmaxmemory 100kb\n`)
    writeFileSync(join(folder, 'secret'), 'plum jam\n')
    writeFileSync(join(folder, 'docker'), DOCKER, { mode: 0o755 })
    writeFileSync(join(folder, 'ports'), `1/tcp -> 0.0.0.0:11\n${port}/tcp -> 0.0.0.0:1\n`)
    const redis = spawn(REDIS, [file], { argv0: 'redis-server', cwd: folder, stdio: 'ignore' })
    const exec = async (_: string, [shell, flag, script, ...args]: string[]) => {
      // The script sets its own PATH, and must never find the Docker of this machine.
      const confined = script.replace(' PATH=', ` PATH=${folder}:`)
      assert.is.not(confined, script)
      const { stdout } = await promisify(execFile)(shell, [flag, confined, ...args])
      assert.not.match(stdout, 'plum')
      return { code: 0, stdout }
    }
    const service = { kind: 'container', name: 'cache' }
    const place = { ssh: { exec }, machine: { kind: 'node', node: 'pve' }, service, address }
    await whileRunning(redis, [port], async () => {
      for (const [args, variables, wanted = 'status'] of [
        [['redis-server', '--requirepass', 'plum jam', '--save', ''], ['REDIS_PASSWORD=old']],
        [['-c', 'redis-server --requirepass "plum jam" --save ""'], []],
        [['-c', 'exec redis-server --requirepass "$SECRET"'], ['SECRET=plum jam']],
        [[], ["REDIS_ARGS=--requirepass 'plum jam'"]],
        [['redis-server', file], []],
        [['/run.sh'], ['DB_PASSWORD=other', 'REDIS_PASSWORD=plum jam']],
        [['/run.sh'], [`VALKEY_PASSWORD_FILE=${folder}/secret`]],
        [['redis-server', '--requirepass', 'changed since'], [], 'ok'],
        [['redis-server'], [], 'ok'],
      ]) {
        writeFileSync(join(folder, 'args'), `${args.join('\n')}\n`)
        writeFileSync(join(folder, 'env'), `${variables.join('\n')}\n`)
        const judgeLocked = createLockedRedis(systemClock, () => place)
        const { code } = await judgeLocked({ port: 1 }, { code: 'ok', isLocked: true })
        assert.is(code, wanted, [...args, ...variables].join(' '))
      }
      assert.not.match(readFileSync(join(folder, 'calls'), 'utf8'), 'plum')
    })
  }))

test.run()
