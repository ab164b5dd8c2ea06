import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer as createHttp, type RequestListener, type Server } from 'node:http'
import { createServer as createHttps } from 'node:https'
import type { AddressInfo } from 'node:net'
import { createCertificates } from '../../lab/proxmox/certificates.ts'
import { atMost, type Line, pause } from '../frame.ts'
import { buildBundle, startServer, withInstallation } from '../load/installation.ts'

const CHECKS = 500
const SETTLE_MS = 60_000
const MEASURE_MS = 120_000
const PAGE = `${'<p>A line of the page.</p>\n'.repeat(400)}Welcome`

const listen = async (server: Server): Promise<string> => {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** Of five checks, two search a page of 11 kB by HTTP, two by HTTPS, and one opens a port. */
const measure = (count: number, share: number) =>
  withInstallation({ nodes: 3, guests: 30 }, async (installation) => {
    let answers = 0
    const answer: RequestListener = (_, response) => response.end(PAGE, () => answers++)
    const { nodes } = createCertificates([{ name: 'web', ip: '127.0.0.1' }], Date.now())
    const servers = [createHttp(answer), createHttps(nodes.get('web')!, answer)]
    installation.onStop(() => {
      for (const one of servers) one.close()
    })
    const [plain, secure] = await Promise.all(servers.map(listen))
    const http = { http: `http://${plain}`, keyword: 'Welcome' }
    const https = { http: `https://${secure}`, keyword: 'Welcome', insecure: true }
    const kinds = [http, https, http, https, { tcp: plain }]
    const checks = Array.from({ length: count }, (_, i) => ({
      name: `check ${i}`,
      ...kinds[i % 5],
    }))
    const file = installation.env.JARVIS_CONFIG!
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), checks }))
    const server = await startServer(installation)
    await pause(SETTLE_MS * share)
    const before = { cpu: server.cpuMs(), answers }
    const ms = MEASURE_MS * share
    await pause(ms)
    if (answers - before.answers < (0.75 * count * ms) / 60_000)
      throw new Error('The checks did not run once a minute.')
    return { cpu: (100 * (server.cpuMs() - before.cpu)) / ms, mb: server.peakMb() }
  })

export const line: Line = {
  id: 37,
  name: 'service checks',
  async run({ quick }) {
    buildBundle()
    const share = quick ? 0.25 : 1
    const [none, many] = await Promise.all([measure(0, share), measure(CHECKS, share)])
    const what = `${CHECKS} checks a minute (HTTP, HTTPS, TCP) add`
    return [
      atMost(3, {
        id: '37a',
        what: `CPU that ${what}`,
        value: many.cpu - none.cpu,
        unit: '% of a core',
      }),
      atMost(30, {
        id: '37b',
        what: `highest RSS that ${what}`,
        value: many.mb - none.mb,
        unit: 'MB',
      }),
    ]
  },
}
