/** Which printed commands are buttons, and what they call. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { targetOf } from '../../../lib/incidents/problems/manual.ts'
import { kindInfo, kinds, type ProblemKind } from '../../../lib/incidents/problems/registry.ts'
import type { Finding } from '../../../lib/incidents/problems/types.ts'
import { createCommandPolicy } from '../../../lib/safety/commands/command-policy.ts'
import { toolNamed } from '../../../lib/tools/registry.ts'
import { callFor } from '../../../routes/incidents/command-calls.ts'
import { calmEvening } from '../../support/snapshots.ts'

const snapshot = calmEvening()
const shell = createCommandPolicy()

const callsOf = (kind: ProblemKind, object: string, more: Partial<Finding> = {}) => {
  const target = targetOf(
    { object, name: '', says: '', severity: 'warn', evidence: [], ...more },
    snapshot,
  )
  const { commands, on = target.node } = kindInfo(kind).manual(target)
  return commands.map(([, line]) => callFor(line, on, target, shell))
}
const toolsOf = (...given: Parameters<typeof callsOf>) =>
  callsOf(...given).map((call) => call?.tool)

const GUESTS = ['guest/100', 'guest/300']
const OBJECTS: Record<string, string[]> = {
  guest: GUESTS,
  backup: GUESTS,
  check: GUESTS,
  replication: GUESTS,
  storage: ['storage/pve/local'],
  container: ['container/docker/web'],
  pbs: ['backup-server/pbs/store'],
}

const detailFor = (kind: string): string => {
  if (kind === 'backup.stalled') return 'UPID:pve:00001234:00005678:65000000:vzdump:100:root@pam:'
  if (kind.startsWith('replication')) return '100-0'
  return /filesystem|mount|share/.test(kind) ? '/mnt/data' : 'sda'
}

test('each tool takes the arguments of its button, and no placeholder is among them', () => {
  for (const kind of kinds)
    for (const object of OBJECTS[kind.split('.')[0]!] ?? ['node/pve'])
      for (const cause of [undefined, 'unreachable', 'openrc', 'inodes', 'acme'])
        for (const call of callsOf(kind, object, { cause, detail: detailFor(kind) })) {
          if (!call) continue
          toolNamed(call.tool)!.parse(call.args)
          assert.not.match(
            JSON.stringify(call.args),
            /STORAGE|DISK|VOLUME|JOB|ifreload|nesting|firewall\/options/,
          )
        }
})

test('a dedicated tool comes before the shell', () => {
  const detail = 'web'
  assert.equal(toolsOf('guest.unit-failed', 'guest/100', { detail }), [
    'guest_log',
    'guest_unit_restart',
    'guest_command',
  ])
  assert.equal(toolsOf('container.unhealthy', 'container/pve/web'), [
    'docker_logs',
    'docker_restart',
  ])
})

test('a change that is not listed stays text, even if it can be undone', () => {
  const finding = {
    object: 'node/pve',
    name: '',
    says: '',
    severity: 'warn' as const,
    evidence: [],
  }
  const callOf = (line: string) => callFor(line, 'pve', targetOf(finding, snapshot), shell)
  const change = 'qm snapshot 100 before'
  assert.is(shell.judge(change, 'node').tier, 'YELLOW')
  assert.is(callOf(change), undefined)
  assert.is(callOf('qm listsnapshot 100')?.isReading, true)
})

test('a backup server with the name of a node is not that node', () => {
  assert.equal(toolsOf('pbs.unreachable', 'backup-server/pve'), [undefined, undefined])
})

test('a name stays one argument, may be in capitals, and is never an option or empty', () => {
  const importOf = (detail: string) =>
    callsOf('pool.missing', 'node/pve', { detail })[1]?.args.command
  assert.equal(['TANK', 'my pool', '-a', ''].map(importOf), [
    'zpool import TANK',
    "zpool import 'my pool'",
    undefined,
    undefined,
  ])
})

test('a mount that containers use is left to its repair, which also reboots them', () => {
  assert.is(toolsOf('mount.failed', 'node/pve', { detail: '/mnt/a' })[1], 'mount_start')
  assert.is(toolsOf('mount.failed', 'node/pve', { detail: '/mnt/a', guests: [300] })[1], undefined)
})

test.run()
