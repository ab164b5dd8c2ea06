/** What a backup is blamed for if the boot of its copy stalls. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../../lib/base/clock.ts'
import { tryOut } from '../../../../lib/jobs/backups/copies/try-out.ts'
import { fakeClock } from '../../../support/clock.ts'

const test = suite('a copy whose boot stalls')

/** Returns the error for a copy that never answers, and reads its disk for `readsMs`. */
const tryStalling = async (readsMs: number) => {
  const clock = fakeClock()
  const copy = { kind: 'lxc', node: 'pve', vmid: 999 }
  const resources = async () => ({
    guests: [{ ...copy, diskread: 2 ** 10 * Math.min(clock.monotonic(), readsMs) }],
  })
  const proxmox = {
    cluster: { resources },
    guests: { status: async () => ({ status: 'running' }) },
  }
  const ssh = { exec: async () => ({ code: null, stdout: '' }) }
  const step = { signal: new AbortController().signal, report() {}, log() {} }
  const tried = tryOut({ clock, proxmox, ssh }, step, copy, [], { ref: copy }).catch((e) => e)
  await clock.advance(minutes(40))
  return tried
}

test('it fails its backup after five minutes of standstill', async () => {
  assert.is((await tryStalling(minutes(23))).code, 'bad-backup')
})

test('it gets no verdict if its 30 minutes are up before that', async () => {
  const { code, message } = await tryStalling(minutes(27))
  assert.is(code, undefined)
  assert.match(message, 'still starting after 30 minutes')
})

test.run()
