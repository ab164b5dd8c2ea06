/** The way back to old images beside a database, with real Docker. The tests build on each other. */
import * as assert from 'uvu/assert'
import { minutes, systemClock } from '../../../../lib/base/clock.ts'
import { newRunName } from '../../../../lib/jobs/steps/detached.ts'
import { START, startContainers } from '../../../../lib/jobs/steps/start-containers.ts'
import {
  pullImages,
  recreate,
  recreationBy,
  removeImages,
} from '../../../../lib/jobs/updates/images/images.ts'
import { recreateOld, whyNotOldImages } from '../../../../lib/jobs/updates/images/old-images.ts'
import { loneStep } from '../../../support/job-step.ts'
import { noDocker, startDocker } from '../../../support/real-docker.ts'
import { suiteNeeding } from '../../../support/requirements.ts'
import { until } from '../../../support/until.ts'

const real = suiteNeeding('old images with real Docker', noDocker())
const AT = '127.0.0.1:5001'

let docker: Awaited<ReturnType<typeof startDocker>>
const proven = async () => {}
const version = () => docker.sh('docker exec photos-web-1 busybox cut -d ";" -f 1 /start')
const whyNot = (update) => whyNotOldImages({ ...docker, label: 'it' }, update)
const goBack = (update) => recreateOld(docker.site, loneStep(), docker.ref, update, proven)
const addRow = (container, row) =>
  docker.sh(`docker exec ${container} sh -c 'echo ${row} >>/data/rows'`)
const rowsOf = (container) => docker.sh(`echo $(docker exec ${container} busybox cat /data/rows)`)

const updateTo = async (number) => {
  await docker.sh(`publish photos ': ${number}'`)
  const [run, saved] = [newRunName(), {}]
  const step = { ...loneStep(), save: (data) => Object.assign(saved, data) }
  const packages = await pullImages(docker.site, loneStep(), docker.ref, 'it')
  assert.is(await recreate(docker.site, step, docker.ref, { run, packages }, proven), undefined)
  return { run, packages, ...recreationBy({ savedBy: () => saved }, '') }
}

real.before(async () => {
  docker = await startDocker()
  await docker.sh(`publish photos ': 1'; publish db ': db'; mkdir photos db; echo KEY=1 >photos/web.env
echo '{ services: { web: { image: "${AT}/photos", network_mode: none, env_file: web.env, volumes: ["data:/data"] } }, volumes: { data: {} } }' >photos/compose.yaml
echo '{ services: { sql: { image: "${AT}/db", network_mode: none, volumes: ["data:/data"] } }, volumes: { data: {} } }' >db/compose.yaml
for project in photos db; do (cd $project; docker compose up -d); done`)
})
real.after(() => docker?.close())

real('only the updated project goes back, and all rows written since stay', async () => {
  await addRow('db-sql-1', 1)
  const update = await updateTo(2)
  assert.equal([update.canGoBack, update.members], [true, ['photos-web-1']])
  await addRow('db-sql-1', 2)
  await addRow('photos-web-1', 'migrated')
  const runOfDb = () => docker.sh(`docker inspect --format '{{.ID}} {{.State.StartedAt}}' db-sql-1`)
  const before = await runOfDb()
  assert.is(await whyNot(update), undefined)
  await docker.sh('docker kill photos-web-1')
  assert.is(await goBack(update), undefined)
  assert.equal(
    [await version(), await rowsOf('db-sql-1'), await rowsOf('photos-web-1'), await runOfDb()],
    [': 1', '1 2', 'migrated', before],
  )
  assert.not.match(await docker.sh('cd photos; docker compose up -d 2>&1'), 'Recreate')
})

real('it refuses after an edit, a later update or the loss of the old image', async () => {
  const update = await updateTo(3)
  await docker.sh('echo KEY=2 >photos/web.env')
  assert.match(await whyNot(update), /project in \S+\/photos have been edited/)
  assert.match(await goBack(update), 'have been edited')
  await docker.sh('echo KEY=1 >photos/web.env')
  assert.is(await whyNot(update), undefined)

  await removeImages(docker.site, docker.ref, update.packages, 'old')
  assert.match(await whyNot(update), /old image of \S+photos has been deleted/)
  assert.match(await goBack(update), 'has been deleted')
  assert.is(await version(), ': 3')

  const later = await updateTo(4)
  assert.match(await whyNot(update), 'has got another image')
  await docker.sh('echo "# a note" >>photos/compose.yaml')
  assert.match(await whyNot(later), 'compose.yaml has been edited')
  await docker.sh('docker rm -f photos-web-1')
  assert.match(await whyNot(later), 'has been removed')
})

real('a container without a restart policy is started, and one that ends is named', async () => {
  await docker.sh(`docker kill db-sql-1
docker create --network none --name broken ${AT}/db sh -c 'exit 1'`)
  const names = ['db-sql-1', 'broken', 'later']
  assert.equal(await startContainers(docker.site, loneStep().signal, docker.ref, names), {
    text: 'These containers do not start: broken. These containers run again: db-sql-1. These containers do not exist in that state: later.',
    isDown: true,
    running: ['db-sql-1'],
  })
})

const signalDaemon = (signal) => docker.sh(`kill -${signal} $(cat /run/docker.pid)`)

/** The time for the boot is up after the first look. `beforeStart` runs before `docker start`. */
const startAtOnce = async (beforeStart) => {
  let passedMs = 0
  const clock = { ...systemClock, monotonic: () => (passedMs += minutes(31)) }
  const exec = async (host, words, options) => {
    if (words.includes(START)) await beforeStart()
    return docker.site.ssh.exec(host, words, options)
  }
  const site = { ...docker.site, clock, ssh: { exec } }
  return (await startContainers(site, loneStep().signal, docker.ref, ['db-sql-1'])).text
}

real('a Docker that is too slow to list its containers is asked to start them', async () => {
  await docker.sh('docker kill db-sql-1')
  await signalDaemon('STOP')
  const text = await startAtOnce(() => signalDaemon('CONT'))
  assert.match(text, 'Jarvis has asked it to start these containers')
  assert.is(await docker.sh('docker inspect -f {{.State.Running}} db-sql-1'), 'true')
})

real('a Docker that has been stopped is asked nothing', async () => {
  await signalDaemon('TERM')
  await until(async () => (await docker.sh('grep -lx dockerd /proc/*/comm || true')) === '')
  assert.match(await startAtOnce(assert.unreachable), 'Docker does not run')
})

real.run()
