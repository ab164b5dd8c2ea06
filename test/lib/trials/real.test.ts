/** How a trial starts a Compose project, with real Docker. */
import * as assert from 'uvu/assert'
import { readRuns, startServices } from '../../../lib/trials/services.ts'
import { loneStep } from '../../support/job-step.ts'
import { noDocker, startDocker } from '../../support/real-docker.ts'
import { suiteNeeding } from '../../support/requirements.ts'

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

real.run()
