/** `npm run bench -- container [SECONDS]`: the CPU time of the container, beside that of the bare server. */
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { seconds, sleep, systemClock } from '../lib/base/clock.ts'
import { runOnDockerHost } from '../test/docker/host.ts'

const TARGET = 1.2
const WARM_UP_S = 30
const durationS = Number(process.argv[2] ?? 180)
if (!(durationS > 0)) {
  console.error('Name the seconds to measure: npm run bench -- container 180')
  process.exit(2)
}

/** Includes ended children: `utime`, `stime`, `cutime` and `cstime` of proc(5), in ticks of 10 ms. */
const readProcessMs = (pid: string): number => {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ')
  return fields.slice(11, 15).reduce((sum, ticks) => sum + 10 * Number(ticks), 0)
}

/** The control group of a container also counts its health checks, as `docker stats` does. */
const readGroupMs = (pid: string): number => {
  const groups = readFileSync(`/proc/${pid}/cgroup`, 'utf8')
  const version1 = /\bcpuacct\b.*:(.+)/.exec(groups)?.[1]
  if (version1) return Number(readFileSync(`/sys/fs/cgroup/cpuacct${version1}/cpuacct.usage`)) / 1e6
  const stat = readFileSync(`/sys/fs/cgroup${/^0::(.+)/m.exec(groups)![1]}/cpu.stat`, 'utf8')
  return Number(/usage_usec (\d+)/.exec(stat)![1]) / 1e3
}

await runOnDockerHost(async ({ home, sh }) => {
  await sh(`echo 'services: { jarvis: { environment: [JARVIS_LAB=1] } }' >compose.override.yaml
docker compose create; docker compose cp jarvis:/app ~/app; docker compose start`)
  const server = spawn(process.execPath, [join(home, 'app/jarvis'), 'serve'], {
    env: {
      NODE_ENV: 'production',
      JARVIS_LAB: '1',
      JARVIS_PORT: '4001',
      JARVIS_DATA: join(home, 'bare'),
    },
    stdio: 'ignore',
  })
  const inspect = (field: string): Promise<string> =>
    sh(`docker inspect -f '{{.State.${field}}}' jarvis-jarvis-1`)
  const pid = await inspect('Pid')
  const daemons = (await sh('pidof dockerd containerd containerd-shim-runc-v2')).split(' ')
  const measure = async (name: string, read: () => number): Promise<number> => {
    const before = read()
    await sleep(systemClock, seconds(durationS))
    const ms = read() - before
    console.log(
      `${ms.toFixed(0).padStart(6)} ms  ${(ms / durationS / 10).toFixed(2)} % of a core  ${name}`,
    )
    return ms
  }
  await sleep(systemClock, seconds(WARM_UP_S))
  const [bare, container] = await Promise.all([
    measure('the bare server', () => readProcessMs(String(server.pid))),
    measure('the container with its health check', () => readGroupMs(pid)),
    measure('the server in that container', () => readProcessMs(pid)),
    measure("Docker's daemons, which the ratio leaves out", () =>
      daemons.reduce((sum, one) => sum + readProcessMs(one), 0),
    ),
  ])
  const health = await inspect('Health.Status')
  const ratio = container / bare
  console.log(
    `The container is ${health}, and takes ${ratio.toFixed(2)} times the CPU time (target: at most ${TARGET}).`,
  )
  process.exitCode = health === 'healthy' && ratio <= TARGET ? 0 : 1
})
