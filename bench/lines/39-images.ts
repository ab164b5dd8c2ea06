import { readFileSync } from 'node:fs'
import { readImages } from '../../lib/jobs/updates/images/look.ts'
import { startDocker, unpackDocker } from '../../test/support/real-docker.ts'
import { atMost, type Line, median } from '../frame.ts'

const IMAGES = 20
const TICKS_PER_SECOND = 100

/** Fields 14 to 17 of /proc/PID/stat: the time of a process, and of its children that have ended. */
const secondsIn = (stat: string, firstField: number): number =>
  stat
    .split(' ')
    .slice(firstField - 1, 17)
    .reduce((sum, ticks) => sum + Number(ticks) / TICKS_PER_SECOND, 0)

/** Each image has a project of its own. The scripts are children of this process. */
export const line: Line = {
  id: 39,
  name: 'images',
  async run({ quick }) {
    unpackDocker()
    const docker = await startDocker()
    const daemons = async () =>
      (await docker.sh(`grep -hE '^[0-9]+ .(dockerd|containerd). ' /proc/[0-9]*/stat || true`))
        .split('\n')
        .reduce((sum, stat) => sum + secondsIn(stat, 14), 0)
    const scripts = () => secondsIn(readFileSync('/proc/self/stat', 'utf8'), 16)
    try {
      await docker.sh(`for n in $(seq ${IMAGES}); do
  publish app$n:1 ": $n"; mkdir p$n
  echo "services: { app: { image: '127.0.0.1:5001/app$n:1', network_mode: none } }" >p$n/compose.yaml
  docker compose --project-directory p$n up -d
done`)
      const costs: number[] = []
      while (costs.length < (quick ? 1 : 5)) {
        const before = (await daemons()) + scripts()
        const { current } = await readImages(docker.site, docker.ref, 'the guest')
        if (current !== IMAGES) throw new Error(`Only ${current} images are current.`)
        costs.push(scripts() + (await daemons()) - before)
      }
      const what = `CPU time in a guest for the daily check of ${IMAGES} current images`
      return [atMost(5, { id: '39', what, value: median(costs), unit: 's' })]
    } finally {
      await docker.close()
    }
  },
}
