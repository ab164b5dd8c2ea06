import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../bench/compare/meters.ts'
import { readOptions } from '../../bench/compare/options.ts'
import { type Figures, judgeAlerts, type Run, report } from '../../bench/compare/report.ts'
import { root } from '../../bench/frame.ts'
import { createCleanup } from '../../lib/base/cleanup.ts'
import { silentLog } from '../../lib/base/log.ts'

const compare = suite('comparison with peers')

const faults = { crashed: { vmid: 1 }, lostNode: 'b', lostGuests: [2] }

compare('times the first alert after a fault, and counts each healthy guest once', () => {
  const messages = [
    { seconds: -5, alerts: [{ guest: 1 }, { node: 'b' }] },
    { seconds: 10, alerts: [{ node: 'a' }, { guest: 2 }, { guest: 3 }] },
    { seconds: 20, alerts: [{ guest: 1 }, { guest: 3 }, { guest: 4 }] },
    { seconds: 30, alerts: [{ guest: 1 }] },
    { seconds: 201, alerts: [{ node: 'b' }] },
  ]
  assert.equal(judgeAlerts(messages, faults, 200), {
    crash: 20,
    lostNode: Infinity,
    falseBefore: 1,
    falseAfter: 2,
  })
})

/** Figures that are not given meet their targets: 1 for Jarvis, 100 for a peer, no false alarm. */
const runOf = (products: Record<string, Partial<Figures>>, guests = 30): Run => ({
  guests,
  limit: 200,
  products: Object.entries(products).map(([name, given]) => ({
    name,
    version: '1',
    figures: new Proxy({ falseBefore: 0, falseAfter: 0, ...given } as Figures, {
      get: (figures, key: keyof Figures) => figures[key] ?? (name === 'Jarvis' ? 1 : 100),
    }),
  })),
})

compare('judges against the peer that the target names for the size', () => {
  const products = { Jarvis: { rss: 90 }, Pulse: { rss: 300 }, PegaProx: { rss: 100 } }
  assert.ok(report([runOf(products)]).isMet)
  const { text, isMet } = report([runOf(products), runOf(products, 800)])
  assert.not.ok(isMet)
  assert.match(text, '| 30 | ≤ 1.5 × Pulse | 0.3 × | met |')
  assert.match(text, '| 800 | ≤ 0.8 × PegaProx | 0.9 × | missed |')
})

compare('memory may grow by 5 % over a former release, which is no peer otherwise', () => {
  const beside = (rss: number) =>
    report([runOf({ Jarvis: { rss }, 'former Jarvis': { rss: 100, cpuViewer: 1 } })])
  assert.ok(beside(105).isMet)
  assert.match(beside(106).text, '≤ 1.05 × former Jarvis | 1.06 × | missed |')
})

compare('takes the median of runs, also where one had no alert', () => {
  const textFor = (...delays: number[]) =>
    report(delays.map((crash) => runOf({ Jarvis: { crash }, Pulse: { crash: 60 } }))).text
  assert.match(textFor(Infinity, 12, 15), '≤ 0.5 × Pulse | 0.25 × | met |')
  assert.match(textFor(Infinity, 12, Infinity), '≤ 0.5 × Pulse | none | missed |')
})

compare('compares with the limit where no peer sent an alert', () => {
  const { text } = report([runOf({ Jarvis: { crash: 120 }, PegaProx: { crash: Infinity } })])
  assert.match(text, '≤ 0.5 × the limit of 200 s | 0.6 × | missed |')
})

compare('without peers, only a false alarm in any run is a miss', () => {
  const good = runOf({ Jarvis: {} })
  assert.ok(report([good]).isMet)
  assert.match(report([good]).text, 'not measured')
  assert.not.ok(report([good, good, runOf({ Jarvis: { falseAfter: 1 } })]).isMet)
})

compare('the cluster counts the bytes that a client receives below TLS', async () => {
  const cleanup = createCleanup(silentLog)
  try {
    const { cluster, order } = await startCluster(30, 200, cleanup.add)
    const [host, port] = cluster.nodes[0]!.address.split(':')
    const socket = connect(Number(port), host!)
    // Only bytes are counted, from a simulated cluster that this test has started on loopback.
    const tls = connectTls({ socket, rejectUnauthorized: false })
    const { id, secret } = cluster.token
    tls.write(
      `GET /api2/json/cluster/resources HTTP/1.1\r\nHost: a\r\nAuthorization: PVEAPIToken=${id}=${secret}\r\n\r\n`,
    )
    await once(tls.resume(), 'close')
    const { requests, bytes } = await order('count')
    assert.is(requests, 1)
    assert.ok(bytes > tls.bytesRead + 1000, `${bytes} includes no handshake`)
    assert.is(bytes, socket.bytesRead)
  } finally {
    await cleanup.run()
  }
})

compare('a wrong option is named before anything starts', () => {
  const cases: [string[], RegExp][] = [
    [['--pulse', '/nonexistent'], /^--pulse: .* not an executable file/],
    [['--pulse', root], /^--pulse: .* not an executable file/],
    [['--pegaprox', root], /^--pegaprox: .* has no /],
    [['--former', '/nonexistent'], /^--former: .* Run "npm run build"/],
    [['--json', '/nonexistent/a.json'], /^--json: there is no folder/],
    [['--frobnicate'], /frobnicate[\s\S]*--guests 30\|800/],
  ]
  for (const [args, message] of cases) assert.throws(() => readOptions(args), message)
})

compare('starts nothing without a network namespace', () => {
  const runWith = (env: NodeJS.ProcessEnv) =>
    spawnSync(process.execPath, ['--import', 'tsx', 'bench/compare/run.ts'], {
      cwd: root,
      env: { PATH: '/nonexistent', ...env },
      encoding: 'utf8',
    })
  const noProgram = runWith({})
  assert.is(noProgram.status, 1)
  assert.match(noProgram.stderr, 'no network namespace can be created')
  const outside = runWith({ JARVIS_BENCH_FOLDER: '/nonexistent' })
  assert.is(outside.status, 1)
  assert.match(outside.stderr, 'not a new network namespace')
})

compare.run()
