import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { callServer } from '../../cli/socket.ts'
import { systemClock } from '../../lib/base/clock.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { lockFolder } from '../../lib/base/db/lock.ts'
import { createAuditLog } from '../../lib/safety/audit/audit-log.ts'
import { argumentsOf } from '../support/programs.ts'
import { until } from '../support/until.ts'
import { follow, launch, root, withFolder } from './driver.ts'
import { openDeadEnd } from './servers.ts'

const kill = suite('kill -9')
const TIMES = 12

/** Kills the writer as soon as it has reported `after` rows. */
const killedWriter = async (folder: string, after: number): Promise<string[]> => {
  const child = follow(
    spawn(process.execPath, [...argumentsOf('test/cli/writer.ts'), folder], {
      cwd: root,
      stdio: ['ignore', 'pipe', 'pipe'],
    }),
  )
  child.process.stdout!.on('data', () => {
    if (child.out().split('\n').length > after) child.process.kill('SIGKILL')
  })
  const { signal } = await child.ended
  assert.is(signal, 'SIGKILL', child.err())
  // The last line may be incomplete; an incomplete report does not count.
  return child.out().split('\n').slice(0, -1)
}

kill(
  'killed again and again during writes: the database opens clean and no reported row is missing',
  () =>
    withFolder(async (folder) => {
      const claimed = new Set<string>()
      for (let time = 0; time < TIMES; time++) {
        for (const id of await killedWriter(folder, 1 + ((time * 7) % 40))) claimed.add(id)
        const lock = await lockFolder(folder, 'test')
        const db = await openDb(join(folder, 'jarvis.db'))
        assert.is(
          db.first<{ integrity_check: string }>('pragma integrity_check')!.integrity_check,
          'ok',
        )
        const kept = new Set(db.all<{ id: string }>('select id from keys').map((row) => row.id))
        assert.equal(
          [...claimed].filter((id) => !kept.has(id)),
          [],
        )
        assert.ok(createAuditLog({ db, clock: systemClock }).verify().ok)
        db.close()
        lock.release()
      }
      console.log(`\nCOUNT kill -9: ${TIMES} times, ${claimed.size} claimed rows, none missing`)
      assert.ok(claimed.size > TIMES)
    }),
)

const SERVED = 3

/** A cluster that does not answer: these tests are about Jarvis itself. */
const lonely = (folder: string, address: string) => {
  const file = join(folder, 'jarvis.yaml')
  const secret = '00000000-0000-4000-8000-000000000000'
  writeFileSync(
    file,
    `server: { host: 127.0.0.1, port: 0 }
backups: { count: 0 }
report: { at: "off" }
cluster:
  nodes: [{ name: nobody, address: "${address}", fingerprint: "${Array(32).fill('AB').join(':')}" }]
  tokens: [{ id: "a@pve!b", secret: ${secret}, roles: [audit] }]
`,
    { mode: 0o600 },
  )
  return { JARVIS_CONFIG: file, JARVIS_DATA: join(folder, 'data') }
}

/** Requests one token after the other and collects those that were returned, until the server is gone. */
const claimTokens = async (data: string, name: string, claimed: string[]) => {
  for (let i = 0; ; i++) {
    const request = { name: `${name}-${i}`, scope: 'view' }
    const made = await callServer<{ secret: string }>(data, 'POST', '/local/tokens', request).catch(
      () => undefined,
    )
    if (!made) return
    claimed.push(made.secret)
  }
}

const statusWith = async (url: string, secret: string) => {
  const answer = await fetch(`${url}/f/nodes.txt`, {
    headers: { authorization: `Bearer ${secret}` },
  })
  await answer.body?.cancel()
  return answer.status
}

kill('killed while serving: every token that was returned works after the restart', () =>
  withFolder(async (folder) => {
    const node = await openDeadEnd()
    const env = lonely(folder, node.address)
    const all: string[] = []
    for (let round = 0; round <= SERVED; round++) {
      const child = launch(['serve'], env)
      const url = await child.said(/: (http:\/\/\S+)/)
      for (const secret of all) assert.is(await statusWith(url, secret), 200, `round ${round}`)
      if (round === SERVED) {
        child.process.kill('SIGTERM')
        assert.is((await child.ended).code, 0)
        break
      }
      const before = all.length
      const clients = [1, 2, 3].map((n) => claimTokens(env.JARVIS_DATA, `r${round}.${n}`, all))
      await until(() => all.length >= before + 1 + ((round * 5) % 12))
      child.process.kill('SIGKILL')
      assert.is((await child.ended).signal, 'SIGKILL')
      await Promise.all(clients)
    }
    console.log(
      `\nCOUNT kill -9 of the server: ${SERVED} times, ${all.length} tokens, none missing`,
    )
    node.close()
    assert.ok(all.length > SERVED)
    const db = await openDb(join(env.JARVIS_DATA, 'jarvis.db'))
    assert.ok(createAuditLog({ db, clock: systemClock }).verify().ok)
    db.close()
  }),
)

kill.run()
