/** The record of a service under the real systemd: what is found, what is sent, and what is blamed. */

import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { days, hours } from '../../../../lib/base/clock.ts'
import { dataFilesIn } from '../../../../lib/base/db/backup-files.ts'
import { createChanges } from '../../../../lib/cluster/changes/changes.ts'
import { createFileCopies } from '../../../../lib/cluster/changes/copies.ts'
import { readDifference } from '../../../../lib/cluster/changes/difference.ts'
import { createInsides } from '../../../../lib/cluster/inside/insides.ts'
import { diagnoseState } from '../../../../lib/incidents/diagnosis/state.ts'
import { listInsideSuspects } from '../../../../lib/incidents/diagnosis/suspects/after-revert.ts'
import { listOpenChanges } from '../../../../lib/incidents/diagnosis/suspects/open-changes.ts'
import { rankSuspects } from '../../../../lib/incidents/diagnosis/suspects/rank.ts'
import { findRejection } from '../../../../lib/incidents/diagnosis/suspects/rejection.ts'
import { weighChanges } from '../../../../lib/incidents/diagnosis/suspects/weigh.ts'
import { openTestDb } from '../../../support/database.ts'
import { suiteNeeding } from '../../../support/requirements.ts'
import { bootSystem, noSystemd } from '../../../support/systemd.ts'
import { until } from '../../../support/until.ts'

const test = suiteNeeding('the record of a real service', noSystemd())

const SETUP = `mkdir -p /etc/shop /var/lib/shop
printf 'workers 4\\nrequirepass Quince7Marmalade\\n' >/etc/shop/shop.conf
echo 'colour blue' >/etc/shop/theme.conf; echo '# notes' >/etc/shop/extra.conf
echo '-----BEGIN PRIVATE KEY-----' >/etc/shop/tls.pem; echo 1 >/var/lib/shop/shop.db
printf '[Service]\\nExecStart=/usr/bin/node /mnt/shop.js\\n' >/etc/systemd/system/shop.service
systemctl start shop`

/** The service itself logs the error, because the journal may not know the run of a process that has ended. */
const SHOP = `try { require('/etc/shop/start.json') }
catch (error) { if (error instanceof SyntaxError) console.error(String(error)) }
require('net').createServer().listen(8080)`

test.before(async (t) => {
  t.folder = mkdtempSync(join(tmpdir(), 'jarvis-record-'))
  writeFileSync(join(t.folder, 'shop.js'), SHOP)
  t.system = await bootSystem(t.folder)
  await t.system.sh(SETUP)
  await until(async () => (await t.system.sh('ss -ltn')).said.includes(':8080'))
  Object.assign(t, {
    db: await openTestDb(),
    now: days(20_000),
    scripts: [],
    copies: createFileCopies(t.folder),
  })
  const exec = (_, words) =>
    new Promise((done) => {
      const line = words.slice(words.indexOf('sh'))
      t.scripts.push(/^# jarvis (\S+)/.exec(line[2])?.[1])
      execFile('nsenter', ['--all', `--target=${t.system.pid}`, ...line], (error, stdout) =>
        done({ code: error?.code ?? 0, stdout }),
      )
    })
  const guests = [{ vmid: 100, node: 'pve', kind: 'lxc', condition: 'running', uptime: 999 }]
  const bus = { on: () => () => {} }
  const common = {
    db: t.db,
    bus,
    ssh: { exec },
    clock: { now: () => t.now },
    log: { debug() {}, warn() {} },
    snapshot: () => ({ guests, nodes: [], tasks: [] }),
  }
  t.changes = createChanges({
    ...common,
    findRejection,
    copies: t.copies,
    inventory: { onRead() {} },
  })
  const { surveyor } = t.changes
  const insides = createInsides({
    ...common,
    surveyor,
    actions: bus,
    everyMs: hours(1),
    isWindows: () => false,
    onRead() {},
  })
  t.insides = insides
  /** Runs the commands, and looks an hour later. Returns the names of the scripts that this took. */
  t.after = async (commands = 'true') => {
    await t.system.sh(commands)
    t.now += hours(1)
    guests[0].uptime += 3600
    await insides.look('guest/100')
    return t.scripts.splice(0)
  }
  t.edits = () => t.changes.of('guest/100').filter(({ kind }) => kind === 'files')
  t.blame = (error, flaw, failedLoadAt = t.now) => {
    const survey = t.changes.surveyOf('guest/100')
    const open = listOpenChanges({
      service: survey.services[0],
      survey,
      changes: t.edits(),
      copies: t.copies,
      passedAt: 0,
      error,
      flaw,
    }).map((change) => ({ ...change, machine: 'guest/100' }))
    return rankSuspects(weighChanges(open, { since: failedLoadAt || t.now, failedLoadAt, flaw }))
      .map(({ subject, evidence, isCause }) => `${subject} ${evidence}${isCause ? ' cause' : ''}`)
      .sort()
  }
})
test.after(async ({ system, folder }) => {
  await system?.close()
  rmSync(folder, { recursive: true })
})

test('contents are copied only with consent, and a private key never', async (t) => {
  const isCopied = (name) =>
    t.copies.has(t.changes.surveyOf('guest/100').files[`/etc/shop/${name}`].id)
  await t.after()
  assert.not.ok(isCopied('shop.conf'))
  t.copies.setOn(true)
  await t.after()
  assert.equal([isCopied('shop.conf'), isCopied('tls.pem'), t.edits()], [true, false, []])
})

test('while only data changes, a look reads no file and writes nothing', async (t) => {
  await t.after()
  const countWrites = () => t.db.first('select total_changes() n').n
  const before = countWrites()
  assert.equal(await t.after('echo 2 >>/var/lib/shop/shop.db'), ['look'])
  assert.is(countWrites(), before)
})

test('of three edits, only the one that the error names is the cause', async (t) => {
  await t.after(
    "cd /etc/shop; sed -i s/workers/max_wrokers/ shop.conf; echo 'colour red' >theme.conf; echo '# more' >>extra.conf",
  )
  assert.equal(t.blame("unknown option 'max_wrokers'", { kind: 'bad-config' }), [
    '/etc/shop/shop.conf named cause',
    '/etc/shop/theme.conf first-start',
  ])
})

test('without such an error none is, also when the start comes weeks later', (t) => {
  assert.equal(t.blame('', undefined, t.now + days(30)), [
    '/etc/shop/shop.conf first-start',
    '/etc/shop/theme.conf first-start',
  ])
})

test('a restart during the outage does not clear the edits with which the service has failed', (t) => {
  const since = t.now
  const weigh = (cause, startedAt, { open = [], passedAt = since - hours(1) } = {}) => {
    const service = { kind: 'unit', name: 'shop.service' }
    const outage = { since, passedAt, diagnoses: [{ reason: 'idle-since-start', cause, service }] }
    const inside = {
      ...t.insides.of('guest/100'),
      examined: { services: [{ ...service, startedAt, crashes: [], log: [] }] },
    }
    const suspects = listInsideSuspects(
      { kind: 'check.down', object: 'guest/100', outage },
      { changes: t.changes, inside: () => inside, openOn: () => open, snapshot: { backups: [] } },
    )
    return { outage: { ...outage, suspects } }
  }
  const evidenceOf = ({ outage }) => [...new Set(outage.suspects.map((one) => one.evidence))]
  const open = [weigh('hangs', since)]
  assert.equal(evidenceOf(open[0]), ['first-start'])
  const later = since + hours(1)
  assert.equal(evidenceOf(weigh('hangs', later)), ['nearby'])
  assert.equal(evidenceOf(weigh('starting', later, { open })), ['first-start'])
  assert.equal(evidenceOf(weigh('hangs', later, { open })), ['first-start'])
  const hasWorkedSince = weigh('hangs', later, { open, passedAt: later - 1 })
  assert.not.ok(evidenceOf(hasWorkedSince).includes('first-start'))
})

test('a crash without a start only has edits that came shortly before', (t) => {
  assert.equal(t.blame('', undefined, 0), [
    '/etc/shop/shop.conf nearby',
    '/etc/shop/theme.conf nearby',
  ])
})

test('the password is in no difference, no row and no backup without secrets', (t) => {
  const item = t
    .edits()
    .flatMap(({ items }) => items)
    .find(({ path }) => path.endsWith('shop.conf'))
  assert.equal(readDifference(item, t.copies), [
    '- workers 4',
    '+ max_wrokers 4',
    '  requirepass ***',
  ])
  assert.not.match(JSON.stringify([t.edits(), t.changes.surveyOf('guest/100')]), 'Quince')
  assert.equal(dataFilesIn(t.folder, { withSecrets: false, except: [] }).paths, ['shop.js'])
  // An owner may go back to f76933e6, whose backups know the copies only by this prefix.
  assert.equal(
    readdirSync(t.folder).filter((name) => !name.startsWith('secrets')),
    ['shop.js'],
  )
})

test('a service that has loaded its edits and works has cleared them', async (t) => {
  await t.after('systemctl restart shop')
  await t.after()
  assert.equal(t.blame("unknown option 'max_wrokers'"), [])
})

test('a chown -R is one change, and so is a rename', async (t) => {
  await t.after('chown -R 7 /var/lib/shop; mv /etc/shop/theme.conf /etc/shop/look.conf')
  const kinds = t
    .edits()
    .slice(0, 2)
    .map(({ items }) => items.map(({ how }) => how).join())
  assert.equal(kinds.sort(), ['added,deleted', 'permissions,permissions'])
})

test('a file that keeps changing keeps its proved version and the four newest', async (t) => {
  for (let round = 1; round <= 6; round++)
    await t.after(`echo 'workers ${10 ** round}' >/etc/shop/shop.conf`)
  const items = t
    .edits()
    .flatMap(({ items }) => items)
    .filter(({ path }) => path.endsWith('shop.conf'))
  t.now += days(20_000)
  t.changes.sweep()
  assert.is(items.length, 5)
  assert.match(String(t.copies.read(items.at(-1).before.id)), 'max_wrokers')
})

const prove = async (t, commands) => {
  await t.system.sh(`${commands}; systemctl reset-failed shop; systemctl restart shop`)
  await until(async () => (await t.system.sh('ss -ltn')).said.includes(':8080'))
  await t.after('journalctl --sync')
  await t.after()
}

test('the target of a link is followed, and an error may name the link', async (t) => {
  await prove(
    t,
    'mkdir -p /etc/till /var/log/shop; echo on >/etc/till/till.conf; ln -s /etc/till/till.conf /etc/shop/50.conf',
  )
  await t.after('rm /etc/till/till.conf')
  assert.equal(t.blame('cannot open /etc/shop/50.conf'), ['/etc/till/till.conf named cause'])
})

test('a new file and the line that includes it are one suspect', async (t) => {
  await prove(t, 'true')
  await t.after("cd /etc/shop; echo bad >rules.yml; echo 'include rules.yml' >>shop.conf")
  assert.equal(t.blame(''), ['/etc/shop/shop.conf first-start cause'])
})

test('a quoted flag, or the setting of a new path, decides between edits', async (t) => {
  await prove(t, 'true')
  await t.after(
    "cd /etc/shop; echo 'args -storage' >>extra.conf; echo 'logfile /mnt/a/b' >>shop.conf",
  )
  const findCause = (error, kind) => t.blame(error, { kind }).find((one) => one.endsWith('cause'))
  assert.match(findCause("unknown short flag '-s'", 'bad-config'), 'extra.conf')
  assert.match(findCause("Can't open the log file", 'missing-file'), 'shop.conf')
  assert.is(findCause("Can't open the database", 'missing-file'), undefined)
})

test('a deleted folder is a suspect only if something is missing', async (t) => {
  await prove(t, 'true')
  await t.after('rmdir /var/log/shop')
  assert.equal(t.blame(''), [])
  assert.equal(t.blame('', { kind: 'missing-file', subject: '/var/log/shop/a.log' }), [
    '/var/log/shop named cause',
  ])
})

test('an included pattern is followed to its files, their links, and a new file', async (t) => {
  await prove(
    t,
    `mkdir -p '/srv/my sites' /etc/certs; cd /etc/certs; echo a >1.pem; echo b >1.key; ln -s 1.pem site.pem; ln -s 1.key site.key
echo 'tls /etc/certs/site.pem /etc/certs/site.key;' >'/srv/my sites/küche.conf'
echo 'include "/srv/my sites/*.conf";' >>/etc/shop/shop.conf`,
  )
  await t.after(
    "cd /etc/certs; ln -sf 22.pem site.pem; ln -sf 22.key site.key; echo x >'/srv/my sites/été 2.conf'",
  )
  assert.equal(t.blame('cannot load /etc/certs/site.pem'), [
    '/etc/certs/site.pem named cause',
    '/srv/my sites/été 2.conf first-start',
  ])
  const { id } = t.changes.surveyOf('guest/100').files['/srv/my sites/été 2.conf']
  assert.is(String(t.copies.read(id)), 'x\n')
})

test('a drop-in for all services is a change of each', async (t) => {
  await prove(t, 'true')
  await t.after(
    "cd /etc/systemd/system; mkdir -p service.d; printf '[Service]\\nNice=1\\n' >service.d/all.conf",
  )
  assert.equal(t.blame(''), ['/etc/systemd/system/service.d/all.conf first-start cause'])
})

test('a lost folder in /run is blamed, and is reported until tmpfiles.d names it', async (t) => {
  const listRemade = () =>
    t.changes.surveyor.listRemade('guest/100').map(({ folders }) => folders[0].path)
  await prove(t, "mkdir /run/till; echo 'socket /var/run/till/a.sock' >>/etc/shop/shop.conf")
  await t.after('rmdir /run/till')
  const subject = '/var/run/till/a.sock'
  assert.equal(t.blame('', { kind: 'missing-file', subject }), ['/run/till named cause'])
  assert.equal([t.blame('', { kind: 'no-connection', subject }), listRemade()], [[], []])
  await t.after(
    'mkdir -p /run/till /var/backups/jarvis-kept/1; echo /run/till >/var/backups/jarvis-kept/1/written',
  )
  assert.equal(listRemade(), ['/run/till'])
  await t.after(
    `mkdir -p /etc/tmpfiles.d; echo 'd "/run/till" 0755 0 0 -' >/etc/tmpfiles.d/till.conf`,
  )
  assert.equal(listRemade(), [])
})

test('a rejected edit is not cleared, and stays rejected until a start without the error', async (t) => {
  const listRejected = () =>
    t.changes.surveyor.listRejecting('guest/100').map((one) => one.rejection.path)
  await prove(t, 'echo {} >/etc/shop/start.json')
  assert.equal(listRejected(), [])
  await prove(t, 'echo broken >/etc/shop/start.json')
  assert.equal(listRejected(), ['/etc/shop/start.json'])
  assert.equal(t.blame(''), ['/etc/shop/start.json first-start cause'])
  await t.after('echo [] >/etc/shop/start.json')
  assert.equal(listRejected(), ['/etc/shop/start.json'])
  // The program timeout ends with 137 when it has killed a command.
  await prove(
    t,
    `echo null >/etc/shop/start.json; mv /usr/bin/journalctl /root
    printf '#!/bin/sh\\nexit 137' >/usr/bin/journalctl; chmod +x /usr/bin/journalctl`,
  )
  const afterTimeout = listRejected()
  await t.after('sed -i s/137/1/ /usr/bin/journalctl')
  const afterFailure = listRejected()
  await t.after('mv /root/journalctl /usr/bin')
  assert.equal(afterTimeout, ['/etc/shop/start.json'])
  assert.equal(afterFailure, ['/etc/shop/start.json'])
  assert.equal(listRejected(), [])
})

test('a log that repeats a password of a watched file is masked', async (t) => {
  await t.after("echo 'masterauth Damson4Jelly' >/etc/shop/extra.conf")
  t.insides.examine(() => [{ kind: 'unit', name: 'shop.service' }])
  await t.after(
    'mkdir /var/log/shop; cd /etc/shop; sed -i s/auth/auht/ extra.conf; cp extra.conf /var/log/shop/shop.log',
  )
  const look = JSON.stringify(t.insides.of('guest/100'))
  assert.match(look, 'masterauht ***')
  assert.not.match(look, 'Damson')
})

test('a unit that systemd refuses to load has failed, and was not stopped', async (t) => {
  await t.after(
    'systemctl stop shop; echo ExecStart=/bin/true >>/etc/systemd/system/shop.service; systemctl daemon-reload',
  )
  assert.equal(diagnoseState({ kind: 'unit', name: 'shop.service' }, t.insides.of('guest/100')), {
    reason: 'failed',
  })
})

test('units on a high port, on UDP or without a socket have a record, and a job may end', async (t) => {
  const units = {
    high: ['/usr/lib', "require('net').createServer().listen(61208)"],
    voice: ['/usr/lib', "require('dgram').createSocket('udp4').bind(9987)"],
    bot: ['/etc', "process.on('SIGHUP', () => process.exit()); setInterval(() => {}, 1e6)"],
  }
  for (const [name, [root, code]] of Object.entries(units)) {
    writeFileSync(
      join(t.folder, `${name}.js`),
      `${code}; require('fs').writeFileSync('/run/${name}.up', '')`,
    )
    await t.system.sh(`mkdir /etc/${name}; echo 'a 1' >/etc/${name}/main.conf
printf '[Service]\\nExecStart=/usr/bin/node /mnt/${name}.js\\n[Install]\\nWantedBy=multi-user.target\\n' >${root}/systemd/system/${name}.service
systemctl enable --now ${name}`)
    await until(async () => (await t.system.sh('ls /run')).said.includes(`${name}.up`))
  }
  await t.after()
  await t.after('for name in high voice bot; do echo typo >>/etc/$name/main.conf; done')
  const edited = t.edits().filter(({ items }) => items[0].path.endsWith('/main.conf'))
  assert.equal(edited.flatMap(({ services }) => services).sort(), [
    'bot.service',
    'high.service',
    'voice.service',
  ])

  await t.system.sh('systemctl kill -s HUP bot')
  await until(async () => (await t.system.sh('systemctl is-active bot')).said.includes('inactive'))
  await t.after()
  assert.not.ok(t.insides.of('guest/100').endedUnits.some(({ name }) => name === 'bot.service'))
})

test.run()
