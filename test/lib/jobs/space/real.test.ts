/** The scripts on a real ext4 that is full to its last block, with real Docker. The tests build on each other. */
import * as assert from 'uvu/assert'
import { diskInGuest, readUse, runAt } from '../../../../lib/jobs/space/disk.ts'
import { offerFiles } from '../../../../lib/jobs/space/offer-files.ts'
import { parseParts, readParts, sizeOf } from '../../../../lib/jobs/space/parts.ts'
import { FREE, PARTS } from '../../../../lib/jobs/space/scripts.ts'
import { noDocker, startDocker } from '../../../support/real-docker.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const real = suiteNeeding('space with real programs', noDocker())
const AT = '127.0.0.1:5000'
const JOURNAL = `/var/log/journal/${'a'.repeat(32)}`
/** The guest shares the files of this machine, whose search would take too long. Its own are in its home. */
const NARROW_FIND = `cat >/usr/local/sbin/find <<'END'
#!/bin/sh
[ "$1" = / ] || exec /usr/bin/find "$@"
while [ "$1" != -xdev ]; do shift; done
exec /usr/bin/find "$HOME" "$@"
END
chmod +x /usr/local/sbin/find`

let docker: Awaited<ReturnType<typeof startDocker>>
let disk: ReturnType<typeof diskInGuest>
const free = ({ kind, ids = [] }) => runAt(docker.site, disk, FREE, [disk.mount, kind, ...ids])
const offered = async () => (await offerFiles(docker.site, disk)).items.filter(({ size }) => size)

real.before(async () => {
  docker = await startDocker()
  await docker.sh(NARROW_FIND)
  disk = diskInGuest(docker.ref, 'it', `${docker.home}/data`)
  await docker.sh(`for image in app:2 stopped:1 down:1 app:2; do publish $image ": $(date +%N)"; docker pull -q ${AT}/$image; done
tar -C image -c bin | docker import - built-here
docker create --network none ${AT}/stopped:1
docker run --name loud --network none -v records:/data ${AT}/app:2 sh -c 'busybox seq 1000 >/data/records; busybox yes $(busybox seq 300) | busybox head -c 20000000' >/dev/null
mkdir -p data/journal data/apt data/nas /var/log/journal
mount --bind data/journal /var/log/journal; mount --bind data/apt /var/cache/apt
mkdir -p data/apt/archives ${JOURNAL}; fallocate -l 10M data/apt/archives/a.deb
for name in system system@1 system@2 system@3 export@0; do fallocate -l 4M ${JOURNAL}/$name.journal; done
fallocate -l 30M data/nas/hidden; mount -t tmpfs none data/nas; fallocate -l 40M data/nas/elsewhere
cat /dev/zero >'data/<b>photos\n999999\t1\t.' || true; sync -f data`)
})
real.after(() => docker.close())

real('the parts stay on one file system, and no name forges a line', async () => {
  const use = await readUse(docker.site, disk)
  const { parts, notes } = await readParts(docker.site, disk, use)
  const names = parts.map(({ name }) => name).join('\n')
  assert.ok(use.used / use.total > 0.99)
  assert.equal(notes, [])
  assert.match(parts[0].name, 'photos?999999')
  assert.ok(/nas\/hidden/.test(names) && !/elsewhere/.test(names), names)
})

real('BusyBox counts too, and a count that is cut off is known as such', async () => {
  const { used } = await readUse(docker.site, disk)
  const script = `exec /usr/local/sbin/busybox sh -c "$1" sh "$2" 2000`
  const output = await runAt(docker.site, disk, script, [PARTS, disk.mount])
  const whole = parseParts(output, disk.mount, used)
  assert.ok(!whole.isCutOff && Math.abs(whole.counted / used - 1) < 0.2, output)
  assert.ok(parseParts(output.split('\n')[0], disk.mount, used).isCutOff)
})

real('it frees what it has promised, and nothing else', async () => {
  const items = (await offered()).filter(({ id }) => id !== 'other-images')
  assert.equal(
    items.map(({ kind, caution }) => `${kind}${caution ? '' : ' (ticked)'}`),
    ['journals', 'packages (ticked)', 'logs', 'images (ticked)'],
  )
  assert.match(items[2].title, /container loud$/)
  const before = await readUse(docker.site, disk)
  for (const item of items) await free(item)
  const freed = before.used - (await readUse(docker.site, disk)).used
  assert.ok(Math.abs(sizeOf(items) / freed - 1) < 0.05, `${sizeOf(items)} and ${freed}`)
  const left = await docker.sh(`ls ${JOURNAL}; wc -l <data/volumes/records/_data/records
docker image ls --format '{{.Repository}}:{{.Tag}}' | sed 's,.*/,,' | sort`)
  assert.is(
    left.replaceAll('\n', ' '),
    'export@0.journal system.journal system@3.journal 1000 app:2 built-here:latest down:1 stopped:1',
  )
})

real(
  'an image that has got a container stays, as does a file behind the name of a log',
  async () => {
    const [image] = await offered()
    const id = await docker.sh(`id=$(docker create --network none ${AT}/down:1); echo $id
ln -sf ~/data/nas/elsewhere data/containers/$id/$id-json.log`)
    assert.match(await free(image).catch(String), 'is being used')
    await free({ kind: 'logs', ids: [id] })
    assert.is(await docker.sh('stat -c %s data/nas/elsewhere'), `${40 * 2 ** 20}`)
  },
)

real(
  'the log of a running container goes only with its restart, and can be read afterwards',
  async () => {
    await docker.sh(
      `docker run -d --name open --network none --stop-timeout 0 ${AT}/app:2 sh -c '[ -e /ran ] || busybox yes $(busybox seq 300) | busybox head -n 8000; : >/ran; echo up; busybox sleep 999'`,
    )
    const lastLine = () =>
      docker.sh(`timeout 20 sh -c 'until docker logs --tail 1 open | grep up; do :; done'`)
    await lastLine()
    const [log] = await offered()
    assert.is(log.caution, 'This restarts open, and resumes it if it is paused.')
    assert.match(await free({ ...log, kind: 'logs' }).catch(String), 'has been started')
    await docker.sh(`docker create --name follower --network container:open ${AT}/app:2`)
    assert.equal(await offered(), [])
    await docker.sh('docker rm follower')
    await free(log)
    assert.equal([await lastLine(), await offered()], ['up', []])
  },
)

real('the ticks leave a tag of the owner, a project that is down, a pin and a build', async () => {
  await docker.sh(`rm data/*photos*; pull() { publish $1 ": $(date +%N)"; docker pull -q ${AT}/$1; }
project() { mkdir "$1"; echo "services: {db: {image: '$2', network_mode: none}}" >"$1/compose.yaml"; }
pull db:latest; project blog ${AT}/db:latest
pull db:16; project 'my wiki' $(docker image inspect -f '{{index .RepoDigests 0}}' ${AT}/db:16)
pull db:16; docker tag ${AT}/db:16 ${AT}/db:known-good
pull db:16; docker image inspect -f '{{.ID}}' ${AT}/db:16 >replaced
tar -C image -c bin | docker import - >built
pull db:16; docker create --network none ${AT}/db:16`)
  const ticked = (await offered()).filter(({ caution }) => !caution)
  assert.equal(
    ticked.map(({ ids }) => ids),
    [[await docker.sh('cat replaced')]],
  )
  await free(ticked[0])
  const left =
    await docker.sh(`for project in blog 'my wiki'; do (cd "$project"; docker compose create --pull never); done
docker image inspect ${AT}/db:known-good $(cat built) >/dev/null; docker image ls -aq ${AT}/db | wc -l`)
  assert.is(left, '4')
})

real('nothing of Docker is offered beside the Supervisor of Home Assistant', async () => {
  assert.ok((await offered()).some(({ kind }) => kind === 'images'))
  await docker.sh(`docker create --name hassio_supervisor --network none ${AT}/app:2`)
  assert.equal(await offered(), [])
  assert.match((await offerFiles(docker.site, disk)).notes[0], 'Home Assistant manages')
})

real.run()
