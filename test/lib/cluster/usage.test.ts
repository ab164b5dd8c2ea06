import { readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { parseLook } from '../../../lib/cluster/inside/parse.ts'
import { createUsageHistory } from '../../../lib/cluster/inside/usage-history.ts'
import { readUsage } from '../../../routes/applications/usage.ts'
import { usageFigures, usagePairs } from '../../../views/applications/usage.ts'

const read = (name: string) =>
  readFileSync(new URL(`../../recordings/inside/${name}.txt`, import.meta.url), 'utf8')
const MiB = 2 ** 20

test('a real look names the containers and units that use CPU and memory', () => {
  const { services, processes, guests, arc } = parseLook(read('usage-look'), 0).usage!
  const database = services.find(({ name }) => name === 'miniflux-db-1')!
  assert.is(database.kind, 'container')
  assert.ok(database.cpuS > 0.5 && database.cpuS < 1)
  assert.is(database.memory, processes.find(({ name }) => name === 'postgres')!.memory)
  assert.ok(services.some(({ kind, name }) => kind === 'unit' && name === 'ssh.service'))
  assert.equal([guests, arc], [[], undefined])
})

test('a node counts its guests as a whole, and shared memory for its service', () => {
  const usage = parseLook(`${read('usage-node')}\n== links\nok\n\n== end\n`, 0).usage!
  const inMiB = (rows) =>
    rows.map(({ name, vmid, memory }) => [name ?? vmid, Math.round(memory / MiB)])
  assert.equal(inMiB(usage.guests), [
    [303, 42],
    [103, 62],
  ])
  assert.equal(inMiB(usage.services), [
    ['smbd.service', 22],
    ['postgresql@17-main.service', 42],
  ])
  assert.equal(inMiB(usage.processes.slice(0, 2)), [
    ['smbd', 22],
    ['postgres', 12],
  ])
})

const [web, db] = ['web', 'db'].map((name) => ({ kind: 'container', name }))

/** A machine with two cores. Each look gives the minute, the uptime, and the seconds of CPU time of its services. */
const watch = (looks: [minute: number, uptimeS: number, web?: number, db?: number][]) => {
  const history = createUsageHistory()
  let inside: object | undefined
  for (const [minute, uptimeS, ...seconds] of looks) {
    const services = [web, db].flatMap((one, index) =>
      seconds[index] === undefined ? [] : [{ ...one, cpuS: seconds[index], memory: 100 * MiB }],
    )
    inside = { at: minutes(minute), usage: { uptimeS, services } }
    history.add('guest/100', inside)
  }
  const guests = [{ vmid: 100, kind: 'lxc', cores: 2, memory: { used: 0, total: 8192 * MiB } }]
  const site = {
    insides: { of: () => inside, usageOf: history.of },
    cluster: { snapshot: () => ({ guests, nodes: [] }) },
  }
  const usage = readUsage(
    { sites: { find: () => site } },
    { machine: 'guest/100', services: [web, db] },
  )
  const view = { usage, timeZone: 'UTC' }
  const words = usagePairs(view).map(([, text]) => text.replace(/\s/g, ' '))
  return { usage, view, words, samples: history.of('guest/100', [web, db]) }
}

test('CPU is the average since the last look, also across a restart', () => {
  const { words, usage, samples } = watch([
    [0, 1000, 500, 9],
    [5, 1300, 800, 69],
    [5.1, 1306, 801, 69],
    [10, 1600, 18, 69],
  ])
  assert.equal(
    samples.map(({ cpu }) => cpu?.toFixed(2)),
    [undefined, '1.20', '0.06'],
  )
  assert.equal(words, ['3 % (peak 60 % at 00:05)', '200 MiB (of 8 GiB)'])
  assert.equal(
    usage.parts.map(({ cpu }) => cpu.toFixed(2)),
    ['0.03', '0.00'],
  )
})

test('the curve of the memory is drawn against the memory of the machine', () => {
  const { view } = watch([
    [0, 1000, 500, 9],
    [5, 1300, 800, 69],
  ])
  const draw = (memoryTotal) =>
    /<svg.*/s.exec(String(usageFigures({ ...view, usage: { ...view.usage, memoryTotal } })[1]))[0]
  assert.is.not(draw(400 * MiB), draw(4096 * MiB))
})

test('nothing is invented before the second look, after a reboot, or for what does not run', () => {
  assert.equal(usageFigures(watch([]).view), [])
  assert.is(watch([[0, 1000, 500]]).words[0], '– (after the next reading)')
  assert.is(
    watch([
      [0, 1000, 5],
      [5, 100, 50],
    ]).usage.cpu.now,
    undefined,
  )
  const stopped = watch([
    [0, 0, 1],
    [5, 300, 2],
    [10, 600],
  ])
  assert.equal(stopped.words, ['– (no reading)', '– (no reading)'])
  assert.is(stopped.usage.memory.curve.at(-1), undefined)
})

test('the curve covers six hours, and has a gap where looks are missing', () => {
  const looks = Array.from({ length: 200 }, (_, index) => [index * 5, index * 300, index])
  const whole = watch(looks)
  assert.equal([whole.samples.length, whole.usage.memory.curve.includes(undefined)], [72, false])
  const { curve } = watch(looks.filter((_, index) => index < 170 || index > 190)).usage.memory
  assert.ok(curve.filter((value) => value === undefined).length >= 19)
})

test.run()
