/** Looks into guests: recordings of real containers, output that must not be trusted, and the schedule. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { downUnitsOf } from '../../../lib/cluster/inside/faults.ts'
import { createInsides, type InsidesOptions } from '../../../lib/cluster/inside/insides.ts'
import { parseLook } from '../../../lib/cluster/inside/parse.ts'
import type { GuestState } from '../../../lib/cluster/state/types.ts'
import { openTestDb } from '../../support/database.ts'
import { recorded } from '../../support/recordings.ts'

const looks = suite('looks into guests')

const read = (name: string) => parseLook(recorded(`inside/${name}`), 0)
const portsOf = (name: string) =>
  read(name).ports.map(
    (p) => `${p.port}/${p.protocol}${p.isLocal ? ' local' : ''} ${p.owner?.name}`,
  )

looks('ports belong to their unit, or to their Docker container', () => {
  assert.equal(portsOf('debian-calm').slice(0, 4), [
    '22/tcp ssh.service',
    '53/tcp dnsmasq.service',
    '53/udp dnsmasq.service',
    '80/tcp nginx.service',
  ])
  assert.equal(portsOf('debian-faults').slice(2, 4), ['8080/tcp web', '8090/tcp hostnet'])
})

looks('failed units and both kinds of restart loop are found', () => {
  const { units, containers, hasLink, incomplete } = read('debian-faults')
  assert.equal(
    units?.filter(({ state }) => state === 'failed').map(({ name, end }) => [name, end]),
    [
      ['backup.service', { result: 'exit-code', status: 1, isOneShot: true, isEnabled: false }],
      ['dnsmasq.service', { result: 'signal', status: 9, isOneShot: false, isEnabled: true }],
    ],
  )
  assert.equal(
    containers?.map(({ name, state, exitCode, isLooping }) => [name, state, exitCode, isLooping]),
    [
      ['crasher', 'restarting', 3, true],
      ['hostnet', 'running', undefined, false],
      ['once', 'exited', 0, false],
      ['slow-crasher', 'running', undefined, true],
      ['web', 'running', undefined, false],
    ],
  )
  assert.equal([hasLink, incomplete], [true, []])
})

looks('BusyBox gives ports and file systems, without units, Docker or a card', () => {
  const { units, containers, hasLink, incomplete, fileSystems } = read('busybox')
  assert.equal([units, containers, hasLink, incomplete], [undefined, undefined, false, []])
  assert.equal(portsOf('busybox'), ['80/tcp undefined', '81/tcp local undefined'])
  assert.equal(
    fileSystems?.map(({ mount }) => mount),
    ['/', '/srv/my_data', '/srv/mail'],
  )
})

looks('a Docker that hangs is unknown, and does not own the ports of its containers', () => {
  const { containers, incomplete } = read('docker-hangs')
  assert.equal([containers, incomplete], [undefined, ['containers']])
  assert.ok(portsOf('docker-hangs').includes('8080/tcp undefined'))
})

looks('output that is cut off is no look', () => {
  const whole = recorded('inside/busybox')
  for (let length = 0; length < whole.length; length++)
    assert.throws(() => parseLook(whole.slice(0, length), 0), /does not understand/)
})

looks('a unit with an escape in its name is seen, with how it ended', () => {
  const name = 'rclone@my\\x2dremote.service'
  const shown = `Id=${name}\nType=simple\nResult=exit-code\nExecMainStatus=1`
  const output = `== units\n${name} loaded failed\n${shown}\nok\n== links\nok\n== end\n`
  const [unit] = parseLook(output, 0).units
  assert.equal([unit?.name, unit?.end?.status], [name, 1])
})

looks('a row in an unknown form is reported, and its service does not count as stopped', () => {
  for (const [part, row, quoted = row] of [
    ['units', 'nginx.service loaded dormant'],
    ['units', 'openrc\n[default]\nnginx = dormant', 'nginx.service = dormant'],
    ['containers', `${'a'.repeat(64)}|app|Sleeping since 2 days|`, 'Sleeping since'],
  ]) {
    const look = parseLook(`== ${part}\n${row}\nok\n== links\nok\n== end\n`, 0)
    assert.equal(look.incomplete, [part])
    assert.match(look.strangeRow, quoted)
  }
})

looks('odd names are dropped, and long lists are cut and marked', () => {
  const odd = ['-x', '*', 'a;b', '<b>', '$(id)', '../a']
  const many = Array.from({ length: 600 }, (_, i) => `u${i}`)
  const output = [
    '== units',
    ...[...odd, ...many].map((name) => `${name}.service loaded failed`),
    'ok\n== containers',
    ...odd.map((name) => `${'a'.repeat(64)}|${name}|Up 2 days|`),
    'ok\n== links\nok\n== end\n',
  ].join('\n')
  const { units, containers, incomplete } = parseLook(output, 0)
  assert.equal(
    units?.map(({ name }) => name),
    many.slice(0, 500).map((name) => `${name}.service`),
  )
  assert.equal([containers, incomplete], [[], ['units']])
})

const open = (changes: Partial<GuestState>[], hasAgent = false, db?: InsidesOptions['db']) => {
  const guests = changes.map(
    (more, i) =>
      ({
        vmid: 100 + i,
        kind: 'lxc',
        node: 'pve',
        condition: 'running',
        uptime: 900,
        ...more,
      }) as GuestState,
  )
  const world = {
    now: 0,
    asked: [] as number[],
    isWindows: false,
    commands: [] as string[],
    hanging: new Set<number>(),
    stdout: recorded('inside/debian-calm'),
  }
  let onPoll = () => {}
  const listen = (event: string, listener: () => void) => {
    if (event === 'cluster.polled') onPoll = listener
    return () => {}
  }
  const exec = (_: string, words: string[]) => {
    const vmid = Number(words.find((word) => /^\d+$/.test(word)))
    world.asked.push(vmid)
    const disabled = { error: { class: 'CommandNotFound', desc: 'disabled' } }
    const told = words.includes('get-osinfo') ? { id: 'mswindows' } : []
    const reply = words.includes('exec') ? disabled : { return: told }
    world.commands.push(words[7])
    if (words[0] === 'perl') return Promise.resolve({ stdout: JSON.stringify(reply), code: 0 })
    return world.hanging.has(vmid)
      ? new Promise(() => {})
      : Promise.resolve({ stdout: world.stdout, code: 0 })
  }
  const insides = createInsides({
    ...{ clock: { now: () => world.now }, log: { debug() {} }, everyMs: minutes(5), onRead() {} },
    ...{ bus: { on: listen }, actions: { on: () => () => {} }, ssh: { exec } },
    source: { status: async () => ({ agent: hasAgent }) },
    db,
    isWindows: () => world.isWindows,
    snapshot: () => ({ nodes: [], guests }),
  } as unknown as InsidesOptions)
  /** The guests that a poll after so many minutes asks. */
  const after = async (passed: number) => {
    world.now += minutes(passed)
    onPoll()
    await new Promise(setImmediate)
    return world.asked.splice(0)
  }
  return { guests, world, insides, after }
}

looks('locked and stopped guests, and VMs without an agent, are not asked', async () => {
  const { after } = open([{}, { lock: 'backup' }, { condition: 'stopped' }, { kind: 'qemu' }])
  assert.equal([await after(0), await after(4), await after(2)], [[100], [], [100]])
})

looks('a look that a lock has prevented is taken as soon as the lock is gone', async () => {
  const { guests, insides, after } = open([{}])
  await after(0)
  guests[0].lock = 'snapshot'
  await insides.look('guest/100')
  guests[0].lock = undefined
  assert.equal([await after(0), await after(0)], [[100], []])
})

looks('a VM that refuses commands still shows its file systems, and is asked again', async () => {
  const { insides, after } = open([{ kind: 'qemu' }], true)
  for (const passed of [0, 6, 6]) assert.is((await after(passed)).length, 3)
  assert.equal(
    [insides.obstacleOf('guest/100'), insides.of('guest/100').isFromAgent],
    ['exec-disabled', true],
  )
})

looks('a VM of the type Windows is sent no script', async () => {
  const { world, insides, after } = open([{ kind: 'qemu' }], true)
  world.isWindows = true
  await after(0)
  assert.equal(
    [insides.obstacleOf('guest/100'), world.commands],
    ['windows', ['get-osinfo', 'get-fsinfo']],
  )
})

looks('a guest that hangs is asked once, and the others go on', async () => {
  const { world, after } = open([{}, {}, {}, {}, {}])
  world.hanging.add(100)
  assert.equal(await after(0), [100, 101, 102, 103, 104])
  assert.equal(await after(6), [101, 102, 103, 104])
})

looks('a restart voids the last look, and the next follows soon', async () => {
  const { guests, insides, after } = open([{}])
  await after(0)
  assert.ok(insides.of('guest/100'))
  guests[0]!.uptime = 3
  assert.equal([await after(1), insides.of('guest/100')], [[], undefined])
  guests[0]!.uptime = 25
  assert.equal([await after(0.4), await after(1.1)], [[100], [100]])
})

looks(
  'a new fault is examined at once, confirmed after a minute, and then read as usual',
  async () => {
    const { world, after } = open([{}])
    world.stdout = recorded('inside/debian-faults').replace(/^restarts .*\n/m, '')
    assert.equal([await after(0), await after(1.1), await after(1.1)], [[100, 100], [100], []])
  },
)

looks('a guest that stops answering is asked less often, and its look expires', async () => {
  const { world, insides, after } = open([{}])
  await after(0)
  world.stdout = ''
  assert.equal([await after(6), await after(6), await after(6)], [[100], [100], []])
  assert.is(insides.of('guest/100'), undefined)
})

looks('concurrent callers share one look', async () => {
  const { world, insides } = open([{}])
  await Promise.all([
    insides.look('guest/100'),
    insides.look('guest/100'),
    insides.look('guest/999'),
  ])
  assert.equal(world.asked, [100])
})

looks('a container that runs again after a loop is looked at every minute', async () => {
  const { world, after } = open([{}])
  world.stdout = recorded('inside/debian-faults')
  await after(0)
  for (const passed of [1, 1]) assert.equal(await after(passed), [100])
})

looks('a guest with a full file system is looked at every minute, until it has room', async () => {
  const { world, after } = open([{}])
  world.stdout = recorded('inside/busybox')
  assert.equal([await after(0), await after(1.1)], [[100], [100]])
  world.stdout = recorded('inside/debian-calm')
  assert.equal([await after(1.1), await after(1.1)], [[100], []])
})

looks('a unit that is held back stays down after a restart of Jarvis, until it runs', async () => {
  const db = await openTestDb()
  const calm = recorded('inside/debian-calm')
  const examine = (need: string): string =>
    calm
      .replace('dnsmasq.service loaded active\n', '')
      .replace(
        '== end',
        `== services\nservice unit:dnsmasq.service\nneeds a.service ${need}\nok\n\n== end`,
      )
  const isDownAfterRestart = async (stdout: string): Promise<boolean> => {
    const { world, insides, after } = open([{}], false, db)
    world.stdout = stdout
    await after(0)
    return downUnitsOf(insides.of('guest/100')).some(({ name }) => name === 'dnsmasq.service')
  }
  for (const stdout of [recorded('inside/debian-faults'), examine('failed'), examine('active')])
    assert.ok(await isDownAfterRestart(stdout))
  for (const stdout of [calm, examine('failed')]) assert.not.ok(await isDownAfterRestart(stdout))
  db.close()
})

looks.run()
