/** The script of the live log under real Docker. */
import * as assert from 'uvu/assert'
import { parseReading } from '../../../../../lib/cluster/applications/logs/parse.ts'
import { buildReading } from '../../../../../lib/cluster/applications/logs/script.ts'
import { createTail } from '../../../../../lib/cluster/applications/logs/tail.ts'
import { runOn } from '../../../../../lib/cluster/machine.ts'
import { noDocker, startDocker } from '../../../../support/real-docker.ts'
import { suiteNeeding } from '../../../../support/requirements.ts'

const test = suiteNeeding('the live log of a real container', noDocker())

test('each line of a burst is shown once or counted', async () => {
  const docker = await startDocker()
  const parts = [{ kind: 'container', name: 'web' }] as const
  const tail = createTail((line) => line)
  let after: string | undefined
  const readUntil = async (last: string): Promise<string[]> => {
    const texts: string[] = []
    while (texts.at(-1) !== last) {
      const { stdout } = await runOn(docker.site.ssh, docker.ref, buildReading(parts, tail.since()))
      tail.add(parts, parseReading(stdout)!)
      const { entries, next } = tail.select({ after })
      texts.push(...entries.map(({ text }) => text))
      after = next
    }
    return texts
  }
  try {
    await docker.sh(
      `publish app 'echo ready'; docker run -d --name web --network none 127.0.0.1:5001/app`,
    )
    assert.equal(await readUntil('ready'), ['ready'])
    await docker.sh(`docker exec web sh -c 'busybox seq 20000 >/proc/1/fd/1'`)
    let expected = 1
    for (const text of await readUntil('20000')) {
      const leftOut = /^([\d,]+) lines? w/.exec(text)?.[1]
      if (leftOut) expected += Number(leftOut.replace(',', ''))
      else assert.is(text, String(expected++))
    }
    assert.is(expected, 20_001)
  } finally {
    await docker.close()
  }
})

test.run()
