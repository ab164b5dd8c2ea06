/**
 * Runs the scripts for Home Assistant OS under BusyBox, against the lab's Supervisor on loopback.
 * The variable HA_CLI names the real `ha`. Without it, the lab's own reader of commands takes its place.
 */
import { execFile, execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer, type ServerResponse } from 'node:http'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import * as assert from 'uvu/assert'
import { runHa } from '../../../../lab/home-assistant/guest.ts'
import {
  answerRequest,
  createSupervisor,
  describeCore,
} from '../../../../lab/home-assistant/supervisor.ts'
import { FIND_FILES } from '../../../../lib/cluster/changes/services/scripts.ts'
import {
  parseBackups,
  parseSupervised,
} from '../../../../lib/cluster/changes/services/supervised.ts'
import { findWork } from '../../../../lib/cluster/inside/home-assistant.ts'
import { parseLook } from '../../../../lib/cluster/inside/parse.ts'
import { HAS_DOCKERD, LOOK } from '../../../../lib/cluster/inside/script.ts'
import { parseSupervisor } from '../../../../lib/cluster/inside/supervisor-look.ts'
import { guestScript } from '../../../../lib/cluster/machine.ts'
import { START } from '../../../../lib/jobs/steps/start-containers.ts'
import {
  explainUnmet,
  READ_CONDITIONS,
} from '../../../../lib/jobs/trials/home-assistant/conditions.ts'
import { listInstall, listRestore } from '../../../../lib/jobs/trials/home-assistant/kind.ts'
import {
  listBackUp,
  ORDER,
  ORDER_DETACHED,
  READ_BACKUPS,
  READ_LOG,
  READ_SUPERVISOR,
  SWITCH_SUPERVISED,
} from '../../../../lib/jobs/trials/home-assistant/scripts.ts'
import { listCommands } from '../../../../lib/jobs/trials/home-assistant/supervisor.ts'
import { KEEP_ADD_ONS } from '../../../../lib/jobs/versions/add-on/script.ts'
import { REPORT, RUN_IN } from '../../../../lib/jobs/versions/scripts.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding(
  'the scripts that call ha',
  missing('/bin/busybox') ?? missing('/usr/bin/jq') ?? missing('/usr/bin/curl'),
)

const ZIGBEE = '45df7312_zigbee2mqtt'
const root = mkdtempSync(join(tmpdir(), 'jarvis-haos-'))
let supervisor = createSupervisor(Date.now)
let dropsConnections = false
let onHang: ((response: ServerResponse) => void) | undefined

const api = createServer(async (request, response) => {
  if (dropsConnections) return request.destroy()
  const body = await text(request)
  if (onHang) return onHang(response)
  if (/logs/.test(request.url + body)) return response.end('Starting Zigbee2MQTT\n')
  const reply =
    request.url === '/command'
      ? runHa(supervisor, body.replace(' --raw-json', ''))
      : answerRequest(
          supervisor,
          request.url.slice(1) + (request.method === 'DELETE' ? '/remove' : ''),
          request.method === 'POST' ? JSON.parse(body || '{}') : undefined,
        )
  response.writeHead(reply.result === 'ok' ? 200 : 400, { 'content-type': 'application/json' })
  response.end(JSON.stringify(reply))
})
const core = createServer((_, response) => response.end(JSON.stringify(describeCore(supervisor))))

const write = (path, content) => {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), content, { mode: 0o755 })
}

test.before(async () => {
  await once(api.listen(0, '127.0.0.1'), 'listening')
  await once(core.listen(join(root, 'core.sock')), 'listening')
  const address = `127.0.0.1:${api.address().port}`
  const { HA_CLI } = process.env
  const call = HA_CLI
    ? `${HA_CLI} --endpoint ${address} "$@"`
    : `curl -s -d "$*" ${address}/command`
  // Before version 19 of the system, `ha` is a script that waits for its client as a child.
  write('bin/ha', `#!/bin/sh\n${call}\nexit $?\n`)
  write(
    'bin/docker',
    `#!/bin/sh\ncase $1 in ps) echo '${'a'.repeat(64)}|homeassistant|Up 2 hours|' ;; logs) cat ${root}/log ;; *) echo "$1"; esac\n`,
  )
  write(
    'data/supervisor/homeassistant/custom_components/tapo/manifest.json',
    '{"version": "3.1.0"}',
  )
  write('data/supervisor/homeassistant/custom_components/half/manifest.json', '{"vers')
  execFileSync('/bin/busybox', ['--install', '-s', join(root, 'bin')])
  for (const name of ['jq', 'curl']) symlinkSync(`/usr/bin/${name}`, join(root, 'bin', name))
})
test.before.each(() => {
  supervisor = createSupervisor(Date.now)
  dropsConnections = false
  onHang = undefined
})
test.after(() => {
  api.close()
  core.close()
  rmSync(root, { recursive: true })
})

const run = (script, ...args) => {
  const moved = script
    .replace(/ PATH=\S+/g, ` PATH=${root}/bin`)
    .replaceAll('/mnt/data', `${root}/data`)
    .replaceAll('/run/supervisor', root)
    .replaceAll(RUN_IN, `${root}/run`)
    .replaceAll('df -Pk .', `cat ${root}/df`)
    .replace('9</proc/1', `9<${root}`)
    .replace(HAS_DOCKERD, 'has_dockerd() { :; }')
  return new Promise((resolve) => {
    execFile(
      '/bin/busybox',
      ['sh', '-c', moved, 'sh', ...args],
      { env: { HOME: root }, timeout: 25_000 },
      (error, stdout) => resolve({ code: error ? error.code : 0, stdout }),
    )
  })
}
const readState = async (script = READ_SUPERVISOR) => parseSupervisor((await run(script)).stdout)

const runDetached = async (name, commands) => {
  while (true) {
    const [state] = (await run(ORDER_DETACHED, name, '0', ...commands)).stdout.split('\n')
    if (state !== 'running') return state
  }
}

test('a look has the versions, the mode, the open jobs and the add-ons without a container', async () => {
  supervisor.mode = 'recovery'
  supervisor.jobs.push(
    { name: 'backup_manager_full_backup', reference: 'abc', done: true },
    { name: 'store_manager_reload', reference: null, done: false },
    { name: 'addon_manager_update', reference: ZIGBEE, done: false },
  )
  const look = parseLook((await run(LOOK)).stdout, 0)
  assert.equal(
    look.supervisor.applications.map(({ title, version, update }) => [title, version, update]),
    [
      ['Home Assistant', '2026.11.3', '2026.12.0'],
      ['Mosquitto broker', '6.5.2', undefined],
      ['Zigbee2MQTT', '2.6.3-1', '2.7.0-1'],
    ],
  )
  assert.equal(
    look.containers.map(({ name, state, health }) => [
      health ?? state,
      findWork(look.supervisor, name),
    ]),
    [
      ['unhealthy', undefined],
      ['exited', undefined],
      ['exited', 'update'],
    ],
  )
  assert.not.match(
    (await run(LOOK.replaceAll('/mnt/data', '/mnt/data/none'))).stdout,
    '== supervisor',
  )
})

test('the watchdog is at work only while it has an attempt running', async () => {
  const attempt = { name: 'home_assistant_core_start', reference: null, done: false }
  const name = 'home_assistant_core_restart_after_problem'
  supervisor.jobs.push({ name, reference: null, done: false, child_jobs: [attempt] })
  assert.is(findWork(await readState(), 'homeassistant'), 'start')
  attempt.done = true
  assert.is(findWork(await readState(), 'homeassistant'), undefined)
})

test('the limit ends the client of a Supervisor that hangs, and the look goes on', async () => {
  const ends: Promise<unknown>[] = []
  onHang = (response) => ends.push(once(response, 'close'))
  const { code, stdout } = await run(LOOK.replaceAll('KILL 5', 'KILL 1'))
  const look = parseLook(stdout, 0)
  assert.equal([code, look.supervisor.isSilent, look.containers.length], [0, true, 1])
  assert.is((await Promise.all(ends)).length, 1)
})

test('the conditions are read, and a Supervisor that does not tell them allows nothing', async () => {
  const explain = async () => explainUnmet((await run(READ_CONDITIONS)).stdout, 'update')
  assert.is(await explain(), undefined)
  Object.assign(supervisor, { freeGiB: 1.9, needsUpdate: true })
  assert.match(await explain(), /less than 2 GiB.*update of the Supervisor/)
  supervisor.ignoredConditions = ['free_space', 'supervisor_updated']
  assert.is(await explain(), undefined)
  supervisor.isSilent = true
  assert.match(await explain(), 'does not answer')
})

test('the log tells the recovery mode of a Core without a socket', async () => {
  const script = READ_SUPERVISOR.replaceAll('core.sock', 'none')
  write('log', '')
  assert.is((await readState(script)).mode, undefined)
  write('log', 'Unable to set up core integrations. Activating recovery mode\n')
  assert.is((await readState(script)).mode, 'recovery')
})

test('an error with the exit code 0 and a dropped connection are neither success nor an empty list', async () => {
  supervisor.isSilent = true
  // Newer clients exit with 1, and the substitute behaves like the older ones.
  if (!process.env.HA_CLI) assert.is((await run(READ_LOG, 'core', 'info', '--raw-json')).code, 0)
  for (const cause of ['System is not ready', 'has not answered']) {
    assert.ok((await readState()).isSilent)
    assert.is(parseBackups((await run(READ_BACKUPS, ZIGBEE)).stdout, ZIGBEE), undefined)
    const { code, stdout } = await run(ORDER, 'core restart')
    assert.is(code, 1)
    assert.match(stdout, cause)
    dropsConnections = true
  }
})

test('a bad configuration prevents a restart, and its text stays in the guest', async () => {
  supervisor.findTypo = () => 'pasword: Medlar7'
  const { code, stdout } = await run(
    ORDER,
    ...listCommands('restart', 'homeassistant', await readState()),
  )
  assert.equal([code, supervisor.orders], [1, ['core/check']])
  assert.not.match(stdout, 'Medlar7')
})

test('safe mode and a migration are read back', async () => {
  await run(ORDER, 'core restart --safe-mode')
  assert.is((await readState()).mode, 'safe')
  supervisor.isMigrating = true
  assert.is(findWork(await readState(), 'homeassistant'), 'migration')
})

test('a former Core is installed once, and Core starts again after a failed download', async () => {
  for (let i = 0; i < 2; i++)
    assert.is(await runDetached('first', listInstall('2026.10.1')), 'exit 0')
  assert.equal(supervisor.orders, ['core/stop', 'core/update', 'core/start'])
  supervisor.isOffline = true
  assert.is(await runDetached('second', listInstall('2026.9.0')), 'exit 1')
  assert.equal([supervisor.core.version, supervisor.core.state], ['2026.10.1', 'started'])
  assert.match(readFileSync(join(root, 'data/jarvis-runs/second/log'), 'utf8'), 'no host internet')
})

test('one add-on comes back from a backup of several', async () => {
  const list = async () => parseBackups((await run(READ_BACKUPS, ZIGBEE)).stdout, ZIGBEE)
  assert.equal(await list(), [])
  runHa(supervisor, 'backups new')
  const [{ slug }] = await list()
  for (const one of supervisor.addons) one.version = '9'
  assert.is(
    await runDetached('add-on', [...listBackUp(ZIGBEE, 'Own'), ...listRestore(ZIGBEE, slug)]),
    'exit 0',
  )
  assert.equal(
    supervisor.addons.map(({ version }) => version),
    ['9', '2.6.3-1'],
  )
  assert.is((await list()).find(({ name }) => name === 'Own').version, '9')
})

const KEPT = `add-on-${ZIGBEE}-2.6.3-1`
const GiB = 2 ** 20

/** Returns the first row of the report, which is the one that counts. Sizes in KiB. */
const keep = async ({
  staying = KEPT,
  mode = 'hot',
  free = 20 * GiB,
  pool = 20 * GiB,
  isNew = true,
} = {}) => {
  write('df', `\n- ${32 * GiB} - ${free}\n`)
  write('data/supervisor/apps.json', JSON.stringify({ system: { [ZIGBEE]: { backup: mode } } }))
  write(`data/supervisor/apps/data/${ZIGBEE}/devices`, 'x'.repeat(2 ** 17))
  const copy = isNew ? ['add-on', KEPT, '2', ZIGBEE, '2.6.3-1'] : []
  await run(KEEP_ADD_ONS, `${pool}`, 'leave', staying, ...copy)
  while (true) {
    const [first] = (await run(REPORT, 'read')).stdout.split('\n')
    if (first !== 'running') return first
  }
}
const listBackups = () => supervisor.backups.map(({ name, addons }) => `${name} ${addons[0].data}`)

test('the backup of an add-on is renewed and deleted, and no other backup is touched', async () => {
  runHa(supervisor, `backups new --name Mine --app ${ZIGBEE}`)
  runHa(supervisor, 'backups new --name Kept_by_Jarvis_and_me')
  const others = listBackups()
  assert.is(await keep(), `kept ${KEPT} 1536`)
  supervisor.addons[1].data = '13 devices'
  await keep()
  const renewed = [...others, `Kept_by_Jarvis_${ZIGBEE}_2.6.3-1 13 devices`]
  assert.equal(listBackups(), renewed)
  supervisor.skipsAddOns = true
  assert.equal([await keep(), listBackups()], [`kept ${KEPT} 1536`, renewed])
  supervisor.isSilent = true
  assert.equal([await keep({ staying: '' }), listBackups()], ['end', renewed])
  supervisor.isSilent = false
  assert.equal([await keep({ staying: '', isNew: false }), listBackups()], ['inspected', others])
})

test('an add-on is not backed up without room or if that would stop it, and a later version does not pass for it', async () => {
  for (const [why, machine] of [
    ['would-stop', { mode: 'cold' }],
    ['failed', { mode: null }],
    ['no-room', { free: 5 * GiB }],
    ['no-room', { pool: 100 }],
  ])
    assert.equal([await keep(machine), supervisor.orders], [`${why} ${KEPT}`, []])
  supervisor.addons[1].version = '2.7.0-1'
  assert.equal([await keep(), supervisor.backups], [`failed ${KEPT}`, []])
})

test('a survey has the custom integrations, also a broken one, and knows an encrypted backup', async () => {
  runHa(supervisor, 'backups new --password key')
  const { stdout } = await run(FIND_FILES)
  const { integrations } = parseSupervised(stdout, 'homeassistant', Date.now())
  assert.equal(
    integrations.map(({ name, version }) => `${name} ${version}`),
    ['half unknown', 'tapo 3.1.0'],
  )
  assert.ok(parseSupervised(stdout, `addon_${ZIGBEE}`, 0).backups[0].isEncrypted)
})

test('other scripts leave the containers to the Supervisor', async () => {
  const script = guestScript('test', `${SWITCH_SUPERVISED}\nswitch_supervised "$@"`)
  await run(script, 'stop', `app_${ZIGBEE}`)
  await run(script, 'start', `addon_${ZIGBEE}`)
  assert.is((await run(script, 'stop', 'portainer')).code, 1)
  assert.equal(supervisor.orders, [`addons/${ZIGBEE}/stop`, `addons/${ZIGBEE}/start`])
  assert.equal(await run(START, 'homeassistant'), { code: 0, stdout: '' })
  assert.match((await run(READ_LOG, 'addons', 'logs', ZIGBEE, '--lines', '50')).stdout, 'Starting')
})

test.run()
