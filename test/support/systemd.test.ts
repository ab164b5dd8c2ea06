/** Test files boot their systems side by side. */
import { rmSync } from 'node:fs'
import * as assert from 'uvu/assert'
import { suiteNeeding } from './requirements.ts'
import { newFolder } from './start-jarvis.ts'
import { bootSystem, noSystemd } from './systemd.ts'

const test = suiteNeeding('booted systems', noSystemd())

test('two systems share no cgroup, and one ends although a unit never stops', async () => {
  const folder = newFolder()
  const systems = await Promise.all([bootSystem(folder), bootSystem(folder)])
  try {
    for (const { sh } of systems)
      await sh(
        'systemd-run -u shop -p KillSignal=CONT -p TimeoutStopSec=infinity tail -f /dev/null',
      )
    const { said } = await systems[0].sh(
      'cat "$(findmnt -nft cgroup2 -o TARGET)/system.slice/shop.service/cgroup.procs"',
    )
    assert.match(said, /^[1-9]\d*$/)
  } finally {
    await Promise.all(systems.map(({ close }) => close()))
    rmSync(folder, { recursive: true })
  }
})

test.run()
