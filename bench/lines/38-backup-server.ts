import { startPbs } from '../../lab/pbs/server.ts'
import { systemClock as clock } from '../../lib/base/clock.ts'
import { openTestJarvis } from '../../test/support/test-jarvis.ts'
import { atMost, type Line } from '../frame.ts'

const SIZE = { groups: 1000, snapshots: 50 }

/** Milliseconds of this process, which also runs the simulated servers. */
const cpuOf = async (work: () => Promise<unknown>): Promise<number> => {
  const before = process.cpuUsage()
  await work()
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1000
}

export const line: Line = {
  id: 38,
  name: 'a backup server with 50,000 snapshots',
  async run() {
    const pbs = await startPbs({ clock, size: SIZE })
    const jarvis = await openTestJarvis({ backupServers: [pbs.config] })
    const calls: string[] = []
    pbs.onCall((call) => calls.push(call))
    const listings = () => calls.filter((call) => call.endsWith('/snapshots')).length
    try {
      const server = jarvis.services.backupServers.find('pbs')
      // A slow machine needs several polls.
      for (let polls = 0; listings() < SIZE.groups; polls++) {
        if (polls > 9) throw new Error('The snapshots were not listed.')
        await server.refresh()
      }
      calls.length = 0
      await server.refresh()
      const show = async () => {
        const page = await (await jarvis.get('/backup-servers', 'alice', 'text/html')).text()
        if (!page.includes('50000 verified')) throw new Error('The page lacks the snapshots.')
      }
      const first = await cpuOf(show)
      const costs: number[] = []
      for (let i = 0; i < 9; i++) costs.push(await cpuOf(show))
      return [
        atMost(200, {
          ...{
            id: '38a',
            what: 'CPU of the page of a backup server with 50,000 snapshots',
            unit: 'ms',
          },
          value: costs.sort((a, b) => a - b)[4]!,
          note: `the first, which loads its code: ${Math.round(first)} ms`,
        }),
        atMost(0, {
          ...{ id: '38b', what: 'listings of snapshots in a quiet poll', unit: 'requests' },
          value: listings(),
          note: `of ${calls.length} requests`,
        }),
      ]
    } finally {
      await jarvis.close()
      await pbs.stop()
    }
  },
}
