import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, minutes } from '../../../lib/base/clock.ts'
import { createGuestUpdates } from '../../../lib/cluster/guest-updates.ts'
import type { GuestState } from '../../../lib/cluster/state/types.ts'
import { GiB } from './fake-cluster.ts'

const waiting = suite('waiting updates of a container')
const stdout = 'Auflistung…\ncurl/stable 8.14 amd64 [aktualisierbar von: 8.13]\n'

const open = (changes: Partial<GuestState> = {}) => {
  const guest = {
    vmid: 303,
    kind: 'lxc',
    condition: 'running',
    memory: { used: 0, total: GiB },
    ...changes,
  } as GuestState
  const world = { now: days(1), code: 0 }
  const updates = createGuestUpdates({
    clock: { now: () => world.now },
    log: { debug() {} },
    snapshot: () => ({ guests: [guest] }),
    ssh: { exec: async () => ({ stdout, code: world.code, lost: false, timedOut: false }) },
  })
  const after = async (passed: number) => {
    world.now += minutes(passed)
    await updates.readDue()
    return updates.of(303)
  }
  return { world, after }
}

waiting('are counted once an hour, and are unknown when apt fails', async () => {
  const { world, after } = open()
  assert.is(await after(0), 1)
  world.code = 127
  assert.is(await after(59), 1)
  assert.is(await after(2), undefined)
})

waiting('are not counted where running apt could fail or harm', async () => {
  const cases: Partial<GuestState>[] = [
    { kind: 'qemu' },
    { condition: 'unknown' },
    { lock: 'backup' },
    { memory: { used: 0.9 * GiB, total: GiB } },
  ]
  for (const guest of cases) assert.is(await open(guest).after(0), undefined)
})

waiting.run()
