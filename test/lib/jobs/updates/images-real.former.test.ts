/** The way back to a former image after the clean-up of its updater, with real Docker. */
import { existsSync, rmdirSync } from 'node:fs'
import * as assert from 'uvu/assert'
import { newRunName } from '../../../../lib/jobs/steps/detached.ts'
import { whyNoUndo } from '../../../../lib/jobs/trials/kept.ts'
import { startServices } from '../../../../lib/jobs/trials/services.ts'
import { CHANGE } from '../../../../lib/jobs/trials/types.ts'
import { createUndoKind } from '../../../../lib/jobs/trials/undo.ts'
import { pullImages, recreate } from '../../../../lib/jobs/updates/images/images.ts'
import { readImages } from '../../../../lib/jobs/updates/images/look.ts'
import { planFormerImages } from '../../../../lib/jobs/versions/image/plan.ts'
import { VERSIONS_IN } from '../../../../lib/jobs/versions/types.ts'
import {
  type Docker,
  findImageChanges,
  keepImages,
  PORTAINER,
  returnImages,
  surveyContainers,
} from '../../../support/former-images.ts'
import { loneStep } from '../../../support/job-step.ts'
import { noDocker, startDocker } from '../../../support/real-docker.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const real = suiteNeeding('former images with real Docker', noDocker())
const AT = '127.0.0.1:5001'

/** `build NAME VERSION` makes an image that no registry has. Each version has other defaults. */
const BUILD = `wiki=${AT}/wiki
build() {
  rm -rf built; mkdir -p built/bin; cp /usr/local/sbin/busybox built/bin/; ln -s busybox built/bin/sh
  echo "trap exit TERM; busybox sleep 9999 & wait" >built/start-$2
  tar -C built -c . | docker import -c "CMD [\\"sh\\",\\"/start-$2\\"]" -c "ENV VERSION=$2 ONLY_$2=yes A=$2 B=$2" -c "WORKDIR /v$2" \\
    -c "LABEL org.opencontainers.image.version=$2.0" -c "EXPOSE 80$2" -c 'VOLUME /anonymous' - "$1" >/dev/null
}`

/** The stand-in for Portainer needs this folder, and the guest shares the disk of the machine. */
const hadMountPoint = existsSync('/data')

let docker: Docker
const sh = (script) => docker.sh(`${BUILD}\n${PORTAINER}\n${script}`)
const inOwnGuest = () => ({ ...docker.site, runsIn: () => true })
const plan = async (before, site = docker.site) => {
  const [first, ...together] = await findImageChanges(docker, before)
  return planFormerImages({ site, ref: docker.ref, label: 'it' }, [first], [], together)
}
const whyNot = (before, site?) =>
  plan(before, site).then(
    () => 'planned',
    ({ message }) => message,
  )
const read = (container, path) => sh(`docker exec ${container} busybox cat ${path}`)
const readRun = (container) => sh(`docker inspect -f '{{.ID}} {{.State.StartedAt}}' ${container}`)

const describe = async (name) => {
  const [{ Id, Image, State, Config, HostConfig, Mounts, NetworkSettings }] = JSON.parse(
    await sh(`docker container inspect ${name}`),
  )
  const isShortId = (text) => text === Id.slice(0, 12)
  return {
    image: Image,
    state: State.Status,
    config: { ...Config, Env: Config.Env.sort(), Hostname: isShortId(Config.Hostname) },
    host: { ...HostConfig, Binds: undefined, Mounts: undefined },
    mounts: Mounts.map(({ Source, Destination, RW }) => `${Destination} ${Source} ${RW}`).sort(),
    networks: Object.entries<Record<string, string[]>>(NetworkSettings.Networks).map(
      ([network, { Aliases, IPAMConfig }]) => [
        network,
        Aliases?.filter((alias) => alias.length !== 12),
        IPAMConfig,
      ],
    ),
  }
}

real.before(async () => {
  docker = await startDocker()
})
real.after.each(async () => {
  await sh(`docker rm -f $(docker ps -aq); docker system prune -af; rm -rf ${VERSIONS_IN}`)
})
real.after(async () => {
  await docker?.close()
  if (!hadMountPoint && existsSync('/data')) rmdirSync('/data')
})

real('a container of docker run comes back as it was, and so does the newer one', async () => {
  const run = `docker run -d --name wiki --restart unless-stopped --network front --ip 10.9.0.7 --network-alias pages \\
    --mac-address 02:00:00:00:00:07 -p 8090:802 -e A=1 -e B=2 -e 'PASSWORD=sé"c\\ret $x
y' -l 'rule=Host("a b")' -v named:/named -v "$HOME/daemon.json:/settings:ro" --mount type=volume,target=/more \\
    --tmpfs /cache --cap-add NET_ADMIN --shm-size 3g --health-cmd 'exit 0' --health-interval 1h $wiki
docker network connect --alias inner back wiki`
  await sh(`docker network create --subnet 10.9.0.0/24 front; docker network create back; build $wiki 1; ${run}
docker exec wiki sh -c 'echo page >/anonymous/rows'`)
  const [before, old] = [await surveyContainers(docker, ['wiki']), await describe('wiki')]
  await keepImages(docker, before)
  await sh(
    `build $wiki 2; docker rm -f wiki; ${run}; docker rmi -f ${old.image}; docker system prune -af`,
  )
  const [planned, newer] = [await plan(before), await describe('wiki')]
  assert.match(planned.warnings.join(), 'took the volume at /anonymous away')
  assert.match(planned.undoWarnings.join(), 'wiki loses its present volume at /anonymous')
  assert.not.match(JSON.stringify([before, planned]), 'PASSWORD')

  const name = newRunName()
  assert.is(await returnImages(docker, planned.args, name), 'done')
  assert.equal(await describe('wiki'), old)
  assert.is(await read('wiki', '/anonymous/rows'), 'page')
  const first = await readRun('wiki')
  assert.is(await returnImages(docker, planned.args, name), 'done')
  assert.is(await readRun('wiki'), first, 'a Jarvis that was killed only follows its run')

  assert.is(await returnImages(docker, planned.undoArgs), 'done')
  assert.equal(await describe('wiki'), newer)
  assert.is(
    await sh('docker ps -a --format {{.Names}}; grep -rl PASSWORD /var/log || true'),
    'wiki',
  )
})

real('a damaged or missing archive and a refused creation leave the container', async () => {
  const run =
    'docker run -d --name wiki --network host --mount type=bind,source=$HOME/pages,target=/pages $wiki'
  await sh(`mkdir pages; build $wiki 1; ${run}`)
  const before = await surveyContainers(docker, ['wiki'])
  await keepImages(docker, before)
  await sh(`build $wiki 2; docker rm -f wiki; ${run}; rmdir pages`)
  const [{ args, undoArgs }, id] = [await plan(before), await sh('docker ps -aq')]
  assert.match(await returnImages(docker, args), /^1 E: Docker refuses .* does not exist/)
  await sh('mkdir pages')
  assert.is(await returnImages(docker, undoArgs), 'done')
  assert.equal([await sh('docker ps -aq'), await sh('docker ps -q')], [id, id])

  const running = await readRun('wiki')
  await sh(`docker image prune -f; truncate -s 9000 ${VERSIONS_IN}/*/image.tar.gz`)
  assert.match(await returnImages(docker, args), /^75 E: The kept copy of \S+wiki is damaged/)
  assert.is(await readRun('wiki'), running)
  await sh(`rm -r ${VERSIONS_IN}`)
  assert.match(await whyNot(before), 'has no copy of it')
})

real('the containers of one update go back together, except for a major database', async () => {
  const run = (
    version,
  ) => `for name in vpn web postgres; do build $name:${version} ${version}; docker run -d --name $name --network none $name:${version}; done
docker run -d --name client --network container:vpn client`
  await sh(`build client 1; ${run(1)}`)
  const before = await surveyContainers(docker, ['vpn', 'web', 'postgres'])
  await sh(`docker rm -fv client vpn web postgres; ${run(2)}`)
  const unsurveyed = { ...docker.site, changes: { surveyOf: () => undefined } }
  const { args, warnings } = await plan(before, unsurveyed)
  assert.match(warnings.join(), 'postgres keeps its new image')
  assert.is(await returnImages(docker, args), 'done')
  assert.is(
    await sh('echo $(docker ps --format {{.Image}} | sort)'),
    'client postgres:2 vpn:1 web:1',
  )
  const readNetwork = (name) => sh(`docker exec ${name} busybox readlink /proc/1/ns/net`)
  assert.is(await readNetwork('client'), await readNetwork('vpn'))
})

real('a container of docker run --rm is refused', async () => {
  const run = 'docker run -d --name wiki --network none'
  await sh(`build $wiki:1 1; ${run} $wiki:1`)
  const before = await surveyContainers(docker, ['wiki'])
  await sh(`build $wiki:2 2; docker rm -f wiki; ${run} --rm $wiki:2`)
  assert.match(await whyNot(before), 'started with --rm')
})

real('an undo spares a later container, and counts although its image cannot start', async () => {
  const run = 'docker run -d --name wiki --network none'
  await sh(`build wiki:1 1; ${run} wiki:1`)
  const before = await surveyContainers(docker, ['wiki'])
  await sh(`tar -C built -c . | docker import -c 'CMD ["/missing"]' - wiki:2
docker rm -fv wiki; ! ${run} wiki:2`)
  const { args, undoArgs } = await plan(before)
  assert.is(await returnImages(docker, args), 'done')
  const results = [
    await returnImages(docker, undoArgs),
    await sh('docker ps -a --format {{.Image}}'),
  ]
  await sh('build wiki:3 3')
  for (const later of ['wiki:3', '--rm wiki:1']) {
    await sh(`docker rm -f wiki; ${run} ${later}`)
    results.push(await returnImages(docker, undoArgs), await sh('docker ps --format {{.Image}}'))
  }
  const refused = '75 E: The container wiki has been replaced meanwhile.'
  assert.equal(results, ['done', 'wiki:2', refused, 'wiki:3', refused, 'wiki:1'])
})

/** Returns what the plan of an Undo says, and whether its button is offered afterwards. */
const planUndo = async (composeUndo: string[]): Promise<string> => {
  const at = Date.now()
  const parts = [{ kind: 'versions', part: { updates: [], composeUndo } }]
  const input = { at, parts, starts: [] }
  const job = { id: 1, kind: 'change-revert', target: 'guest/100', endedAt: at, input }
  const saved = (_id, step) => (step === CHANGE ? { fault: '' } : undefined)
  const jobs = { find: () => job, list: () => [job], saved }
  const inspections = new Map()
  const versions = {
    inspectionOf: (key) => inspections.get(key),
    saveInspection: (key, one) => inspections.set(key, one),
  }
  const site = { ...docker.site, lookAgain: async () => {}, changes: { of: () => [], versions } }
  const said = await createUndoKind({})
    .plan({ site, guest: { label: 'it', ref: docker.ref }, jobs, undo: 1 })
    .then(() => 'planned', String)
  return `${said}, ${whyNoUndo(jobs, job, at, () => site) ? 'no button' : 'button'}`
}

real('an undo is refused beforehand if its image is gone everywhere', async () => {
  const run = 'docker run -d --name wiki --network none'
  const answers: string[] = []
  await sh('publish undone :')
  for (const newer of ['wiki:2', `${AT}/undone`]) {
    await sh(`docker rm -f wiki; build wiki:1 1; ${run} wiki:1`)
    const before = await surveyContainers(docker, ['wiki'])
    await sh(`build wiki:2 2; docker rm -f wiki; ${run} ${newer}`)
    const { args, undoArgs } = await plan(before)
    assert.is(await returnImages(docker, args), 'done')
    assert.is(await planUndo(undoArgs), 'planned, button')
    await sh('mv /run/docker.sock /run/away')
    const withoutDocker = await planUndo(undoArgs)
    await sh('mv /run/away /run/docker.sock')
    assert.match(withoutDocker, /Docker does not answer.*, button$/)
    await sh('docker image prune -af')
    answers.push(await planUndo(undoArgs))
  }
  assert.match(answers[0], /The newer image of wiki has been deleted from the guest.*no button$/)
  assert.is(answers[1], 'planned, button')
})

const update = async (site) => {
  const packages = await pullImages(site, loneStep(), docker.ref, 'it')
  return recreate(site, loneStep(), docker.ref, { run: newRunName(), packages }, async () => {})
}

real('a stack of Portainer is updated, reverted and edited with its data', async () => {
  const folder =
    await sh(`install_portainer >/dev/null; publish jellyfin ': 1'; mkdir $stacks/7; echo WORD=one >$stacks/7/stack.env
echo '{ services: { web: { image: "${AT}/jellyfin", network_mode: none, env_file: stack.env, labels: { word: $WORD }, volumes: ["./films:/films"] } } }' >$stacks/7/docker-compose.yml
deploy 7 media up -d; docker exec media-web-1 sh -c 'echo film >/films/list'; echo $stacks/7`)
  const name = 'media-web-1'
  const [before, old] = [await surveyContainers(docker, [name]), await describe(name)]
  await sh(`publish jellyfin ': 2'`)
  assert.is(await update(docker.site), undefined)
  assert.match(await read(name, '/start'), ': 2')

  await sh('docker image prune -af; echo down >fault')
  assert.match(await whyNot(before), 'does not answer')
  await sh('rm fault')
  const { args, undoArgs, warnings } = await plan(before)
  assert.match(warnings.join(), 'The makers of Jellyfin support no downgrade')
  assert.equal([args[0], await returnImages(docker, args)], ['former', 'done'])
  assert.is((await describe(name)).image, old.image)
  await sh('docker image prune -af')
  assert.is(await returnImages(docker, undoArgs), 'done')
  assert.match(await read(name, '/start'), ': 2')

  await sh(`echo WORD=two >${folder}/stack.env`)
  const site = { ...docker.site, changes: { surveyOf: () => before } }
  const trial = { site, guest: { ref: docker.ref }, step: loneStep() }
  await startServices(trial as never, [{ kind: 'container', name, how: 'compose' }])
  const { config, mounts } = await describe(name)
  assert.equal([config.Labels.word, mounts], ['two', old.mounts])
  assert.is(config.Labels['com.docker.compose.project.working_dir'], '/data/compose/7')
  assert.is(await read(name, '/films/list'), 'film')
})

// Watchtower copies the labels and the HostConfig, which names no anonymous volume (its pkg/container/client.go).
real('after the steps of Watchtower, a stack gets its lost volume back', async () => {
  const name = 'recipes-web-1'
  await sh(`install_portainer; publish recipes ': 1'; mkdir $stacks/8
echo '{ services: { web: { image: "${AT}/recipes" } } }' >$stacks/8/docker-compose.yml
deploy 8 recipes up -d; docker exec ${name} sh -c 'echo entry >/anonymous/rows'`)
  const before = await surveyContainers(docker, [name])
  await sh(`publish recipes ': 2'; docker pull ${AT}/recipes
docker inspect -f '{{range $key, $value := .Config.Labels}}{{$key}}={{println $value}}{{end}}' ${name} | grep -v config_files >labels
docker rm -f ${name}; docker run -d --name ${name} --label-file labels --network recipes_default --network-alias web ${AT}/recipes
docker rmi -f ${before.services[0].image.id}`)
  assert.is(await returnImages(docker, (await plan(before)).args), 'done')
  assert.match(await read(name, '/start /anonymous/rows'), /^: 1.*\nentry$/)
  assert.is(await update(docker.site), undefined, 'some versions of Portainer name no file')
  assert.match(await read(name, '/start /anonymous/rows'), /^: 2.*\nentry$/)
  assert.is(await sh('ls /data'), '', 'Compose needs no folder in the guest')
})

real('in its own project, Jarvis updates and reverts the others, but never itself', async () => {
  await sh(`publish jarvis ': 1'; publish notes ': 1'; mkdir jarvis
echo '{ services: { jarvis: { image: "${AT}/jarvis", network_mode: none }, notes: { image: "${AT}/notes", network_mode: none, depends_on: [jarvis] } } }' >jarvis/compose.yaml
(cd jarvis; docker compose up -d); publish jarvis ': 2'; publish notes ': 2'`)
  const before = await surveyContainers(docker, ['jarvis-jarvis-1', 'jarvis-notes-1'])
  const own = await readRun('jarvis-jarvis-1')
  const { left } = await readImages(inOwnGuest(), docker.ref, 'it')
  assert.match(left[0].text, 'is Jarvis itself')
  assert.is(await update(inOwnGuest()), undefined)
  assert.is(await returnImages(docker, (await plan(before, inOwnGuest())).args), 'done')
  assert.match(await read('jarvis-notes-1', '/start'), ': 1')
  assert.is(await readRun('jarvis-jarvis-1'), own)
  await sh('cd jarvis; docker compose pull jarvis; docker compose up -d jarvis')
  assert.match(await whyNot(before, inOwnGuest()), 'does not replace its own container')
})

real.run()
