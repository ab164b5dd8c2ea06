/** Puts code back from a snapshot, in a real shell with real mounts. The modules of Proxmox are the stand-ins of the test bed. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { baselineKind } from '../../../../lib/jobs/trials/baseline/kind.ts'
import { fetchFromSnapshot } from '../../../../lib/jobs/trials/baseline/snapshot.ts'
import { TAKE_BASELINE } from '../../../../lib/jobs/versions/baseline-script.ts'
import { openBaselineRoot } from '../../../support/baseline-root.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding(
  'a snapshot as a source',
  process.getuid?.() === 0 ? missing('perl') : 'root',
)

const MODULES = join(import.meta.dirname, '../../../apps/scripts/PVE')
const SNAPSHOT = '/tmp/bed/101@good/root'
const PATHS = ['/opt/tool/bin/tool', '/opt/tool/lib']
const TOOL = `umask 022; mkdir -p /opt/tool/bin /opt/tool/lib; cd /opt/tool
  for name in bin/tool 'lib/ü b.py' lib/-c.py notes.txt; do seq 50 >"$name"; done; chmod 755 bin/tool; ln lib/-c.py lib/d.py
  find . -exec touch -d '1 day ago' {} +`

let root: ReturnType<typeof openBaselineRoot>
let logged: string[]
const sh = (script: string, ...args: string[]): string => root.sh(script, ...args)
const describe = (): string =>
  sh(`find /opt/tool -printf '%p %y %m %U:%G\\n' -type f -exec md5sum {} + | sort`)
const listLeftovers = (): string => sh('cat /tmp/left; ls -d /tmp/bed/*.active')

const ON_NODE =
  'ln -s /tmp/bed /run/bed; PATH=/applets:$PATH PERL5LIB=/tmp "$@"; ls -d /run/jarvis-snap* >>/tmp/left'
const since = Math.floor(Date.now() / 1000) - 600
const run = {
  changes: [],
  services: { timeZone: 'UTC' },
  site: {
    clock: { now: Date.now },
    changes: {
      surveyOf: () => undefined,
      snapshotsOf: () => [{ name: 'good', at: Date.now() - 3_600_000 }],
      versions: { dataOf: () => ({}) },
      surveyor: { comparisons: { of: () => ({ since }), expire: () => {} } },
    },
    insideOf: () => undefined,
    ssh: { exec: async (_, words) => ({ stdout: sh(ON_NODE, ...words) }) },
  },
  guest: { label: '101 tool', ref: { kind: 'lxc', node: 'pve', vmid: 101 }, mark: {} },
  folder: '/var/backups/job',
  step: { report: (line) => logged.push(line), log: (line) => logged.push(line) },
  findBackups: async () => [],
}
const plan = (more = {}) => baselineKind.plan({ ...run, differences: PATHS, ...more })
const toRule = (work: Promise<unknown>) =>
  work.then(
    () => 'none',
    (error) => error.details?.rule ?? error.message,
  )

let sound: string
test.before.each(() => {
  root = openBaselineRoot()
  logged = []
  const write = 'mkdir -p "$(dirname "$1")"; printf %s "$2" >"$1"; chmod 755 "$1"'
  for (const name of readdirSync(MODULES, { recursive: true, encoding: 'utf8' }))
    if (name.endsWith('.pm'))
      sh(write, `/tmp/PVE/${name}`, readFileSync(join(MODULES, name), 'utf8'))
  sh(write, '/applets/lxc-attach', '#!/bin/sh\nshift 6; cd /; exec "$@"')
  // The node sees the files of an unprivileged container under other numbers.
  sh(`${TOOL}; mkdir -p ${SNAPSHOT}; cp -a /opt ${SNAPSHOT}; chown -R 100000:100000 ${SNAPSHOT}`)
  sh(TAKE_BASELINE, 'take', '')
  sound = describe()
  sh('cd /opt/tool; rm -r lib; : >bin/tool')
})
test.after.each(() => root.close())

test('code comes back with its owner and mode, and nothing stays active', async () => {
  const { part, summary } = await plan()
  assert.match(summary, /It reads the snapshot good of .*, and takes only /)
  await baselineKind.keep(run, part)
  assert.is(listLeftovers(), '')
  await baselineKind.change(run, part)
  assert.is(describe(), sound)
})

test('data, a node and a request for a backup get nothing from a snapshot', async () => {
  sh('rm /opt/tool/notes.txt')
  assert.is(await toRule(plan({ differences: ['/opt/tool/notes.txt'] })), 'no-source')
  assert.is(await toRule(plan({ backup: 'local:backup/other' })), 'no-source')
  const guest = { ...run.guest, ref: { kind: 'node', node: 'pve' } }
  assert.is(await toRule(plan({ guest })), 'no-source')
})

for (const [name, script, rule] of [
  ['has another version', `touch ${SNAPSHOT}/opt/tool/lib/d.py`, 'not-in-backup'],
  ['lacks a path', `rm -r ${SNAPSHOT}/opt/tool/lib`, 'unread-snapshot'],
  ['cannot be mounted', `rm -r ${SNAPSHOT}`, 'unread-snapshot'],
  ['is gone', 'rm -r /tmp/bed/*', 'unread-snapshot'],
  ['belongs to a locked container', ': >/tmp/bed/101.lock', 'unread-snapshot'],
  [
    'has a link to a folder of the node',
    `mv ${SNAPSHOT}/opt /tmp/of-node; ln -s /tmp/of-node ${SNAPSHOT}/opt`,
    'unread-snapshot',
  ],
])
  test(`a snapshot that ${name} changes nothing, and the backup is next`, async () => {
    const { part } = await plan()
    const damaged = describe()
    sh(script!)
    assert.is(await toRule(baselineKind.keep(run, part)), rule)
    await toRule(baselineKind.keep(run, { ...part, backup: { volid: 'local:a', args: PATHS } }))
    assert.is(logged.at(-1), 'takes the program from the backup')
    assert.is(describe() + listLeftovers(), damaged)
  })

test('a snapshot that stays active ends the job, and so does a disk without room', async () => {
  const { part } = await plan()
  const withBackup = { ...part, backup: { volid: 'local:a', args: PATHS } }
  sh(`truncate -s 1G ${SNAPSHOT}/opt/tool/lib/large.py`)
  assert.is(await toRule(fetchFromSnapshot(run, 'good', PATHS)), 'no-room')
  assert.is(listLeftovers(), '')
  sh(`rm ${SNAPSHOT}/opt/tool/lib/large.py; mkdir -p /tmp/bed/101.active/held`)
  assert.is(await toRule(baselineKind.keep(run, withBackup)), 'still-active')
})

test.run()
