import * as assert from 'uvu/assert'
import { loopback } from '../../../lab/network.ts'
import { pbsFaults } from '../../../lab/pbs/faults.ts'
import { addPbsStorage } from '../../../lab/pbs/storage.ts'
import { createPbsWorld } from '../../../lab/pbs/world.ts'
import { systemClock } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { openLab } from '../../support/test-lab.ts'
import { suite } from '../../support/uvu.ts'

const test = suite('single files in the demo')
const pbs = createPbsWorld(() => Math.floor(Date.now() / 1000))
let jarvis: TestJarvis
let volid: string

const download = (path: string) =>
  jarvis.get(paths.backupDownload(302, volid, btoa(`/root.pxar.didx/${path}`)), 'alice')

test.before(async () => {
  const lab = await openLab({ clock: systemClock, network: loopback })
  addPbsStorage(lab.world, pbs)
  volid = lab.world.storage('pbs')!.volumes[0]!.volid
  jarvis = await openTestJarvis({ lab })
})
test.after(() => jarvis.close())

test('the backups of a guest lead to its files, and to a folder as zip', async () => {
  const backups = await (await jarvis.get('/backups/302', 'alice', 'text/html')).text()
  assert.match(backups, paths.backupFiles(302, volid))
  const { files } = await (await jarvis.get(paths.backupFiles(302, volid), 'alice')).json()
  assert.is(files[0].name, 'root.pxar.didx')
  assert.is(await (await download('etc/hostname')).text(), 'adguard\n')
  assert.match(await (await download('etc')).text(), /^PK.*etc\/network\/interfaces/s)
  const unnamed = await jarvis.get(paths.backupFiles(302), 'alice', 'text/html')
  assert.is(unnamed.headers.get('location'), '/backups/302')
})

test('a damaged chunk on the server shows in the cluster, and breaks the download', async () => {
  pbsFaults(pbs)['pbs-verify-fails']!.on('')
  assert.match(await (await jarvis.get('/backups/302', 'alice', 'text/plain')).text(), 'corrupt')
  const cut = await download('etc/hostname')
  assert.match(await cut.text().catch(String), 'ended the download early')
})

test.run()
