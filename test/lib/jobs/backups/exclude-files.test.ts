/** The search for .pxarexclude files, and what the page Backups makes of it. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { addPbsStorage } from '../../../../lab/pbs/storage.ts'
import { createPbsWorld } from '../../../../lab/pbs/world.ts'
import { pbsVolume } from '../../../../lab/world/volumes.ts'
import { FIND_EXCLUDE_FILES } from '../../../../lib/jobs/backups/exclude-files.ts'
import { runJob } from '../../../support/run-job.ts'
import { openTestJarvis } from '../../../support/test-jarvis.ts'
import { openLab } from '../../../support/test-lab.ts'
import { until } from '../../../support/until.ts'

test('only a file with a pattern that excludes is found', () => {
  const root = mkdtempSync(join(tmpdir(), 'jarvis-exclude-'))
  const texts = { 'my photos': '# Too large\n*\n', empty: '', mild: '# Nothing\n\n!keep\n' }
  for (const [name, text] of Object.entries(texts)) {
    mkdirSync(join(root, name))
    writeFileSync(join(root, name, '.pxarexclude'), text)
  }
  const output = execFileSync('sh', ['-c', FIND_EXCLUDE_FILES, 'sh', root], { encoding: 'utf8' })
  rmSync(root, { recursive: true })
  assert.is(output, `${root}/my photos/.pxarexclude\nend\n`)
})

test('a backup on a backup server gets no Yes beside such a file', async () => {
  const lab = await openLab({ ssh: true })
  const guest = lab.world.guest(302)
  addPbsStorage(
    lab.world,
    createPbsWorld(() => Math.floor(lab.world.now() / 1000)),
  )
  lab.world.storage('pbs').volumes.push(pbsVolume('pbs', guest, lab.world.now()))
  const jarvis = await openTestJarvis({ lab, ssh: true, inside: true })
  try {
    const { checks, sites } = jarvis.services
    const definition = { name: 'web', http: `http://${guest.net.ip}/`, guest: '302' }
    checks.add([{ definition: { ...definition, everySeconds: 60, timeoutSeconds: 10 } }], 'test')
    await sites.home.insides.look('guest/302')
    await checks.runNow('web')
    await until(() => jarvis.inventory.isComplete() && jarvis.cluster.snapshot().backups.length > 0)
    const testAndRead = async () => {
      await runJob(jarvis, 'backup_test', { vmid: 302 })
      const { guests } = await (await jarvis.get('/backups')).json()
      return guests.find(({ vmid }) => vmid === 302)
    }
    assert.match((await testAndRead()).restorable.text, /^Yes, from .* on pbs/)
    const files = { ...guest.data?.files, '/srv/.pxarexclude': { text: '*', at: 0 } }
    guest.data = { ...guest.data, files }
    const { restorable, leftOut } = await testAndRead()
    assert.match(restorable.text, /^Partly.* leaves out what \/srv\/\.pxarexclude lists/)
    assert.equal(leftOut, ['what /srv/.pxarexclude lists'])
  } finally {
    await jarvis.close()
  }
})

test.run()
