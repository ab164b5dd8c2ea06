/** Image updates in the simulated cluster. images-real.test.ts runs the same against real Docker. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { publishImage, setRegistryFault } from '../../../../lab/world/images.ts'
import { systemClock } from '../../../../lib/base/clock.ts'
import { watchContainers, withDetails } from '../../../../lib/jobs/judge/container-health.ts'
import { newRunName } from '../../../../lib/jobs/steps/detached.ts'
import { dataOutside } from '../../../../lib/jobs/updates/images/data.ts'
import { pullImages, recreate } from '../../../../lib/jobs/updates/images/images.ts'
import { readImages } from '../../../../lib/jobs/updates/images/look.ts'
import { whyNotAsBefore } from '../../../../lib/jobs/updates/images/proof.ts'
import { partsOf } from '../../../../lib/jobs/updates/images/registry.ts'
import { imageLines } from '../../../../views/updates/images.ts'
import { loneStep } from '../../../support/job-step.ts'
import { openTestJarvis } from '../../../support/test-jarvis.ts'

const images = suite('image updates')

const open = async (t, vmid) => {
  t.jarvis = await openTestJarvis({ ssh: true, inside: true })
  const { world, scenarios } = t.jarvis.lab
  const guest = world.guest(`${vmid}`)
  const ref = { vmid, kind: guest.kind, node: guest.node }
  const site = { ssh: t.jarvis.services.ssh, clock: systemClock, runsIn: () => false }
  const pull = () => pullImages(site, loneStep(), ref, 'it')
  const update = async () =>
    recreate(site, loneStep(), ref, { run: newRunName(), packages: await pull() }, async () => {})
  return { site, world, scenarios, guest, pull, update, read: () => readImages(site, ref, 'it') }
}

images.after.each(async (t) => {
  await t.jarvis?.close()
  t.jarvis = undefined
})

images('the demo has a good image, and a bad one that the old data undoes', async (t) => {
  const { world, scenarios, guest, read, update } = await open(t, 103)
  const { waiting, current, left } = await read()
  assert.equal([waiting.map(({ name }) => name), current], [['prom/prometheus:v3.6.0'], 2])
  assert.equal(
    left.map(({ reason }) => reason),
    ['stopped', 'no-compose', 'no-compose'],
  )
  assert.is(await update(), undefined)
  assert.equal((await read()).waiting, [])

  const before = structuredClone(guest.data)
  const runs = () => world.docker.stateOf(world.docker.find('monitoring-prometheus-1')).running
  scenarios.on('image-breaks', '103')
  await update()
  assert.not.ok(runs())
  guest.data = before
  assert.ok(runs())
  assert.is((await read()).waiting.length, 1)
})

images(
  'with the containerd store, only an image that its registry knows is replaced',
  async (t) => {
    const { site, world, read } = await open(t, 302)
    publishImage(world, 302, 'wiki:1')
    const { ssh } = site
    const readWith = async (origin) => {
      site.ssh = {
        async exec(...call) {
          const result = await ssh.exec(...call)
          const stdout = result.stdout.replace(/^(wiki@\S+) .*/gm, `$1 ${origin}`)
          return {
            ...result,
            stdout: stdout.replace(/^store .*\n|^(?=container )/m, 'store containerd\n'),
          }
        },
      }
      const { waiting, left } = await read()
      return [waiting.length, left.map(({ reason }) => reason)]
    }
    assert.equal(await readWith(`sha256:${'0'.repeat(64)}`), [1, []])
    assert.equal(await readWith('error manifest unknown'), [0, ['built']])
    assert.equal(await readWith('error toomanyrequests'), [0, ['rate-limit']])
  },
)

images('any guest can get images, and each fault of its registry has a sentence', async (t) => {
  const { world, read, pull } = await open(t, 302)
  assert.not.ok((await read()).hasDocker)
  const to = publishImage(world, 302, 'wiki:1')
  assert.is((await read()).waiting[0].to, to)
  const said = {
    down: 'does not answer',
    'rate-limit': 'limits requests',
    login: 'wants a login',
    'no-room': 'no room',
  }
  for (const [fault, words] of Object.entries(said)) {
    setRegistryFault(world, 302, fault)
    assert.match(
      await pull().catch(({ message }) => message),
      new RegExp(`^it is unchanged: .*${words}`),
    )
  }
})

images('all spellings of an image have one repository', () => {
  for (const name of [
    'nginx',
    'nginx:1',
    'library/nginx',
    'docker.io/nginx',
    'index.docker.io/library/nginx:1',
  ])
    assert.is(partsOf(name).repository, 'docker.io/library/nginx')
  assert.equal(Object.values(partsOf('nas:5000/a/b')), [
    'nas:5000',
    'a/b',
    'latest',
    'nas:5000/a/b',
  ])
})

images('data outside the snapshot is named, for projects with a waiting image', () => {
  const outside = (kind, mount, type, settings = {}, name = 'app') => {
    const data = [{ project: 'shop', images: ['app'], path: `${mount}/db`, mount, type }]
    return dataOutside({ waiting: [{ name }], data }, settings, kind).join()
  }
  assert.match(
    outside('qemu', '/nas', 'nfs4'),
    'what shop writes to /nas/db: it is on a network share',
  )
  assert.is(outside('qemu', '/nas', 'nfs4', {}, 'other'), '')
  assert.is(outside('qemu', '/srv', 'ext4', { scsi1: 'local-lvm:vm-1-disk-1' }), '')
  assert.match(outside('qemu', '/srv', 'ext4', { scsi1: '/dev/sdb,backup=0' }), 'passed through')
  assert.is(outside('lxc', '/srv', 'zfs', { mp0: 'tank:subvol-1-disk-1,mp=/srv/,size=8G' }), '')
  assert.match(outside('lxc', '/srv', 'zfs', { mp0: '/tank/srv,mp=/srv' }), 'bind mount')
})

images(
  'a new container must have the mounts and networks of the old one, and the new image',
  () => {
    const before = {
      name: 'p_db_1',
      project: 'p',
      service: 'db',
      volumes: { '/data': 'a' },
      networks: ['n'],
      digest: 'new',
    }
    const after = (change) => whyNotAsBefore([before], [{ ...before, digests: ['new'], ...change }])
    assert.is(after({ name: 'p-db-1', volumes: { '/data': 'a', '/database': 'b' } }), undefined)
    assert.match(after({ volumes: { '/data': 'b' } }), 'no longer has a at /data')
    assert.match(after({ volumes: { '/data': 'a', '/data/db': 'b' } }), 'hides its folder /data/db')
    assert.match(after({ networks: ['m'] }), 'connected to m instead of n')
    assert.match(after({ digests: ['old'] }), 'did not get the new image')
    assert.match(after({ project: 'q' }), 'is gone')
    assert.match(whyNotAsBefore([before, before], [{ ...before, digests: ['new'] }]), 'is gone')
  },
)

images('a container that Compose has renamed is not gone', () => {
  const id = 'a'.repeat(64)
  const seen = (name, replica) =>
    withDetails([{ id, name, state: 'running' }], `${id} 0 policy=no false replica=${replica}`)
  const faults = (before, now) =>
    watchContainers(['p_app_1'], seen('p_app_1', before))(seen('p-app-1', now), 0).length
  assert.equal(
    [faults('p/app/1', 'p/app/1'), faults('p/app/1', 'p/app/2'), faults('//', '//')],
    [0, 1, 1],
  )
})

images('an outdated image that is left alone counts on the page', () => {
  const left = [{ name: 'app:1', reason: 'stopped', text: 'web does not run.', isOutdated: true }]
  const found = { hasDocker: true, waiting: [], current: 0, left }
  const [head, line] = imageLines([{ vmid: 100, name: 'shop', images: { at: 0, found } }], 0)
  assert.match(head, '1 newer image, 0 up to date')
  assert.is(line, '  app:1 has a newer image, but web does not run.')
})

images.run()
