/** No dead ends: every kind of problem has commands, and a runbook or the reason why it has none. */
import { execFileSync } from 'node:child_process'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { placeInProxmox, sh, targetOf } from '../../../../lib/incidents/problems/manual.ts'
import { kindInfo, kinds } from '../../../../lib/incidents/problems/registry.ts'
import type { Finding } from '../../../../lib/incidents/problems/types.ts'
import { calmEvening } from '../../../support/snapshots.ts'

const snapshot = calmEvening()
const vm = snapshot.guests.find(({ kind }) => kind === 'qemu')!
const container = snapshot.guests.find(({ kind }) => kind === 'lxc')!

const on = (object: string, more?: Partial<Finding>): Finding => ({
  ...{ object, name: 'it', says: 'fails', severity: 'warn', evidence: [], detail: 'x' },
  ...more,
})

/** The objects that a kind can be about, where its first word does not tell. */
const objects: Record<string, string[]> = {
  guest: [`guest/${vm.vmid}`, `guest/${container.vmid}`],
  storage: [`storage/${snapshot.storages[0]!.id}`],
  container: ['container/docker/web'],
  replication: [`guest/${vm.vmid}`, 'guest/999'],
  backup: [`guest/${vm.vmid}`, 'node/pve'],
  cluster: ['cluster'],
  clock: ['node/pve', 'jarvis'],
  check: ['check/photos'],
}

const cases = kinds.flatMap((kind) =>
  (objects[kind.split('.')[0]!] ?? ['node/pve']).flatMap((object) =>
    [undefined, 'unreachable'].map((cause) => ({ kind, ...on(object, { cause }) })),
  ),
)

test('every kind has commands, and says why wherever its runbook does not apply', () => {
  for (const problem of cases) {
    const { repair, manual } = kindInfo(problem.kind)
    const { why, commands } = manual(targetOf(problem, snapshot))
    const about = `${problem.kind} on ${problem.object}`
    assert.ok(commands.length > 0, `${about} has no command`)
    if (!repair?.steps(problem, { snapshot, problems: [problem] }))
      assert.match(why ?? '', /^[A-Z].*\.$/, `${about} has neither a runbook nor a reason`)
  }
})

test('a shell can parse every command, whatever the names are', () => {
  const lines = cases.flatMap((problem) =>
    kindInfo(problem.kind)
      .manual(targetOf({ ...problem, detail: `it's ) "odd` }, snapshot))
      .commands.map(([, command]) => command),
  )
  for (const line of lines) assert.not.match(line, /undefined|\[object|\n/)
  execFileSync('sh', ['-n'], { input: lines.join('\n') })
})

test('each value is one word of the command', () => {
  const words = ["it's", 'a b', '$(echo no)', '`echo no`', '*', '']
  const printed = words.map((word) => String(execFileSync('sh', ['-c', sh`printf [%s] ${word}`])))
  assert.equal(
    printed,
    words.map((word) => `[${word}]`),
  )
})

test('links name the object, and the tab in the field of its type', () => {
  const hash = (tab: Parameters<typeof placeInProxmox>[0], object: string) =>
    placeInProxmox(tab, targetOf(on(object), snapshot)).hash
  assert.is(hash('node/zfs', 'node/pve'), '#v1:0:=node%2Fpve:4:=zfs::::::')
  assert.is(hash('dc/ha', 'cluster'), '#v1:0:=root:4:::::::=ha')
  assert.is(
    hash('guest/hardware', `guest/${vm.vmid}`),
    `#v1:0:=qemu%2F${vm.vmid}:4:::::=hardware::`,
  )
  assert.is(
    hash('guest/hardware', `guest/${container.vmid}`),
    `#v1:0:=lxc%2F${container.vmid}:4::::::=resources:`,
  )
})

test.run()
