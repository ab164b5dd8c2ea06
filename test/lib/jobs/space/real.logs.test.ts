/** Growing logs and crowded folders, in a Debian with real systemd. */
import * as assert from 'uvu/assert'
import { runAt } from '../../../../lib/jobs/space/disk.ts'
import { EMPTY_LOG, offerGrowingLogs } from '../../../../lib/jobs/space/growing-logs.ts'
import { MOST_FILES } from '../../../../lib/jobs/space/scripts.ts'
import { suiteNeeding } from '../../../support/requirements.ts'
import { newFolder } from '../../../support/start-jarvis.ts'
import { bootSystem, noSystemd } from '../../../support/systemd.ts'

const real = suiteNeeding('logs and inodes with real programs', noSystemd())

let system: Awaited<ReturnType<typeof bootSystem>>
const quote = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`
const exec = async (_node: string, words: string[]) => {
  const { said } = await system.sh(words.map(quote).join(' '))
  return { stdout: said, stderr: said }
}
const site = { ssh: { exec } }
const disk = { node: 'pve', mount: '/srv' }

real.before(async () => {
  system = await bootSystem(newFolder())
  await system.sh('mount -t tmpfs -o size=20m none /srv')
})
real.after(() => system.close())

real('only a text log that is being written is emptied, and its writer restarts', async () => {
  await system.sh(`cd /srv
for name in 'my app' 000003 read quiet closed; do seq 300000 >"$name.log"; done
touch -d yesterday quiet.log; cat /dev/zero >tc.log
systemd-run -u writer -p Type=forking -p WorkingDirectory=/srv sh -c 'exec 3>>"my app.log" 4>>000003.log 5<read.log 6>>quiet.log 7>>tc.log; sleep 999 &'`)
  const readRun = async () => (await system.sh('systemctl show -P InvocationID writer')).said
  const firstRun = await readRun()
  const { items } = await offerGrowingLogs(site, disk)
  assert.is(items.length, 1)
  assert.match(items[0].title, '/srv/my app.log')
  assert.match(items[0].caution, 'restarts writer.service')
  const empty = (ids: string[]) => runAt(site, disk, EMPTY_LOG, ['/srv', ...ids]).catch(String)
  assert.match(await empty([items[0].ids[0], 'cron.service']), 'no longer writes')
  assert.match(await empty(items[0].ids), '== end')
  assert.is((await system.sh('seq 299801 300000 | cmp - "/srv/my app.log"')).code, 0)
  assert.is.not(await readRun(), firstRun)
  assert.match(await empty(items[0].ids), 'no longer writes')
})

real('the files of a cache count together', async () => {
  await system.sh(`cd /srv; mkdir -p mail cache/0a cache/ff
for folder in mail cache/0a cache/ff; do seq -f "$folder/file%g" 50 | xargs touch; done`)
  assert.match(await runAt(site, disk, MOST_FILES, ['/srv']), /^102 \.\/cache$/m)
})

real.run()
