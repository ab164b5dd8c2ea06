/** What the look tells about ends and needs, with the real systemd, Docker and Compose. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { faultOf } from '../../../../lib/cluster/inside/faults.ts'
import { createInsideMemory } from '../../../../lib/cluster/inside/memory.ts'
import { parseLook } from '../../../../lib/cluster/inside/parse.ts'
import { LOOK } from '../../../../lib/cluster/inside/script.ts'
import { findError } from '../../../../lib/incidents/diagnosis/errors/decisive-line.ts'
import { examinedIn } from '../../../../lib/incidents/diagnosis/evidence/target.ts'
import { listVanished, parseUnitFiles, UNIT_FILES } from '../../../../lib/jobs/judge/unit-files.ts'
import { MOUNT, MOUNT_STATE } from '../../../../lib/tools/inside/mount.ts'
import { UNIT_ENABLE } from '../../../../lib/tools/inside/unit-enable.ts'
import { noDocker, startDocker } from '../../../support/real-docker.ts'
import { suiteNeeding } from '../../../support/requirements.ts'
import { bootSystem, noSystemd } from '../../../support/systemd.ts'
import { until } from '../../../support/until.ts'

const units = suiteNeeding('the look with systemd', noSystemd())

const PROGRAMS = {
  quits: 'sleep 0.2',
  stopped: 'trap "exit 0" TERM; sleep 999 & wait',
  killed: 'exec sleep 999',
  broken: `node -e "require('./gone')"`,
  zigbee: 'echo "Error: No such file or directory, cannot open /dev/ttyUSB0."; exit 1',
}
const SERVER = `require('net').createServer().listen(5432, () => require('net').connect({ port: 5432, host: '127.0.0.7', localAddress: '127.0.0.9' }))`

units.before(async (t) => {
  t.shared = mkdtempSync(join(tmpdir(), 'jarvis-look-'))
  writeFileSync(join(t.shared, 'look'), LOOK)
  const programs = { ...PROGRAMS, server: `exec node -e "${SERVER}"` }
  for (const [name, line] of Object.entries(programs)) {
    writeFileSync(join(t.shared, name), line)
    const unit = `[Service]\nExecStart=/bin/sh /mnt/${name}\n[Install]\nWantedBy=multi-user.target\n`
    writeFileSync(join(t.shared, `${name}.service`), unit)
  }
  t.system = await bootSystem(t.shared)
  const names = Object.keys(programs).join(' ')
  await t.system.sh(`cp /mnt/*.service /etc/systemd/system; systemctl enable --now ${names}`)
  const suspects = Object.keys(PROGRAMS).map((name) => `unit:${name}.service`)
  t.look = async (examined = suspects) =>
    parseLook(`${(await t.system.sh(`sh /mnt/look ${examined.join(' ')}`)).said}\n`, Date.now())
  t.examine = async (name) =>
    examinedIn(await t.look([`unit:${name}.service`]), { kind: 'unit', name: `${name}.service` })
})
units.after(async ({ system, shared }) => {
  await system?.close()
  rmSync(shared, { recursive: true })
})

units(
  'only a program that exits without being asked has ended by itself',
  async ({ system, look, examine }) => {
    await until(async () => (await examine('quits')).hasEndedByItself)
    await system.sh('systemctl stop stopped; systemctl kill killed')
    await until(async () => (await system.sh('systemctl is-active killed')).said === 'inactive')
    const ended = (await look()).examined.services.filter((one) => one.hasEndedByItself)
    assert.equal(
      ended.map(({ name }) => name),
      ['quits.service'],
    )
  },
)

units(
  'the log has the error of the service without the lines of systemd, and names its device',
  async ({ examine }) => {
    await until(async () => (await examine('zigbee')).unmetNeeds.length > 0)
    const { log, unmetNeeds } = await examine('zigbee')
    assert.equal(
      log.map(({ text }) => text),
      ['Error: No such file or directory, cannot open /dev/ttyUSB0.'],
    )
    assert.equal(unmetNeeds, ['/dev/ttyUSB0'])
  },
)

units('an enabled unit that was stopped is told from one that has never run', async (t) => {
  await t.system.sh(`cp /mnt/killed.service /etc/systemd/system/idle.service
systemctl stop stopped; systemctl enable idle`)
  const { said } = await t.system.sh('sh /mnt/look unit:idle.service unit:stopped.service')
  const { services } = parseLook(`${said}\n`, 0).examined
  assert.equal(
    services.map(({ hasNeverRun }) => hasNeverRun),
    [true, false],
  )
})

units('a running unit that no boot would start is listed until it is enabled', async (t) => {
  writeFileSync(join(t.shared, 'enable'), UNIT_ENABLE)
  await t.system.sh(`cd /etc/systemd/system; cp /mnt/killed.service byhand.service
head -n 2 byhand.service >bare.service; systemctl start byhand bare`)
  const listUnwanted = async () =>
    (await t.look([])).unwantedUnits.filter((name) => /^(?:byhand|bare)\./.test(name))
  assert.equal(await listUnwanted(), ['bare.service', 'byhand.service'])
  await t.system.sh('sh /mnt/enable byhand.service disabled; sh /mnt/enable bare.service static')
  assert.equal(await listUnwanted(), [])
  const { said } = await t.system.sh('systemctl show -P UnitFileState byhand bare')
  assert.equal(said.split(/\s+/), ['enabled', 'enabled'])
})

units('a removed unit has vanished, and a stopped one has not', async ({ system, shared }) => {
  writeFileSync(join(shared, 'unit-files'), UNIT_FILES)
  await system.sh(`for name in removed resting; do cp /mnt/killed.service /etc/systemd/system/$name.service; done
systemctl start removed resting`)
  const before = parseUnitFiles((await system.sh('sh /mnt/unit-files')).said)
  await system.sh(
    'systemctl stop removed resting; rm /etc/systemd/system/removed.service; systemctl mask removed',
  )
  const { said } = await system.sh(`sh /mnt/unit-files ${Object.values(before).join(' ')}`)
  assert.equal(listVanished(before, said), ['removed.service'])
})

units('a restart by systemd is a new run, and a lost port is seen', async ({ system, shared }) => {
  const listen = "require('net').createServer().listen(8384)"
  writeFileSync(
    join(shared, 'sync'),
    `[ -e /run/taken ] && exec sleep 999; exec node -e "${listen}"`,
  )
  await system.sh('systemd-run --unit=sync -p Restart=always -p RestartSec=1 /bin/sh /mnt/sync')
  const memory = createInsideMemory()
  const look = async (suspect = '') => {
    const inside = parseLook(`${(await system.sh(`sh /mnt/look ${suspect}`)).said}\n`, 0)
    memory.learn('guest/1', inside)
    return inside
  }
  const examine = async () => (await look('unit:sync.service')).examined.services[0]
  await until(async () => (await look()).ports.some(({ port }) => port === 8384))
  const before = await examine()
  await system.sh('touch /run/taken; systemctl kill -s KILL sync')
  await until(async () => (await examine()).run > before.run)
  assert.equal([before.closedPorts, (await examine()).closedPorts], [[], [8384]])
})

units('the frames of a stack do not push the error out of the log', async ({ examine, look }) => {
  await until(async () =>
    (await examine('broken')).log.some((line) => line.text.startsWith('Node.js')),
  )
  assert.match(findError(await examine('broken'), await look()).lines[0], 'Cannot find module')
})

units('the failures of a unit are counted, and a stop is none', async ({ system, examine }) => {
  await until(async () => (await examine('broken')).crashes.length === 1)
  await system.sh('systemctl restart broken; systemctl restart stopped')
  await until(async () => (await examine('broken')).crashes.length === 2)
  assert.equal((await examine('stopped')).crashes, [])
  const { said } = await system.sh('sh /mnt/look unit:broken.service')
  assert.match(said, /^crashed \d{10}\.\d+ exit-code$/m)
})

units('a line of fstab is mounted, and files in its folder are seen first', async (t) => {
  writeFileSync(join(t.shared, 'state'), MOUNT_STATE)
  writeFileSync(join(t.shared, 'mount'), MOUNT)
  const { said } = await t.system.sh(`state() { sh /mnt/state /run/nas; }
mkdir -p /run/nas/made-by-docker; touch /etc/fstab; state
echo 'tmpfs /run/nas/ tmpfs defaults 0 0' >>/etc/fstab; state
touch /run/nas/photo; state; sh /mnt/mount /run/nas 2>/dev/null; state`)
  assert.equal(said.split('\n'), ['unlisted', 'empty', 'used', 'mounted'])
})

units('a connection is seen at both of its ends', async ({ look }) => {
  await until(async () => (await look([])).connections.length === 2)
  assert.equal(
    (await look([])).connections
      .map((one) => `${one.direction} ${one.address} ${one.port} ${one.client?.name}`)
      .sort(),
    ['from 127.0.0.9 5432 undefined', 'to 127.0.0.7 5432 server.service'],
  )
})

units(
  'a service that announces its own end has ended by itself, unless it was stopped',
  async ({ system, shared }) => {
    writeFileSync(
      join(shared, 'polite'),
      'trap "systemd-notify --stopping; exit 0" TERM; systemd-notify --ready; sleep 999 & wait',
    )
    await system.sh(
      `sed 's,killed,polite\\nType=notify\\nNotifyAccess=all,' /mnt/killed.service >/etc/systemd/system/polite.service; systemctl enable polite`,
    )
    const hasEnded = async (command) => {
      await system.sh(`systemctl start polite; ${command}`)
      await until(async () => (await system.sh('systemctl is-active polite')).said === 'inactive')
      const { said } = await system.sh('journalctl --sync; sh /mnt/look unit:polite.service')
      return parseLook(`${said}\n`, 0).examined.services[0].hasEndedByItself
    }
    assert.is(await hasEnded('systemctl stop polite'), false)
    assert.is(await hasEnded('systemctl kill --kill-whom=main polite'), true)
  },
)

units('a regular look sees a server that a signal has stopped', async ({ system, look }) => {
  await system.sh('systemctl kill -s STOP server')
  await until(async () => (await look([])).frozen.length > 0)
  assert.equal((await look([])).frozen, [{ kind: 'unit', name: 'server.service' }])
  await system.sh('systemctl kill -s CONT server')
})

units.run()

const compose = suiteNeeding('the look with Docker', noDocker())

const image = '127.0.0.1:5000/app:1'
const SERVICES = {
  db: { image, network_mode: 'none' },
  migrate: { image, network_mode: 'none', command: ['sh', '-c', ':'] },
  vpn: { image, network_mode: 'none' },
  app: {
    image,
    network_mode: 'service:vpn',
    depends_on: {
      db: { condition: 'service_started' },
      migrate: { condition: 'service_completed_successfully' },
    },
  },
}

compose(
  'a project tells what needs what, who has lost its network, and who cannot be started',
  async () => {
    const docker = await startDocker()
    try {
      writeFileSync(join(docker.home, 'look'), LOOK)
      writeFileSync(join(docker.home, 'compose.yaml'), JSON.stringify({ services: SERVICES }))
      const look = async () => parseLook(`${await docker.sh('sh look container:shop-app-1')}\n`, 0)
      const memberOf = async (name) =>
        (await look()).containers.find((one) => one.name === name).member
      await docker.sh(`publish app:1 :; docker compose -p shop up -d
docker run -d --name alone --network none --label "com.docker.compose.project=a
== end" ${image}`)
      const { project, needs, lostNetworkOf } = await memberOf('shop-app-1')
      assert.equal(
        [project, needs.toSorted(), lostNetworkOf],
        ['shop', ['shop-db-1', 'shop-vpn-1'], undefined],
      )
      assert.is(await memberOf('alone'), undefined)
      await docker.sh('docker restart shop-vpn-1')
      assert.is((await memberOf('shop-app-1')).lostNetworkOf, 'shop-vpn-1')
      await docker.sh(`mknod stick c 1 3; docker run -d --name radio --network none --device "$PWD/stick:/dev/stick" ${image}
docker kill radio; rm stick; docker start radio || :`)
      const radio = (await look()).containers.find(({ name }) => name === 'radio')
      assert.is(faultOf({ ...radio, wasRunning: true }), 'not-startable')
      await docker.sh(`docker create --name spare --network none ${image}
docker run -d --name tuner --network none --device "$PWD/stick:/dev/stick" ${image} || :`)
      const { containers } = await look()
      const readFault = (name) => faultOf(containers.find((one) => one.name === name))
      assert.equal(['tuner', 'spare'].map(readFault), ['not-startable', undefined])
    } finally {
      await docker.close()
    }
  },
)

compose.run()
