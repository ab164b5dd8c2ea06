/** Small projects under real Compose. OTHER_COMPOSE names the program of another version, which then updates them. */

import * as assert from 'uvu/assert'
import { runOn } from '../../../../lib/cluster/machine.ts'
import { INSPECT } from '../../../../lib/jobs/judge/container-health.ts'
import { newRunName } from '../../../../lib/jobs/steps/detached.ts'
import { pullImages, recreate } from '../../../../lib/jobs/updates/images/images.ts'
import { readImages } from '../../../../lib/jobs/updates/images/look.ts'
import { loneStep } from '../../../support/job-step.ts'
import { noDocker, startDocker } from '../../../support/real-docker.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const real = suiteNeeding('image updates and the features of Compose', noDocker())
const APP = 'image: "127.0.0.1:5001/app", network_mode: none'
const SAME = 'image: "127.0.0.1:5001/same", network_mode: none'
const UP = 'docker compose up -d'
const OWN_COMPOSE = '/usr/local/sbin/docker-compose'

let docker: Awaited<ReturnType<typeof startDocker>>
const sh = (script: string) => docker.sh(`cd p; ${script}`)
const read = () => readImages(docker.site, docker.ref, 'it')
const pull = (wanted?) => pullImages(docker.site, loneStep(), docker.ref, 'it', wanted)
const install = (packages, prove = async () => {}) =>
  recreate(docker.site, loneStep(), docker.ref, { run: newRunName(), packages }, prove)

/** Starts a project on version 1 of `app`, and publishes version 2. Both run `$DO` first, with their number in `$v`. */
const start = (file: string, commands = UP) =>
  docker.sh(`docker ps -aq | xargs -r docker rm -fv; docker image prune -af; rm -rf p
use() { ln -sf "$1" ~/.docker/cli-plugins/docker-compose; }
use ${OWN_COMPOSE}; publish app 'v=1; eval "$DO"'; mkdir p; cat >p/compose.yaml <<'END'\n${file}\nEND
(cd p; ${commands})
publish app 'v=2; eval "$DO"'; use ${process.env.OTHER_COMPOSE ?? OWN_COMPOSE}`)

const starts = async () =>
  (await sh(`docker inspect -f '{{.Name}} {{.State.StartedAt}}' $(docker ps -aq) | sort`)).split(
    '\n',
  )

/** Returns the containers that it has started. */
const update = async (): Promise<string> => {
  const [before, { waiting, left }] = [await starts(), await read()]
  assert.is(waiting.length, 1, JSON.stringify(left))
  assert.equal(await install(await pull(waiting)), undefined)
  return (await starts())
    .filter((row) => !before.includes(row))
    .map((row) => row.slice(1).split(' ')[0])
    .join(' ')
}

const refusal = async (): Promise<string> => {
  const { waiting, left } = await read()
  assert.equal(waiting, [])
  return left.find((one) => one.isOutdated)!.text
}

real.before(async () => {
  docker = await startDocker()
  await docker.sh('publish same true')
})
real.after(() => docker?.close())

real(
  'a migration runs first, even if it was pruned, but only if the approval names it',
  async () => {
    await start(`services:
  migrate: { ${APP}, volumes: [".:/p"], environment: { DO: "echo $$v >/p/schema; exit" } }
  app: { ${APP}, volumes: [".:/p"], environment: { DO: "busybox cp /p/schema /p/seen" }, depends_on: { migrate: { condition: service_completed_successfully } } }`)
    const [{ oneShots, ...unannounced }] = (await read()).waiting
    assert.equal(oneShots, ['p/migrate'])
    assert.match(await pull([unannounced]).catch(String), 'would also start p/migrate')
    await sh('docker container prune -f')
    assert.is(await update(), 'p-app-1 p-migrate-1')
    assert.is(await sh('cat seen'), '2')
  },
)

real(
  'dependants restart and an init runs again; what was stopped or run by hand stays off',
  async () => {
    const follows = 'depends_on: { app: { condition: service_started, restart: true } }'
    await start(
      `services:
  app: { ${APP}, depends_on: [cache] }
  cache: { ${APP} }
  init: { ${APP}, environment: { DO: exit } }
  restore: { ${APP}, environment: { DO: exit }, profiles: [tools] }
  proxy: { ${SAME}, ${follows} }
  off: { ${SAME}, ${follows} }`,
      'docker compose --profile tools up -d; docker compose stop off; docker stop p-cache-1',
    )
    assert.is(await update(), 'p-app-1 p-init-1 p-proxy-1')
  },
)

real('another volume, network, variable or setting than the one that runs is refused', async () => {
  await start(
    `services:
  app:
    image: 127.0.0.1:5001/app
    volumes: ["data:/data"]
    environment: { KEY: "\${KEY:-none}" }
    read_only: false
volumes: { data: { name: "app-\${SITE:-dev}" } }`,
    `SITE=prod KEY=secret ${UP}; docker network create extra; docker network connect extra p-app-1`,
  )
  assert.match(await refusal(), 'has app-prod at /data, but its files now give app-dev')
  await sh('echo SITE=prod >.env')
  assert.match(await refusal(), 'connected to extra, p_default, but its files give p_default')
  await sh('docker network disconnect extra p-app-1')
  assert.match(await refusal(), 'other settings than its files give (environment)')
  await sh('echo KEY=secret >>.env; sed -i s/false/true/ compose.yaml')
  assert.match(await refusal(), /other settings|were edited/)
  await sh('sed -i s/true/false/ compose.yaml')
  const stop = async () => void (await sh('docker stop p-app-1'))
  assert.is((await install(await pull(), stop))?.isUnchanged, true)
})

real(
  'alternative profiles, a home folder, shared volumes and old names are no obstacle',
  async () => {
    await start(
      `services:
  app: { ${APP}, ipc: shareable, volumes: ["~/config:/config"] }
  cpu: { ${SAME}, container_name: model, profiles: [cpu], volumes_from: [app], ipc: "service:app", environment: { A: "<$$x & \\"y\\">" } }
  gpu: { ${SAME}, container_name: model, profiles: [gpu], env_file: missing }`,
      'mount -t tmpfs none /home; DOCKER_CONFIG=~/.docker HOME=/home/ann docker compose --compatibility --profile cpu up -d',
    )
    assert.is(await update(), 'model p_app_1')
    assert.match(
      (await runOn(docker.site.ssh, docker.ref, { script: INSPECT, args: ['model'] })).stdout,
      'replica=p/cpu/1',
    )
  },
)

real('a dependency gets time after Compose has given up on its health', async () => {
  const check = 'test ! -e /converts || busybox grep -rq "Waiting for p-db" /log'
  await start(`services:
  db: { ${APP}, volumes: ["/var/log:/log"], environment: { DO: "[ $$v = 1 ] || >/converts" }, healthcheck: { test: '${check}', interval: 1s, retries: 1 } }
  app: { ${APP}, depends_on: { db: { condition: service_healthy } } }`)
  assert.is(await update(), 'p-app-1 p-db-1')
})

real(
  'an edit of a dependency stays unapplied, and an earlier pull by the owner is no edit',
  async () => {
    await start(`services:
  db: { ${SAME}, hostname: before }
  app: { ${APP}, volumes: [".:/p"], devices: ["/dev/null:/dev/stick"], depends_on: [db] }`)
    await sh('sed -i s/before/after/ compose.yaml; docker compose pull')
    assert.is(await update(), 'p-app-1')
  },
)

real('an image that loses an anonymous volume fails its update', async () => {
  await start(`services: { app: { ${APP} } }`)
  await docker.sh(
    `tar -C image -c . | docker import -c 'CMD ["sh","/start"]' - 127.0.0.1:5000/app; docker push 127.0.0.1:5000/app`,
  )
  assert.match((await install(await pull()))?.text, /no longer has \w+ at \/anonymous/)
})

real.run()
