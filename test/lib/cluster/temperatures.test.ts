/** Temperatures in the snapshot, the history and the panel, with simulated SSH access. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AppError } from '../../../lib/base/errors.ts'
import { silentLog } from '../../../lib/base/log.ts'
import { createSamples } from '../../../lib/cluster/history/samples.ts'
import { emptyReadings } from '../../../lib/cluster/poll/readings.ts'
import { END, type SshAccess } from '../../../lib/cluster/probes/command.ts'
import { createScheduler } from '../../../lib/cluster/probes/scheduler.ts'
import { temperatureProbe } from '../../../lib/cluster/probes/temperatures.ts'
import { emptyLastKnown } from '../../../lib/cluster/state/last-known.ts'
import { temperatures as panel } from '../../../views/panels/temperatures.ts'
import { fakeClock, NOON } from '../../support/clock.ts'
import { openTestDb } from '../../support/database.ts'
import { calmEvening } from '../../support/snapshots.ts'

const heat = suite('temperatures')

const chip = (celsius: number) =>
  `hwmon/hwmon0/name:coretemp\nhwmon/hwmon0/temp1_input:${celsius * 1000}\nhwmon/hwmon0/temp1_crit:100000\n`
const good = (stdout: string) => ({ stdout: stdout + END, code: 0, lost: false, timedOut: false })

const scene = (answer: SshAccess['exec'], online = ['Home', 'pve']) => {
  const clock = fakeClock()
  const limits = { fast: 15_000, storage: 90_000, backups: 90_000 }
  const readings = emptyReadings([], limits, emptyLastKnown())
  const asked: { node: string; command: string }[] = []
  const probe = temperatureProbe({
    ssh: {
      exec: (node, command, options) => {
        asked.push({ node, command })
        return answer(node, command, options)
      },
    },
    clock,
    readings,
    nodes: () => online,
    onRead: () => {},
  })
  const thermometer = createScheduler({ probes: [probe], clock, log: silentLog })
  const of = (node: string) => readings.temperatures.value?.get(node)
  return { clock, readings, asked, thermometer, of }
}

heat('each online node is read once in 30 s, however often the timer fires', async () => {
  const { clock, asked, thermometer, of, readings } = scene(async () => good(chip(58)))
  for (let i = 0; i < 12; i++) {
    thermometer.readDue({ hasApi: false })
    await clock.advance(5000)
  }
  assert.equal(
    asked.map((a) => a.node),
    ['Home', 'pve', 'Home', 'pve'],
  )
  assert.is(of('Home')?.hottest?.celsius, 58)
  assert.is(readings.temperatures.failure, undefined)
})

heat('drives are read every five minutes, and the values are kept in between', async () => {
  const drive = 'drive:sda:WDC\n194 T 0 0 0 O A - - 34\n'
  const { clock, asked, thermometer, of } = scene(
    async (_, command) => good(chip(58) + (command.includes('smartctl') ? drive : '')),
    ['Home'],
  )
  for (let i = 0; i < 11; i++) {
    thermometer.readDue({ hasApi: false })
    await clock.advance(30_000)
    assert.equal(
      of('Home')?.sensors.map((s) => s.celsius),
      [58, 34],
    )
  }
  assert.is(asked.filter((a) => a.command.includes('smartctl')).length, 2)
})

heat('a disk over its limit is not hidden by a warmer, healthy processor', async () => {
  const { clock, thermometer, of } = scene(
    async () => good(`${chip(71)}drive:sda:WDC\n194 T 0 0 0 O A - - 67\n`),
    ['Home'],
  )
  thermometer.readDue({ hasApi: false })
  await clock.advance(0)
  assert.equal(
    [of('Home')?.sensors[0]?.celsius, of('Home')?.hottest?.name, of('Home')?.hottest?.celsius],
    [71, 'sda WDC', 67],
  )
})

heat('a node that cannot be read reports the reason, and the others continue', async () => {
  const { clock, thermometer, of, readings } = scene(async (node) => {
    if (node === 'pve')
      throw new AppError('unreachable', 'pve refuses SSH.', { next: 'Look there.' })
    return good(chip(58))
  })
  thermometer.readDue({ hasApi: false })
  await clock.advance(0)
  assert.equal(of('pve')?.failure, { text: 'pve refuses SSH.', next: 'Look there.' })
  assert.is(of('Home')?.hottest?.celsius, 58)
  assert.is(readings.temperatures.at, NOON)
})

heat('a node that hangs is not read again meanwhile', async () => {
  const { clock, asked, thermometer } = scene(() => new Promise(() => {}), ['Home'])
  for (let i = 0; i < 10; i++) {
    thermometer.readDue({ hasApi: false })
    await clock.advance(30_000)
  }
  assert.is(asked.length, 1)
})

heat('the output of an interrupted command is not used', async () => {
  const { clock, thermometer, of } = scene(
    async () => ({ ...good(chip(58)), lost: true }),
    ['Home'],
  )
  thermometer.readDue({ hasApi: false })
  await clock.advance(0)
  assert.equal(
    [of('Home')?.sensors, of('Home')?.failure?.text],
    [[], 'The connection to Home was lost.'],
  )
})

heat('history stored by an older version has gaps where temperatures are missing', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'jarvis-heat-'))
  const db = await openTestDb(join(dir, 'jarvis.db'))
  const clock = fakeClock()
  const start = NOON - (NOON % 3_600_000)
  db.run('insert into samples (subject, step, start, data) values (?, 60, ?, ?)', [
    'node/Home',
    start,
    new Float32Array(4 * 60).fill(0.5),
  ])
  const samples = createSamples({ db, clock, log: silentLog })
  const block = samples.block('node/Home', 60, NOON)
  assert.is(block.data[0], 0.5)
  assert.ok(Number.isNaN(block.data[4 * 60]))
  db.close()
  rmSync(dir, { recursive: true, force: true })
})

const moment = { now: NOON, timeZone: 'UTC', events: [] }
const warmSnapshot = () => {
  const snapshot = calmEvening()
  const [home, pve, agent1] = snapshot.nodes
  home!.temperatures = {
    at: NOON,
    sensors: [
      { name: 'coretemp <b>', celsius: 91.4, warn: 80, crit: 90 },
      { name: 'nvme', celsius: 82, warn: 80, crit: 90 },
      { name: 'acpitz', celsius: 27.8, warn: 80, crit: 90 },
    ],
  }
  pve!.temperatures = { at: NOON, sensors: [], failure: { text: 'pve refuses SSH.' } }
  agent1!.reach = 'offline'
  return panel.model(snapshot, moment)
}

heat('the panel shows each sensor with its limits, and every node without readings', () => {
  const text = panel.text(warmSnapshot())
  assert.match(text, /^TEMPERATURES {2}3 sensors, 2 over the limit/)
  assert.match(text, /^Home +coretemp <b> +91.°C +80 \/ 90.°C +critical$/m)
  assert.match(text, /^Home +NVMe +82.°C +80 \/ 90.°C +warning$/m)
  assert.match(text, /^pve +– +– +– +no sensor access$/m)
  assert.match(text, /^agent1 +– +– +– +offline/m)
  assert.match(text, 'No sensor access on pve: pve refuses SSH.')
})

heat('JSON and HTML show the same, with names as text', () => {
  const { rows } = panel.json(warmSnapshot()) as { rows: Record<string, unknown>[] }
  assert.equal(rows[0], {
    node: 'Home',
    sensor: 'coretemp <b>',
    celsius: 91.4,
    warnCelsius: 80,
    criticalCelsius: 90,
    state: 'critical',
    at: new Date(NOON).toISOString(),
    why: null,
  })
  assert.equal([rows[3]!.celsius, rows[3]!.why], [null, 'no sensor access'])
  const page = String(panel.html(warmSnapshot()))
  assert.match(page, 'coretemp &lt;b&gt;')
  assert.match(page, /data-is="critical"/)
})

heat.run()
