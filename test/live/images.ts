/** Updates of a Compose project from a registry inside its guest, by hand and on a schedule. */
import { minutes } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { demandEnd, leavingNothing, request, startJob } from './jobs.ts'
import { findAlarm } from './judge.ts'
import { NAME } from './ownership.ts'
import { inside } from './service-guest.ts'
import type { LiveDrill, Trial } from './trial.ts'
import { publishPackage } from './updates.ts'

const IMAGE = '127.0.0.1:5000/app:1'
const RECORDS = '/var/lib/docker/volumes/drill_data/_data/records'

const INSTALL = `export DEBIAN_FRONTEND=noninteractive
docker compose version >/dev/null 2>&1 && command -v docker-registry >/dev/null ||
  { apt-get -q update; apt-get -qy install docker.io docker-compose docker-registry busybox-static curl; }
printf '%s\\n' 'version: 0.1' 'storage: {filesystem: {rootdirectory: /var/lib/docker-registry}}' 'http: {addr: "127.0.0.1:5000"}' > /etc/docker/registry/config.yml
systemctl enable docker docker-registry; systemctl restart docker docker-registry
until curl -fs 127.0.0.1:5000/v2/; do sleep 1; done`

/** `worker` has no restart policy, so only Jarvis brings it back after a rollback. */
const PROJECT = `mkdir -p /opt/drill; cd /opt/drill; echo PORT=8080 > .env
cat > compose.yaml <<'END'
services:
  app: {image: "${IMAGE}", network_mode: host, restart: unless-stopped, volumes: ["data:/data"], environment: {PORT: "\${PORT}"}}
  worker: {image: "${IMAGE}", network_mode: none, command: [sleep, 1d], stop_grace_period: 1s}
volumes: {data: {}}
END
docker compose up -d; head -c 1000000 /dev/urandom > ${RECORDS}`

/** It cannot read migrated records, so that the old image does not help after a migration. */
const SERVE =
  'busybox grep -qsx migrated /data/records && exit 1; httpd -p $PORT -h /www; trap exit TERM; sleep 1d & wait'

/** Pushed under another name of the registry, so that the tag in the guest stays where it is. */
const publish = (t: Trial, version: string, start: string): Promise<string> =>
  t.sh(
    inside(
      t,
      `rm -rf /tmp/image; mkdir -p /tmp/image/bin /tmp/image/www; cd /tmp/image; cp "$(command -v busybox)" bin/
for program in sh httpd sleep; do ln -s busybox bin/$program; done
echo ${version} > www/index.html; echo '${start}' > start
tar -c . | docker import -c 'CMD ["sh","/start"]' - localhost:5000/app:1
docker push localhost:5000/app:1; docker image rm localhost:5000/app:1`,
    ),
  )

const read = (t: Trial, script: string): Promise<string> => t.sh(inside(t, script))

const prepare = async (t: Trial): Promise<void> => {
  const isNew = !(await t.target.holds(`grep -q keyctl /etc/pve/lxc/${t.vmid}.conf`))
  if (isNew)
    await t.sh(
      `pct set ${t.vmid} --net0 ${t.site.cards![2]} --features nesting=1,keyctl=1 --tags ${NAME}`,
    )
  await t.up()
  if (isNew) {
    await read(t, INSTALL)
    await publish(t, 'first', SERVE)
    await read(t, PROJECT)
  }
  const [name, address] = [t.result.name, await read(t, `hostname -I | cut -d ' ' -f 1`)]
  await t.child.json(paths.services(), {
    name,
    guest: `${t.vmid}`,
    type: 'http',
    target: `http://${address}:8080/`,
    everySeconds: '5',
    timeoutSeconds: '3',
  })
  t.undo.push(() => t.child.json(paths.checkAction(name, 'delete'), {}))
  await t.until(
    'the check passes',
    async () => (await t.child.json<{ status: string }>(paths.check(name))).status === 'up',
  )
}

const servedBy = (t: Trial): Promise<string> => read(t, 'curl -fs 127.0.0.1:8080')

/** `work` returns the version that must be served afterwards. The records must be those from before. */
const drill = (name: string, work: (t: Trial, before: string) => Promise<string>): LiveDrill => ({
  name,
  is: 'fault',
  guest: { name: 'images', type: 'lxc', diskGiB: 2, options: { memory: 512 } },
  runs: 'alone',
  whyNot({ cards, canSnapshot, template }) {
    if (!cards || !canSnapshot) return 'needs --network and a storage with snapshots'
    return template.includes('debian-12') && 'needs Compose 2, which Debian 12 lacks'
  },
  async run(t) {
    await prepare(t)
    const [since, records] = [t.clock.now(), await read(t, `sha256sum ${RECORDS}`)]
    await leavingNothing(t, async () => {
      const wanted = await work(t, await servedBy(t))
      t.demand((await servedBy(t)) === wanted, `it does not serve ${wanted}`)
    })
    t.demand((await read(t, `sha256sum ${RECORDS}`)) === records, 'its records have changed')
    const counts = await read(t, 'echo $(docker ps -q | wc -l) $(docker images -aq | wc -l)')
    t.demand(counts === '2 1', `containers that run, and images: ${counts}`)
    // The tag must name the image that runs, or the owner's next `up` would bring the bad one.
    const again = await read(t, 'cd /opt/drill; docker compose up -d 2>&1')
    t.demand(!again.includes('Recreate'), 'docker compose up recreates a container')
    const alarm = findAlarm(t.seen, [t.object], since, true)
    t.demand(!alarm, `false ${alarm}`)
  },
})

const update = async (t: Trial, expected: RegExp): Promise<void> => {
  await demandEnd(
    t,
    await startJob(t, 'guest_update', { vmids: [t.vmid], images: true, probationHours: 0 }),
    expected,
  )
}

const ROLLED_BACK = /rolled back.*drill-app-1.*works again/

const runSchedule = async (t: Trial): Promise<string> => {
  const since = t.clock.now()
  const bounds = {
    hour: new Date(since).getUTCHours(),
    waitDays: 0,
    probationHours: 0,
    tag: NAME,
    images: true,
    reboot: true,
  }
  const save = async (args: object) =>
    t.child.approve((await request(t, 'guest_update_schedule', args))!)
  await save({ day: 'daily', ...bounds })
  t.undo.push(() => save({ day: 'off' }))
  const isReport = ({ at, subject }: { at: number; subject: string }) =>
    at >= since && subject.startsWith('Scheduled')
  return (await t.until('the message arrives', () => t.seen.alerts.find(isReport), minutes(30)))
    .subject
}

export const imageDrills: LiveDrill[] = [
  drill('image-updated', async (t) => {
    await publish(t, 'good', SERVE)
    await update(t, /is updated: 1 image/)
    return 'good'
  }),
  drill('image-crashes', async (t, before) => {
    await publish(t, 'crashing', 'exit 1')
    // The registry is another service of the guest, so the old image comes first, and the snapshot stays.
    await update(t, /old images again.*drill-app-1.*works again/)
    await demandEnd(t, await startJob(t, 'guest_update_accept', { vmid: t.vmid }), /./)
    return before
  }),
  drill('image-damages-data', async (t, before) => {
    await publish(
      t,
      'damaging',
      'echo migrated > /data/records; httpd -p $PORT -h /www; sleep 12; exit 1',
    )
    await update(t, ROLLED_BACK)
    return before
  }),
  drill('update-scheduled', async (t) => {
    await publish(t, 'scheduled', SERVE)
    await publishPackage(t, ':', 'touch /run/reboot-required')
    const pid = await t.sh(`echo ${t.pid}`)
    const subject = await runSchedule(t)
    t.demand(subject.endsWith(': 1 guest updated'), subject)
    // The message can come before the next poll of the jobs.
    await t.until('the jobs end', () =>
      [...t.seen.jobs.values()].every(({ state }) => state !== 'running'),
    )
    const jobs = [...t.seen.jobs.values()].sort((a, b) => a.id - b.id).slice(-3)
    const texts = jobs.map(({ text }) => text).join(' ')
    t.demand(/A copy .* works.*is updated: 1 package\..*is updated: 1 image/.test(texts), texts)
    t.demand(await t.target.holds(`test ${t.pid} != ${pid}`), 'the guest was not rebooted')
    const backups = `for s in $(pvesm status --content backup | awk '$3 == "active" { print $1 }'); do pvesm list $s --content backup --vmid ${t.vmid}; done`
    t.demand(!(await t.sh(backups)).includes(':backup/'), 'the backup of the rehearsal is left')
    return 'scheduled'
  }),
]
