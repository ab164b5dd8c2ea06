/** How a trial starts a Compose project, with real Docker. */

import * as assert from 'uvu/assert'
import { planProject } from '../../../../lib/jobs/trials/edits/compose.ts'
import { readBack } from '../../../../lib/jobs/trials/files/read-back.ts'
import { readRuns, reverseStarts, startServices } from '../../../../lib/jobs/trials/services.ts'
import { loneStep } from '../../../support/job-step.ts'
import { noDocker, startDocker } from '../../../support/real-docker.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const real = suiteNeeding('the starts of a trial with real Docker', noDocker())

real('a project that is down comes up with its volume, and never with an empty one', async () => {
  const docker = await startDocker()
  try {
    const web = { kind: 'container', name: 'web' }
    const roots = ['compose.yaml', '.env'].map((name) => ({ path: `${docker.home}/shop/${name}` }))
    const site = {
      ...docker.site,
      changes: { surveyOf: () => ({ services: [{ ...web, roots }] }) },
    }
    const run = { site, guest: { label: 'it', ref: docker.ref }, step: loneStep() }
    const start = () => startServices(run, [{ ...web, how: 'compose' }])
    await docker.sh(`publish shop :; mkdir shop; cd shop
echo '{ services: { web: { image: "127.0.0.1:5001/shop", container_name: web, network_mode: none, volumes: ["data:/data"] } }, volumes: { data: {} } }' >compose.yaml
docker compose -p other create; docker compose -p other down`)
    assert.is(await start().catch((error) => error.details.rule), 'volumes')
    assert.not.match(await docker.sh('docker volume ls -q'), 'shop_data')

    await docker.sh('echo COMPOSE_PROJECT_NAME=other >shop/.env')
    await start()
    assert.is((await readRuns(run, [web]))[0].is, 'running')
    await docker.sh('docker kill web')
    assert.is((await readRuns(run, [web]))[0].is, 'off')
  } finally {
    await docker.close()
  }
})

real(
  'an edit pulls what it adds, and outlasts a container that saves its settings on stopping',
  async () => {
    const docker = await startDocker()
    try {
      const site = { ...docker.site, changes: { surveyOf: () => undefined } }
      const [folder, path] = [`${docker.home}/job`, `${docker.home}/shop/settings`]
      const run = { site, guest: { label: 'it', ref: docker.ref }, step: loneStep(), folder }
      await docker.sh(`publish shop :; publish till 'echo till'; docker rmi 127.0.0.1:5001/till || :
mkdir -p shop "job/new$PWD/shop" "job/files$PWD/shop"
echo 'colour red' | tee shop/settings >job/files${path}; echo 'colour blue' >job/new${path}
cd shop; cat >run <<'END'
read -r loaded </shop/settings
trap 'echo "$loaded" >/shop/settings; exit' TERM
: >/shop/ready; sleep 600 & wait
END
echo 'services:
  web: { image: "127.0.0.1:5001/shop", container_name: web, network_mode: none, entrypoint: sh /shop/run, volumes: [".:/shop"] }' >compose.yaml
docker compose up -d; timeout 30 sh -c 'until [ -e ready ]; do :; done'
echo '  till: { image: "127.0.0.1:5001/till", network_mode: none, restart: always, stop_signal: SIGKILL }' >>compose.yaml`)
      const starts = [{ kind: 'container', name: 'web', how: 'compose', adds: ['till'] }]
      assert.equal((await startServices(run, starts)).added, ['shop-till-1'])
      await startServices(run, reverseStarts(starts))
      assert.is((await docker.sh("docker ps -a --format '{{.Names}}'")).trim(), 'web')

      const restarted = [{ kind: 'container', name: 'web', how: 'restart' }]
      await docker.sh("echo 'colour blue' >shop/settings")
      await startServices(run, restarted)
      assert.equal(await readBack(run, [{ path }], { restarted }), [path])
      assert.is((await docker.sh('cat shop/settings')).trim(), 'colour blue')
      assert.is((await readRuns(run, restarted))[0].is, 'running')
      assert.equal(await readBack(run, [{ path }], { restarted: [] }), [])
    } finally {
      await docker.close()
    }
  },
)

real('the undo of an edit leaves a container that another Compose file defines', async () => {
  const docker = await startDocker()
  try {
    const web = { kind: 'container', name: 'web' }
    const path = `${docker.home}/shop/compose.override.yaml`
    const services = [{ ...web, roots: [{ path }, { path: `${docker.home}/shop/.env` }] }]
    const site = { ...docker.site, changes: { surveyOf: () => ({ services }) } }
    const run = { site, guest: { label: 'it', ref: docker.ref }, step: loneStep() }
    const before = 'services:\n  web: { container_name: web }\n'
    await docker.sh(`publish shop :; mkdir shop; cd shop; echo '${before}' >${path}
echo 'services: { web: &shop { image: "127.0.0.1:5001/shop", network_mode: none }, db: *shop }' >compose.yaml
docker compose create`)
    const starts = [{ ...web, how: 'compose' }]
    const after = `${before}  db: { restart: always }\n  till: { image: till }\n`
    const sentences = await planProject(run, starts, { path, before, after })
    await startServices(run, reverseStarts(starts))
    assert.match(await docker.sh("docker ps -a --format '{{.Names}}'"), 'shop-db-1')
    assert.equal(sentences, ['Jarvis also pulls and starts till.'])
  } finally {
    await docker.close()
  }
})

/** Runs a container with these options, whose edit is lost. */
const loseEdit = async (docker, options) => {
  const [folder, path] = [`${docker.home}/job`, `${docker.home}/settings`]
  await docker.sh(`publish shop :; mkdir -p "job/new$PWD" "job/files$PWD"
echo red | tee settings >job/files${path}; echo blue >job/new${path}
docker run -d --name web --network none --stop-signal KILL ${options} 127.0.0.1:5001/shop`)
  const run = {
    site: docker.site,
    guest: { label: 'it', ref: docker.ref },
    step: loneStep(),
    folder,
  }
  const restarted = [{ kind: 'container', name: 'web', how: 'restart' }]
  return () => readBack(run, [{ path }], { restarted })
}

real('a container that a stop would delete is not stopped to write a file again', async () => {
  const docker = await startDocker()
  try {
    const writeAgain = await loseEdit(docker, '--rm')
    const rule = await writeAgain().catch((error) => error.details.rule)
    assert.match(await docker.sh("docker ps --format '{{.Names}}'"), 'web')
    assert.is(rule, 'auto-remove')
  } finally {
    await docker.close()
  }
})

real('a job that is cancelled while it writes a file again starts the container', async () => {
  const docker = await startDocker()
  try {
    const writeAgain = await loseEdit(docker, '')
    // The script copies while the container is stopped, and a cancelled job sends it this signal.
    await docker.sh(`cd /usr/local/sbin; printf '#!/bin/sh\\nkill -TERM $PPID\\n' >cp; chmod +x cp`)
    assert.is(await writeAgain().catch((error) => error.kind), 'unreachable')
    assert.match(await docker.sh("docker ps --format '{{.Names}}'"), 'web')
  } finally {
    await docker.close()
  }
})

real.run()
