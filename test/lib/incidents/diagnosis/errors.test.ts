/** The logs of real applications that failed to start go through the real script, and decide the flaw. */
import { execFileSync } from 'node:child_process'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LOGS } from '../../../../lib/cluster/inside/log-script.ts'
import { parseServices } from '../../../../lib/cluster/inside/parse-services.ts'
import { findError } from '../../../../lib/incidents/diagnosis/errors/decisive-line.ts'
import { classifyLine } from '../../../../lib/incidents/diagnosis/errors/flaws.ts'
import { findSubject } from '../../../../lib/incidents/diagnosis/errors/log-text.ts'
import { recorded } from '../../../support/recordings.ts'

const test = suite('the decisive line')

const SCRIPT = `${LOGS}
journalctl() { case $* in *--unit=*) printf %s "$JOURNAL"; esac; }
journal app.service; printf %s "$FILE" | log_file "$1" -`

/** `passedS`: when the check last passed, in seconds after the last line. */
const read = (JOURNAL, { FILE = '', result = 'exit-code', passedS = -60, facts = {} } = {}) => {
  const now = Math.ceil(Number(JOURNAL.match(/^\d+\.\d+/gm).at(-1)))
  const env = { PATH: process.env.PATH, JOURNAL, FILE }
  const said = execFileSync('sh', ['-c', SCRIPT, 'sh', `${now}`], { env, encoding: 'utf8' })
  const text = `now ${now}\nservice unit:app.service\nprocesses 0 0 0 0 0\n${said}`
  const [service] = parseServices(text, now * 1000, () => true).services
  const ports = [{ port: 80, owner: { kind: 'unit', name: 'other.service' } }]
  const inside = { at: now * 1000, ports, units: [{ name: 'app.service', end: { result } }] }
  return findError({ ...service, ...facts }, inside, (now + passedS) * 1000)
}

const WITH_FILE = ['mosquitto-missing-file', 'redis-corrupt-dump']

for (const [name, kind, subject, quote] of [
  ['caddy-port-taken', 'port-taken', /^80$/, 'address already in use'],
  ['caddy-typo', 'bad-config', /^.etc.caddy.Caddyfile:\d+$/, 'reverse_prxy'],
  ['homeassistant-broken-venv', 'missing-program', /python3$/, 'No such file'],
  ['mariadb-typo', 'bad-config', /^$/, 'innodb_bufer_pool_size'],
  ['mosquitto-missing-file', 'missing-file', /^.etc.mosquitto.passwd$/, 'Unable to open'],
  ['missing-working-directory', 'missing-file', /^$/, 'working directory'],
  ['nodered-typo', 'bad-config', /settings\.js/, 'SyntaxError'],
  ['prometheus-permissions', 'denied', /^.var.lib.prometheus/, 'permission denied'],
  ['prometheus-typo', 'bad-config', /prometheus\.yml$/, 'scrape_intervall'],
  ['redis-corrupt-dump', 'damaged-data', /^$|dump\.rdb/, /Short read|Unexpected EOF/],
  ['stale-pid-file', 'stale-lock', /server\.pid$/, 'already running'],
  ['syncthing-port-taken', 'port-taken', /^8384$/, 'address already in use'],
])
  test(`${name} is ${kind}`, () => {
    const FILE = WITH_FILE.includes(name) ? recorded(`failed-starts/${name}-file`) : ''
    const { flaw, lines } = read(recorded(`failed-starts/${name}`), { FILE })
    assert.is(flaw.kind, kind)
    assert.match(flaw.subject ?? '', subject)
    assert.match(lines.join(), quote)
  })

test('the unit that holds the port is named', () => {
  assert.is(read(recorded('failed-starts/caddy-port-taken')).flaw.holder, 'other.service')
})

test('a service that was killed is not explained by what it logged while it worked', () => {
  assert.is(
    read(recorded('failed-starts/caddy-typo'), { result: 'signal', passedS: 60 }),
    undefined,
  )
})

const toJournal = (at, lines) => lines.map((line) => `${at}.0 host app[7]: ${line}\n`).join('')

test('an error that the good start logged too gives way to the new one', () => {
  const usual = 'ERROR: cannot read /etc/app/extra.conf: permission denied'
  const log = toJournal(1000, [usual]) + toJournal(9000, [usual, 'the licence check failed'])
  assert.equal(read(log), {
    around: ['the licence check failed'],
    lines: ['the licence check failed'],
    flaw: { kind: 'other' },
  })
})

const FIRST_TYPO = toJournal(9000, ['[emerg] unknown directive "lisen" in /etc/app/a.conf:3'])
const TWO_TYPOS = FIRST_TYPO + toJournal(9004, ['unknown directive "rot" in /etc/app/a.conf:40'])

test('the error of the last run replaces that of the run before', () => {
  const { lines, flaw } = read(TWO_TYPOS, { facts: { startedAt: 9_004_000 } })
  assert.equal(lines, ['unknown directive "rot" in /etc/app/a.conf:40'])
  assert.is(flaw.subject, '/etc/app/a.conf:40')
})

test('in the middle of a run of a loop, the last whole run counts', () => {
  const crashes = [{ at: 9_000_100 }, { at: 9_004_100 }]
  const facts = { startedAt: 9_005_000, processes: { count: 1 }, crashes }
  assert.is(read(TWO_TYPOS, { facts }).flaw.subject, '/etc/app/a.conf:40')
})

test('a last run without an error leaves the error of the run before', () => {
  const log = FIRST_TYPO + toJournal(9004, ['warning: cannot set the locale'])
  assert.is(read(log, { facts: { startedAt: 9_004_000 } }).flaw.subject, '/etc/app/a.conf:3')
})

test('a warning of its start does not explain why a service was killed soon after', () => {
  const [goodRun] = recorded('failed-starts/caddy-typo').split(/^.*shutting down apps/m)
  assert.is(read(goodRun, { result: 'signal', passedS: 5 }), undefined)
})

test('without any word of error, the last new lines are quoted', () => {
  const log =
    toJournal(1000, ['hello', 'bye']) + toJournal(9000, ['hello', 'pool size is 0', 'bye'])
  assert.equal(read(log).lines, ['pool size is 0'])
})

test('the last words of a clean stop are not quoted for a start that has logged nothing', () => {
  const log = toJournal(9000, ['[info] Stopping flows', '[info] Stopped flows'])
  assert.is(read(log, { facts: { startedAt: 9_000_900 } }), undefined)
})

test('JSON, colours and passwords do not reach the quote', () => {
  const line =
    '\u001b[31m{"level":"error","msg":"cannot use postgres://app:Quince7@db/app","token":"Damson4"}'
  assert.match(read(toJournal(9000, [line])).lines[0], /^cannot use postgres:..app:\*+@db.app$/)
})

test('the login of a check is no error of the database', () => {
  assert.is(read(toJournal(9000, ["[Warning] Access denied for user ''@'pve'"])), undefined)
})

test('the module that Perl lacks is the subject, and not the first folder that it has searched', () => {
  const line =
    "Can't locate PVE/API2Client.pm in @INC (you may need to install the PVE::API2Client module) (@INC entries checked: /etc/perl /usr/share/perl5) at /usr/local/bin/proxmox line 3."
  assert.is(findSubject(line, 'missing-program'), 'PVE/API2Client.pm')
})

test('a program that cannot be started for lack of processes is not missing', () => {
  const classify = (why: string) =>
    classifyLine(`caddy.service: Failed at step EXEC spawning /usr/bin/caddy: ${why}`)
  assert.is(classify('Resource temporarily unavailable'), undefined)
  assert.is(classify('No such file or directory'), 'missing-program')
})

test.run()
