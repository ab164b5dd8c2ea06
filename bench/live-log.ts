/** `npm run bench -- log`: ten viewers follow the log of a real Docker container, first a calm one and then a flood. Needs root. */
import { type ChildProcess, spawn } from 'node:child_process'
import { rmSync } from 'node:fs'
import { keepHeapSmall } from '../cli/small-heap.ts'
import type { Connected } from '../jarvis.ts'
import { createCleanup } from '../lib/base/cleanup.ts'
import { systemClock as clock, seconds } from '../lib/base/clock.ts'
import { silentLog as log } from '../lib/base/log.ts'
import { paths } from '../lib/base/urls.ts'
import { noDocker, startDocker, unpackDocker } from '../test/support/real-docker.ts'
import { until } from '../test/support/until.ts'
import { pause } from './frame.ts'

const VIEWERS = 10
const PHASE_MS = seconds(30)
const MOST_ADDED_MB = 20
const GUEST = 303
/** It prints `/rate` coloured lines, each with a password, about ten times a second. */
const WRITER = `while :; do busybox seq $(busybox cat /rate) | busybox sed "s/.*/$(printf '\\033')[32mINFO request & served in 12 ms for alice, password=hunter2abc/"; busybox sleep 0.07; done`

unpackDocker()
if (noDocker()) throw new Error(noDocker())
keepHeapSmall()
const { bringUpLab } = await import('../lab/bring-up.ts')
const { newFolder, startTestJarvis, testConfig } = await import('../test/support/start-jarvis.ts')
const cleanup = createCleanup(log)
try {
  const docker = await startDocker()
  cleanup.add(docker.close)
  const data = newFolder()
  cleanup.add(() => rmSync(data, { recursive: true, force: true }))
  const machines = await bringUpLab({ data, clock, log, isDemo: true })
  cleanup.add(machines.stop)

  // The cluster is simulated, but the script of the log really runs beside the container.
  let readings = 0
  const adapt = (connected: Connected): Connected => {
    const exec: Connected['ssh']['exec'] = (host, words, options) => {
      if (!String(words).includes('# jarvis application-log'))
        return connected.ssh.exec(host, words, options)
      readings += 1
      return docker.site.ssh!.exec(host, words, options)
    }
    return { ...connected, ssh: { ...connected.ssh, exec } }
  }
  const base = testConfig(data, { JARVIS_HOST: '127.0.0.1', JARVIS_PORT: '0' })
  const jarvis = await startTestJarvis({ config: { ...base, mode: 'lab' }, clock, machines, adapt })
  cleanup.add(jarvis.stop)
  const { url } = await jarvis.listen()
  const { applications, auth } = jarvis.services
  const findApplication = () =>
    applications
      .listOn(undefined, `guest/${GUEST}`)
      .find(({ services }) => services[0]?.kind === 'container')
  await until(findApplication, 'Jarvis has found the application')
  const { id, services } = findApplication()!
  const { name } = services[0]!
  await docker.sh(`publish app true; echo 1 >rate; cat >writer <<'END'\n${WRITER}\nEND
docker run -d --name ${name} --network none -v "$PWD/rate:/rate" -v "$PWD/writer:/writer" 127.0.0.1:5001/app sh /writer`)

  const { secret } = auth.tokens.create({ name: 'bench', scope: 'operate', by: 'the benchmark' })
  const viewers: ChildProcess[] = []
  const leave = (): void => {
    for (const viewer of viewers) viewer.kill()
  }
  cleanup.add(leave)
  /** With `pipe`, nobody takes the output, so that this viewer stalls. */
  const follow = (output: 'ignore' | 'pipe'): void => {
    const words = [
      '-sN',
      '-H',
      `Authorization: Bearer ${secret}`,
      `${url}${paths.appLog(id)}?follow=1`,
    ]
    viewers.push(spawn('curl', words, { stdio: ['ignore', output, 'ignore'] }))
  }
  const countLines = async (): Promise<number> =>
    Number(await docker.sh(`cat "$(docker inspect -f '{{.LogPath}}' ${name})" | wc -l`))
  const measure = async (title: string, ms = PHASE_MS) => {
    const [before, lines, cpu] = [readings, await countLines(), process.cpuUsage()]
    const began = performance.now()
    let rssMb = 0
    while (performance.now() - began < ms) {
      await pause(100)
      rssMb = Math.max(rssMb, process.memoryUsage.rss() / 1e6)
    }
    const { user, system } = process.cpuUsage(cpu)
    const count = readings - before
    const rate = ((await countLines()) - lines) / ((performance.now() - began) / 1000)
    console.log(
      `${title}: ${rate.toFixed(0)} lines a second, ${count} readings in ${ms / 1000} s, highest RSS ${rssMb.toFixed(1)} MB, ${((user + system) / ms / 10).toFixed(0)} % of a core`,
    )
    return { count, rssMb }
  }

  follow('ignore')
  await measure('warming up')
  const one = await measure('one viewer')
  while (viewers.length < VIEWERS) follow(viewers.length === 1 ? 'pipe' : 'ignore')
  const ten = await measure('ten viewers')
  await docker.sh('echo 1000 >rate')
  const flood = await measure('ten viewers of a flood', 2 * PHASE_MS)
  const headers = { authorization: `Bearer ${secret}` }
  const text = await (await fetch(`${url}${paths.appLog(id)}?as=text`, { headers })).text()
  console.log(`The log ends with: ${text.trimEnd().split('\n').at(-1)}`)
  await docker.sh('echo 1 >rate')
  leave()
  await pause(seconds(3))
  const none = await measure('no viewer', seconds(10))
  const addedMb = flood.rssMb - ten.rssMb
  console.log(`Ten viewers cause ${(ten.count / one.count).toFixed(2)} times the readings of one.`)
  console.log(`The flood adds ${addedMb.toFixed(1)} MB (target: at most ${MOST_ADDED_MB}).`)
  const isShared = one.count > 0 && ten.count <= one.count + 1 && none.count === 0
  process.exitCode = isShared && addedMb <= MOST_ADDED_MB ? 0 : 1
} finally {
  await cleanup.run()
}
