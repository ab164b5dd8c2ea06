/** Which services Compose is given, and when none. images-real.compose.test.ts has the real Compose. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { reachOf } from '../../../../lib/jobs/updates/images/reach.ts'

const service = (depends_on = {}) => ({
  depends_on,
  networks: { front: {} },
  volumes: [],
  volumes_from: [],
  secrets: [],
  configs: [],
  profiles: [],
  image: '',
})

/** An application behind a migration, and a proxy that restarts with it. `changes` are by service. */
const reach = (chosen, changes = {}) => {
  const services = {
    migrate: service(),
    app: service({ migrate: { condition: 'service_completed_successfully' } }),
    proxy: service({ app: { restart: true } }),
  }
  const members = Object.keys(services).map((name) => ({
    id: name,
    name,
    service: name,
    image: name,
    runs: name !== 'migrate',
    exitCode: 0,
    volumes: {},
    networks: ['front'],
    labels: { 'com.docker.compose.config-hash': 'a' },
    ...changes[name],
  }))
  const hashes = members.map(({ name }) => `${name} a`)
  const project = { services, members, hashes, networks: {}, plan: [] }
  const outdated = members.filter(({ name }) => name === chosen)
  const needed = members.filter(({ isNeeded }) => isNeeded)
  return reachOf({ project, chosen: outdated, outdated, all: members, needed })
}

test('a migration and its application go together, whichever has the new image', () => {
  const whole = {
    services: ['app', 'migrate', 'proxy'],
    oneShots: ['migrate'],
    followers: ['proxy'],
  }
  assert.equal([reach('app'), reach('migrate')], [whole, whole])
})

test('a stopped follower stays off', () => {
  assert.equal(reach('app', { proxy: { runs: false } }).services, ['app', 'migrate'])
})

test('a project is left alone if Compose would change more than the update', () => {
  for (const [changes, says] of [
    [{ app: { networks: ['front', 'added'] } }, 'is connected to added, front'],
    [{ app: { networks: [] } }, 'is connected to no network'],
    [{ proxy: { hasTagMoved: true } }, 'would also give proxy another image'],
    [{ proxy: { skipLabel: 'jarvis.update=false' } }, 'would also recreate proxy'],
    [{ proxy: { isNeeded: true } }, 'may be needed to reach Jarvis'],
    [{ migrate: { exitCode: 1 } }, 'did not succeed last time'],
    [{ migrate: { runs: true } }, 'is still running'],
  ])
    assert.match(String(reach('app', changes)), says)
})

test.run()
