/** What sensors say, as files of the kernel and as smartctl's table, and what is believed of it. */
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { sensorLabel } from '../../../lib/base/display-names.ts'
import {
  nearestToLimit,
  parseSensors,
  sensorCommand,
} from '../../../lib/cluster/probes/parse-sensors.ts'

const sensors = suite('sensors')

/** A desk machine: processor, two equal NVMe drives, a board chip with an empty probe, a zone. */
const desk = `hwmon/hwmon0/name:nvme
hwmon/hwmon0/device/model:Samsung SSD 980 1TB
hwmon/hwmon0/temp1_input:41850
hwmon/hwmon0/temp1_label:Composite
hwmon/hwmon0/temp1_max:81850
hwmon/hwmon0/temp1_crit:84850
hwmon/hwmon0/temp2_input:62850
hwmon/hwmon0/temp2_label:Sensor 1
hwmon/hwmon0/temp2_max:65261850
hwmon/hwmon1/name:nvme
hwmon/hwmon1/device/model:Samsung SSD 980 1TB
hwmon/hwmon1/temp1_input:40000
hwmon/hwmon1/temp1_label:Composite
hwmon/hwmon2/name:coretemp
hwmon/hwmon2/temp1_input:58000
hwmon/hwmon2/temp1_label:Package id 0
hwmon/hwmon2/temp1_max:80000
hwmon/hwmon2/temp1_crit:100000
hwmon/hwmon3/name:nct6775
hwmon/hwmon3/temp9_input:-62000
hwmon/hwmon3/temp10_input:127500
thermal/thermal_zone0/type:acpitz
thermal/thermal_zone0/temp:27800
thermal/thermal_zone0/trip_point_0_type:critical
thermal/thermal_zone0/trip_point_0_temp:119000
thermal/thermal_zone0/trip_point_1_type:passive
thermal/thermal_zone0/trip_point_1_temp:95000
thermal/thermal_zone1/type:x86_pkg_temp
thermal/thermal_zone1/temp:58000
drive:sda:WDC WD40EFRX-68N
194 Temperature_Celsius     0x0022   116   103   000    Old_age   Always       -       34 (Min/Max 20/45)
drive:sdb:asleep
drive:sdc:SEAGATE ST4000NM
Current Drive Temperature:     38 C
`

sensors('every sensor has a name, °C and levels, the hottest first', () => {
  assert.equal(
    parseSensors(desk).map((s) => [s.name, s.celsius, s.warn, s.crit]),
    [
      ['nvme Sensor 1 (Samsung SSD 980 1TB)', 62.9, 80, 90],
      ['coretemp Package id 0', 58, 80, 100],
      ['nvme Composite (Samsung SSD 980 1TB)', 41.9, 81.9, 84.9],
      ['nvme Composite (Samsung SSD 980 1TB) #2', 40, 80, 90],
      ['sdc SEAGATE ST4000NM', 38, 55, 65],
      ['sda WDC WD40EFRX-68N', 34, 55, 65],
      ['acpitz', 27.8, 95, 119],
    ],
  )
})

sensors(
  'probes that are not there, levels that nobody set and text without sense are passed over',
  () => {
    assert.equal(parseSensors(''), [])
    assert.equal(
      parseSensors('\0\u001b[2J\nhwmon/hwmon0/temp1_input:hot\nhwmon/:x\ndrive::\n194 x'),
      [],
    )
    const [only] = parseSensors('hwmon/hwmon9/temp1_input:99000\n')
    assert.equal(only, { name: 'sensor', celsius: 99, warn: 80, crit: 90, isUnjudged: true })
    const flood = Array.from({ length: 5000 }, (_, i) => `hwmon/hwmon${i}/temp1_input:40000`)
    assert.is(parseSensors(flood.join('\n')).length, 64)
  },
)

/** Lines of one chip: its name, then `label celsius max crit` for each input; `-` is not there. */
const chip = (n: number, name: string, ...inputs: string[]) =>
  [
    `hwmon/hwmon${n}/name:${name}`,
    ...inputs.flatMap((input, i) => {
      const [label, now, max, crit] = input.split(' ')
      const temp = `hwmon/hwmon${n}/temp${i + 1}`
      return [
        ['label', label?.replaceAll('_', ' ')],
        ['input', `${now}000`],
        ['max', max && `${max}000`],
        ['crit', crit && `${crit}000`],
      ].flatMap(([file, value]) =>
        value && !value.startsWith('-') ? [`${temp}_${file}:${value}`] : [],
      )
    }),
  ].join('\n')
const intel = (celsius: number) => chip(0, 'coretemp', `Package_id_0 ${celsius} 90 100`)
const disk = (celsius: number) =>
  `drive:sda:WDC\n194 Temperature_Celsius 0 0 0 0 Old - - ${celsius}`
/** `coretemp Package id 0 58, well` */
const speaker = (...lines: string[]) => {
  const found = nearestToLimit(parseSensors(lines.join('\n')))
  return found && `${found.name} ${found.celsius}, ${found.celsius >= found.warn ? 'hot' : 'well'}`
}

sensors('the sensor nearest to its own limit speaks for the node', () => {
  assert.is(speaker(intel(71), disk(67)), 'sda WDC 67, hot')
  assert.is(speaker(intel(58), disk(34)), 'coretemp Package id 0 58, well')
  assert.is(speaker(intel(95), disk(56)), 'coretemp Package id 0 95, hot')
  const nvme = chip(1, 'nvme', 'Composite 83 81 84', 'Sensor_1 60', 'Sensor_2 88')
  assert.is(speaker(intel(86), nvme), 'nvme Composite 83, hot')
})

sensors('inputs without a probe or without limits never speak for the node', () => {
  const calm = 'coretemp Package id 0 44, well'
  for (const [name, ...inputs] of [
    ['nct6798', 'SYSTIN 35 80 -', 'AUXTIN1 109'],
    // The power-on limits of the chip, which nobody has chosen
    ['nct6775', 'AUXTIN0 112 80 -'],
    ['it8686', '- 27 127 -', '- 118 127 -'],
    ['f71889ed', '- 100'],
    ['nvme', 'Composite 45 81 84', 'Sensor_2 88'],
    // DDR5: every module begins with an upper limit of 55 °C.
    ['spd5118', '- 57 55 85'],
    ['r8169_0_200:00', '- 84'],
    ['iwlwifi_1', '- 82'],
    ['asusec', 'Chipset 81'],
  ]) {
    const all = parseSensors(`${intel(44)}\n${chip(3, name!, ...inputs)}`)
    const found = nearestToLimit(all)!
    assert.ok(found.celsius < found.warn, `${name}: ${found.name} ${found.celsius}`)
    if (!['spd5118', 'nvme'].includes(name!))
      assert.is(`${found.name} ${found.celsius}, well`, calm, name)
    assert.ok(all.length > 1, `${name} is shown nevertheless`)
  }
})

sensors('a processor without limits of its own has those of its maker', () => {
  assert.is(speaker(chip(0, 'k10temp', 'Tctl 88', 'Tccd1 86')), 'k10temp Tctl 88, well')
  assert.is(speaker(chip(0, 'k10temp', 'Tctl 96')), 'k10temp Tctl 96, hot')
  const board = 'thermal/thermal_zone0/type:cpu-thermal\nthermal/thermal_zone0/temp:61000'
  assert.is(speaker(board), 'cpu-thermal 61, well')
  assert.is(speaker(chip(3, 'nct6798', 'AUXTIN1 109')), undefined)
})

/** Runs the real command in a folder that stands for /sys. */
const runIn = (files: Record<string, string>, drives: boolean, smartctl?: string) => {
  const dir = mkdtempSync(join(tmpdir(), 'jarvis-sys-'))
  try {
    for (const [file, text] of Object.entries(files)) {
      mkdirSync(dirname(join(dir, file)), { recursive: true })
      writeFileSync(join(dir, file), `${text}\n`)
    }
    mkdirSync(join(dir, 'bin'))
    if (smartctl) {
      writeFileSync(join(dir, 'bin/smartctl'), smartctl)
      chmodSync(join(dir, 'bin/smartctl'), 0o755)
    }
    const command = sensorCommand({ drives }).replaceAll('/sys/', `${dir}/`)
    const { stdout, stderr, status } = spawnSync('sh', ['-c', command], {
      encoding: 'utf8',
      env: { PATH: `${dir}/bin:/usr/bin:/bin` },
    })
    return { stdout, stderr, status }
  } finally {
    rmSync(dir, { recursive: true, force: true })
  }
}

sensors(
  'the command reads chips and zones, and leaves drives that the kernel would wake alone',
  () => {
    const { stdout, stderr, status } = runIn(
      {
        'class/hwmon/hwmon0/name': 'coretemp',
        'class/hwmon/hwmon0/temp1_input': '55000',
        'class/hwmon/hwmon0/temp1_label': 'Package id 0',
        'class/hwmon/hwmon1/name': 'drivetemp',
        'class/hwmon/hwmon1/temp1_input': '33000',
        'class/thermal/thermal_zone0/type': 'cpu-thermal',
        'class/thermal/thermal_zone0/temp': '48000',
      },
      true,
    )
    assert.equal([status, stderr], [0, ''])
    assert.equal(
      parseSensors(stdout).map((s) => [s.name, s.celsius]),
      [
        ['coretemp Package id 0', 55],
        ['cpu-thermal', 48],
      ],
    )
  },
)

sensors('drives are asked by smartctl only when it is their turn, and never woken', () => {
  const disk = {
    'class/x': '',
    'block/sda/device/model': 'WDC WD40',
    'block/sdb/device/model': 'Old',
  }
  const smartctl = `#!/bin/sh
[ "$1 $2" = "-n standby,3,5" ] || exit 9
[ "$4" = /dev/sdb ] && { echo "Device is in STANDBY mode, exit(2)"; exit 2; }
echo "194 Temperature_Celsius     0x0022   116   103   000    Old_age   Always       -       34"
`
  const asked = runIn(disk, true, smartctl)
  assert.is(asked.status, 0)
  assert.equal(parseSensors(asked.stdout), [
    { name: 'sda WDC WD40', celsius: 34, warn: 55, crit: 65 },
  ])
  assert.equal(parseSensors(runIn(disk, false, smartctl).stdout), [])
})

sensors('a machine without any sensor is no error', () => {
  const { stdout, stderr, status } = runIn({ 'class/x': '' }, true)
  assert.equal([stdout, stderr, status], ['', '', 0])
})

sensors('the label of a sensor names the part, and keeps two of a kind apart', () => {
  const labels = {
    'coretemp Package id 0': 'CPU',
    'coretemp Package id 1': 'CPU socket 1',
    'coretemp Core 12': 'CPU core 12',
    'k10temp Tctl': 'CPU',
    'k10temp Tccd1': 'CPU TCCD1',
    'nvme Composite (Samsung SSD 980 1TB) #2': 'NVMe (SAMSUNG SSD 980 1TB) #2',
    'nct6798 AUXTIN0': 'NCT6798 AUXTIN0',
  }
  const labelOf = (name: string) => sensorLabel(name, (foreign) => foreign.toUpperCase())
  assert.equal(Object.keys(labels).map(labelOf), Object.values(labels))
})

sensors.run()
