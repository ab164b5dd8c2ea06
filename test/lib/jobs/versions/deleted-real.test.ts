/** Creates a container again that its updater has deleted, with real Docker. */
import { createRequire } from 'node:module'
import * as assert from 'uvu/assert'
import type { Survey } from '../../../../lib/cluster/changes/services/types.ts'
import { deletedKind } from '../../../../lib/jobs/trials/deleted.ts'
import { imageKeeper } from '../../../../lib/jobs/versions/image/keeper.ts'
import { locateVersion } from '../../../../lib/jobs/versions/types.ts'
import { type Docker, keepImages, surveyContainers } from '../../../support/former-images.ts'
import { loneStep } from '../../../support/job-step.ts'
import { noDocker, startDocker } from '../../../support/real-docker.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const real = suiteNeeding('a deleted container with real Docker', noDocker())

const IMAGE = '127.0.0.1:5001/wiki'
let docker: Docker

real.before(async () => {
  docker = await startDocker()
  await docker.sh('publish wiki :')
})
real.after(() => docker.close())

const start = async (name: string, options = ''): Promise<Survey> => {
  await docker.sh(`docker run -d --name ${name} --network none ${options} ${IMAGE}`)
  return surveyContainers(docker, [name])
}

const renewNotes = (survey: Survey, before = '') =>
  docker.sh(`cd ${locateVersion(imageKeeper.list(survey)[0].id)}
${imageKeeper.functions}
${before}
verify`)

/** Returns `done`, the rule of the refusal, or the error. */
const create = async (survey: Survey): Promise<string> => {
  const { services } = survey
  const deleted = services.map(({ name }) => ({ name, since: 1 }))
  const site = {
    ...docker.site,
    changes: { surveyOf: () => survey },
    applicationsOf: () => [{ services, deleted }],
  }
  const run = { site, guest: { label: 'it', ref: docker.ref }, step: loneStep() }
  try {
    const { part } = await deletedKind.plan({ ...run, service: services[0], recreate: true })
    await deletedKind.change(run, part)
    return 'done'
  } catch (error) {
    return error.details?.rule ?? error.message
  }
}

real(
  'it comes back with its volume, and never with outdated settings or without its data',
  async () => {
    const startWiki = async (colour: string): Promise<Survey> => {
      const survey = await start('wiki', `-v /pages -e COLOUR=${colour}`)
      await docker.sh("docker exec wiki sh -c 'echo Quince >/pages/home'")
      return survey
    }
    const red = await startWiki('red')
    await keepImages(docker, red)
    assert.is(await create(red), 'exists')
    await docker.sh('docker rm -fv wiki')
    assert.is(await create(red), 'no-data')
    const green = await startWiki('green')
    await docker.sh('docker rm -f wiki')
    assert.is(await create(green), 'no-record')

    const blue = await startWiki('blue')
    await renewNotes(blue)
    await docker.sh('docker rm -f wiki; docker image prune -af')
    assert.is(await create(blue), 'done')
    assert.match(
      await docker.sh("docker exec wiki sh -c 'read -r page </pages/home; echo $COLOUR $page'"),
      'blue Quince',
    )
  },
)

real('a volume that was filled after the first note must not be empty', async () => {
  const survey = await start('late', '-v late:/pages')
  await keepImages(docker, survey)
  await renewNotes(survey, "docker exec late sh -c 'echo Quince >/pages/home'")
  await docker.sh('docker rm -f late; rm "$HOME/data/volumes/late/_data/home"')
  assert.is(await create(survey), 'no-data')
})

real('a new volume with the same name does not count as the data', async () => {
  const survey = await start('anew', '-v anew:/pages')
  await keepImages(docker, survey)
  await docker.sh(`docker rm -f anew; docker volume rm anew; docker volume create anew
echo Welcome >"$HOME/data/volumes/anew/_data/home"`)
  assert.is(await create(survey), 'no-data')
})

real('a volume whose data came and went since its note does not count as the data', async () => {
  const survey = await start('brief', '-v brief:/pages -v /etc/passwd:/users:ro')
  await keepImages(docker, survey)
  await docker.sh(`docker exec brief sh -c 'echo Quince >/pages/home'; docker rm -f brief
rm "$HOME/data/volumes/brief/_data/home"`)
  assert.is(await create(survey), 'no-data')
})

real('folders, hidden files and empty files are not the data', async () => {
  await docker.sh('mkdir -p data/rest/pages; echo "*" >data/rest/.gitignore')
  const survey = await start('rest', '-v "$HOME/data/rest:/wiki"')
  await keepImages(docker, survey)
  await docker.sh('echo Quince >data/rest/pages/home; rm data/rest/pages/home')
  await docker.sh('docker rm -f rest')
  assert.is(await create(survey), 'no-data')

  await docker.sh('echo Quince >data/rest/pages/home')
  const filled = await start('rest', '-v "$HOME/data/rest:/wiki"')
  await renewNotes(filled)
  await docker.sh('docker rm -f rest; : >data/rest/pages/home')
  assert.is(await create(filled), 'no-data')
  await docker.sh('echo Medlar >data/rest/pages/new; echo 1 >data/rest/index')
  assert.is(await create(filled), 'done')
})

const LIBSQL = createRequire(import.meta.url).resolve('libsql')
/** Runs SQL with the real SQLite, in WAL mode. */
const sqlite = (path: string, sql: string): string =>
  `${process.execPath} -e 'new (require("${LIBSQL}"))("${path}")
.exec("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS pages (text); ${sql}; PRAGMA wal_checkpoint")'`
const WRITE = 'INSERT INTO pages VALUES (1)'
const fill = (path: string, bytes: number): string => `head -c ${bytes} /dev/urandom >${path}`

/** `before` and `after` run in the mounted folder, around the note. */
const createAfter = async (name: string, before: string, after: string, disk = 'data') => {
  const enter = `mkdir -p ${disk}/${name}; cd ${disk}/${name}`
  await docker.sh(`${enter}\n${before}`)
  const survey = await start(name, `-v "$HOME/${disk}/${name}:/wiki"`)
  await keepImages(docker, survey)
  await docker.sh(`docker rm -f ${name}; ${enter}\n${after}`)
  return create(survey)
}

const LOSSES = {
  'a fresh database of the same size': [sqlite('wiki.db', WRITE), `rm *; ${sqlite('wiki.db', '')}`],
  'a deleted database beside larger media': [
    `${sqlite('wiki.db', WRITE)}; ${fill('cover.jpg', 900_001)}`,
    'rm wiki.db',
  ],
  'a data file that has shrunk beside a larger log': [
    `${fill('pages.json', 5001)}; ${fill('wiki.log', 900_001)}`,
    'echo [] >pages.json',
  ],
  'a deleted append-only file of Redis': [
    `${fill('appendonly.aof', 50_001)}; echo port 1 >redis.conf`,
    'rm appendonly.aof',
  ],
  'a folder that was emptied and filled again': [
    `mkdir pages; ${fill('pages/home', 5001)}`,
    `rm -r *; mkdir pages; ${fill('pages/home', 5001)}`,
  ],
}
for (const [index, [loss, [before, after]]] of Object.entries(LOSSES).entries())
  real(`${loss} does not count as the data`, async () => {
    assert.is(await createAfter(`loss${index}`, before, after), 'no-data')
  })

real('rotated logs, saved files and an emptied inbox are normal use', async () => {
  const before = `${sqlite('wiki.db', WRITE)}; mkdir pg_wal inbox
${fill('wiki.db-wal', 409_600)}; ${fill('pg_wal/01', 819_200)}; ${fill('wiki.log', 900_001)}
${fill('dump.rdb', 5001)}; ${fill('01.sst', 7001)}; ${fill('inbox/scan.pdf', 3001)}`
  const after = `rm wiki.db-wal pg_wal/01 wiki.log inbox/*; ${sqlite('wiki.db', `${WRITE}; VACUUM`)}
${fill('new', 4901)}; mv new dump.rdb; ${fill('02.sst', 6001)}; rm 01.sst`
  assert.is(await createAfter('busy', before, after), 'done')
})

// These are the sizes in the volume of PostgreSQL 17 on the test bed, before and after its first autovacuum.
real('PostgreSQL deletes the cache of its catalogue in normal use', async () => {
  const before = `mkdir -p base/5 global; ${fill('base/5/1255', 811_008)}; ${fill('postgresql.conf', 31_062)}
${fill('base/5/pg_internal.init', 160_932)}; ${fill('global/pg_internal.init', 28_724)}`
  const after = 'rm base/5/pg_internal.init global/pg_internal.init'
  assert.is(await createAfter('vacuumed', before, after), 'done')
})

real('without birth times, the sizes still tell a loss from normal use', async () => {
  // An inode of 128 bytes has no room for a birth time.
  await docker.sh(
    'truncate -s 8M small; mkfs.ext4 -qI 128 small; mkdir old; mount -o loop small old',
  )
  assert.is(await docker.sh('stat -c %W old'), '0')
  const before = fill('home', 5001)
  assert.is(await createAfter('swapped', before, 'rm home; echo Welcome >home', 'old'), 'no-data')
  assert.is(await createAfter('kept', before, 'echo Medlar >new', 'old'), 'done')
})

for (const [name, question] of [
  ['mounts', '.Source'],
  ['networks', 'network inspect'],
])
  real(`a note without its ${name} is no record`, async () => {
    const survey = await start(name, '-v /pages')
    await renewNotes(
      survey,
      `failing=$(mktemp -d)
cat >"$failing/docker" <<END
#!/bin/sh
case "\\$*" in *'${question}'*) exit 1; esac
exec $(command -v docker) "\\$@"
END
chmod +x "$failing/docker"; PATH=$failing:$PATH`,
    )
    await docker.sh(`docker rm -f ${name}`)
    assert.is(await create(survey), 'no-record')
  })

real('neither a container that cannot start nor a replaced file holds up the others', async () => {
  await docker.sh('mknod /run/stick c 1 3; echo old >"$HOME/data/settings"')
  await start('app', '-v "$HOME/data/settings:/settings"')
  await start('radio', '--device /run/stick')
  const survey = await surveyContainers(docker, ['app', 'radio'])
  await keepImages(docker, survey)
  await docker.sh('docker rm -f app radio; rm /run/stick; sed -i s/old/new/ "$HOME/data/settings"')
  const error = await create(survey)
  assert.match(await docker.sh("docker ps --format '{{.Names}}'"), /^app$/m)
  assert.match(error, /radio does not start.*stick/)
})

real.run()
