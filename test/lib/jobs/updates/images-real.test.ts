/** Image updates against real Docker, Compose and a registry. The tests build on each other. */

import * as assert from 'uvu/assert'
import { runOn } from '../../../../lib/cluster/machine.ts'
import { newRunName } from '../../../../lib/jobs/steps/detached.ts'
import { pullImages, recreate, removeImages } from '../../../../lib/jobs/updates/images/images.ts'
import { readImages } from '../../../../lib/jobs/updates/images/look.ts'
import { ASK } from '../../../../lib/jobs/updates/images/registry.ts'
import { loneStep } from '../../../support/job-step.ts'
import { noDocker, startDocker } from '../../../support/real-docker.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const real = suiteNeeding('image updates with real Docker', noDocker())
const AT = '127.0.0.1:5001'
const APP = `${AT}/app:1`

const SHOP = `services:
  web:
    image: ${APP}
    network_mode: none
    pull_policy: always
    env_file: web.env
    environment: [ "MODE=\${MODE}", "PRICE=$$5" ]
    volumes: [ "data:/data", "./link:/files", "./web.env:/settings:ro", "/run/docker.sock:/docker" ]
  sidecar: { image: "${AT}/other", network_mode: "service:web" }
  worker: { image: "${APP}", network_mode: none, profiles: [extra], depends_on: [web, skipped, init] }
  init: { image: "${APP}", network_mode: none, command: [sh, -c, exit], volumes: ["../nas/dumps:/dumps"] }
  idle: { image: "${APP}", network_mode: none }
  skipped: { image: "${AT}/app:skipped", network_mode: none, labels: { jarvis.update: "false" } }
  local: { image: local, network_mode: none, build: . }
volumes: { data: {} }`

let docker: Awaited<ReturnType<typeof startDocker>>
const read = () => readImages(docker.site, docker.ref, 'it')
const pull = (wanted?) => pullImages(docker.site, loneStep(), docker.ref, 'it', wanted)
const install = (packages, prove = async () => {}) =>
  recreate(docker.site, loneStep(), docker.ref, { run: newRunName(), packages }, prove)
const imageIds = () => docker.sh('docker image ls -aq --no-trunc | sort -u')
const tagged = () => docker.sh(`docker image inspect --format '{{.ID}}' ${APP}`)
const reasonOf = ({ left }, start) => left.find(({ text }) => text.startsWith(start))?.reason

real.before(async () => {
  docker = await startDocker()
  await docker.sh(`publish app:1 'echo 1 >/version'; publish other 'true'; publish app:skipped ': skipped'
mkdir shop shell nas; mount -t ramfs none nas; mkdir nas/files; ln -s ../nas/files shop/link
tar -C image -c . | docker import -c 'CMD ["sh","/start"]' -c 'LABEL a=b' - local
cd shop; echo MODE=live >prod.env; echo KEY=1 >web.env; cat >stack.yml <<'END'\n${SHOP}\nEND
docker compose -f stack.yml --env-file prod.env --profile extra up -d --no-build --scale worker=2
docker stop shop-idle-1; docker exec shop-web-1 sh -c 'echo kept >/anonymous/file'
cd ../shell; echo 'services: { job: { image: "${APP}", network_mode: none, environment: ["A=$A"] } }' >compose.yaml
A=1 docker compose up -d
docker run -d --network none --name single ${AT}/other
docker create --name pinned -l com.docker.compose.project=x $(docker image inspect --format '{{index .RepoDigests 0}}' ${AT}/other)`)
})
real.after(() => docker?.close())

real('the look tells what is current, what is left alone, and where data lies', async () => {
  const look = await read()
  assert.equal([look.waiting, look.current], [[], 2], JSON.stringify(look.left))
  const names = ['shop-idle', 'shop-skipped', 'shop-local', 'single', 'pinned']
  assert.equal(
    names.map((name) => reasonOf(look, name)),
    ['stopped', 'labelled', 'built', 'no-compose', 'pinned'],
  )
  const data = look.data.filter(({ path }) => !/[0-9a-f]{64}/.test(path))
  assert.equal(
    data
      .map(({ path, mount, type }) => `${path} ${mount} ${type}`.replaceAll(docker.home, '~'))
      .sort(),
    [
      '~/data/volumes/shop_data/_data ~/data ext4',
      '~/nas/dumps ~/nas ramfs',
      '~/nas/files ~/nas ramfs',
    ],
  )
})

real('a pull moves no tag, and is undone without a trace', async () => {
  await docker.sh(`publish app:1 'echo 2 >/version'`)
  const [ids, tag] = [await imageIds(), await tagged()]
  const look = await read()
  const { waiting } = look
  assert.is(reasonOf(look, 'shell-job'), 'project')
  assert.equal([waiting.map(({ name }) => name), await imageIds()], [[APP], ids])
  assert.equal(await pull(), waiting)
  assert.is(await tagged(), tag)
  await removeImages(docker.site, docker.ref, waiting, 'new')
  assert.is(await imageIds(), ids)
})

real(
  'the approved digest replaces running and one-shot services, with their variables and volumes',
  async () => {
    const { waiting } = await read()
    await docker.sh(`publish app:1 'echo 3 >/version'`)
    const [packages, old] = [await pull(waiting), await tagged()]
    const edit = async () => void (await docker.sh('echo KEY=2 >shop/web.env'))
    assert.is((await install(packages, edit))?.isUnchanged, true)
    assert.is(await tagged(), old)
    await docker.sh('echo KEY=1 >shop/web.env')

    const listed = async () =>
      (await docker.sh(`docker ps -a --format '{{.Names}} {{.ID}} {{.State}}' | sort`)).split('\n')
    const before = await listed()
    assert.is(await install(packages), undefined)
    const renewed = (await listed()).filter((row) => !before.includes(row))
    assert.equal(
      renewed.map((row) => row.replace(/(-\d)? \w+ /, ' ')),
      ['init exited', 'sidecar running', 'web running', 'worker running', 'worker running'].map(
        (row) => `shop-${row}`,
      ),
    )
    const inside = `docker exec shop-web-1 sh -c 'echo $MODE $KEY $(busybox cat /version /anonymous/file)'`
    assert.is(await docker.sh(inside), 'live 1 2 kept')

    await removeImages(docker.site, docker.ref, packages, 'old')
    assert.match(await imageIds(), old)
    await docker.sh('docker rm -f shop-idle-1 shell-job-1')
    await removeImages(docker.site, docker.ref, packages, 'old')
    assert.not.match(await imageIds(), old)
    assert.match(JSON.stringify((await read()).left), 'The service idle has no container')
    await docker.sh(`sed -i 's/idle: {/& profiles: [unused],/' shop/stack.yml`)
    const next = await read()
    assert.equal(
      [next.waiting[0]?.from, next.current],
      [packages[0].to, 1],
      JSON.stringify(next.left),
    )
    assert.equal(
      next.left.filter(({ reason }) => reason === 'project'),
      [],
    )
  },
)

real(
  'a registry that refuses is never taken for current, and the login of the guest is used',
  async () => {
    const { waiting } = await read()
    for (const [fault, reason] of [
      ['down', 'registry-down'],
      ['rate-limit', 'rate-limit'],
      ['login', 'login'],
    ]) {
      await docker.sh(`echo ${fault} >fault`)
      const look = await read()
      assert.equal(
        [look.current, reasonOf(look, 'The registry')],
        [0, reason],
        JSON.stringify(look.left),
      )
    }
    assert.match(
      await pull(waiting).catch(({ message }) => message),
      /^it is unchanged: .* wants a login/,
    )
    await docker.sh(`printf %s 'se"cr\\et: 1' | docker login -u owner --password-stdin ${AT}`)
    assert.is((await read()).current, 1)
    await docker.sh(`cat >/usr/local/sbin/docker-credential-own <<'END'
#!/bin/sh
printf '%s\\n' '{"ServerURL":"${AT}","Username":"owner","Secret":"se\\"cr\\\\et: 1"}'
END
chmod +x /usr/local/sbin/docker-credential-own; echo '{ "credHelpers": { "${AT}": "own" } }' >.docker/config.json`)
    assert.is((await read()).current, 1)
    await docker.sh('rm fault .docker/config.json')
  },
)

real('the way for Docker Hub sends only a HEAD for the manifest', async () => {
  const known = await docker.sh('wc -l <front.log')
  const question = `${APP} ${AT} http://${AT}/token http://${AT}/v2/app/manifests/1`
  const { stdout } = await runOn(docker.site.ssh, docker.ref, { script: ASK, args: [question] })
  assert.match(stdout, /app:1 sha256:[0-9a-f]{64}\n$/)
  assert.is(
    await docker.sh(`tail -n +${+known + 1} front.log`),
    'GET /token\nHEAD /v2/app/manifests/1',
  )
})

real('an image without room is removed again', async () => {
  const ids = await imageIds()
  await docker.sh('fallocate -l $(($(df --output=avail data | tail -1) - 1000))K data/full')
  assert.match(await pull().catch(({ message }) => message), 'no room for the image')
  await docker.sh('truncate -s -20M data/full')
  assert.match(await pull().catch(({ message }) => message), 'no room for the image')
  assert.is(await imageIds(), ids)
  await docker.sh('rm data/full')
})

real('an index that changes only for another platform does not wait for ever', async () => {
  await docker.sh(`at=127.0.0.1:5000/v2/app/manifests type=application/vnd.docker.distribution.manifest
entry() {
  served=$(curl -fsH "Accept: $type.v2+json,application/vnd.oci.image.manifest.v1+json" -o manifest -w '%{content_type}' $at/$1)
  echo '{"mediaType":"'$served'","size":'$(wc -c <manifest)',"digest":"sha256:'$(sha256sum <manifest | cut -c1-64)'","platform":{"os":"linux","architecture":"'$2'"}}'
}
runs=$(docker image inspect --format '{{index .RepoDigests 0}}' ${APP})
curl -fsX PUT -H "Content-Type: $type.list.v2+json" $at/1 -d '{"schemaVersion":2,"mediaType":"'$type'.list.v2+json","manifests":['"$(entry "\${runs#*@}" "$(dpkg --print-architecture)"),$(entry skipped s390x)]}"`)
  const packages = await pull()
  if (process.env.DOCKER_STORE === 'containerd') assert.is(await install(packages), undefined)
  else assert.equal(packages, [])
  assert.is((await read()).current, 2)
})

real.run()
