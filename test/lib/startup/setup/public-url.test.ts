/** Jarvis cannot be served below a path. Earlier releases started with one, so it is a warning. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startJarvis } from '../../../../jarvis.ts'
import { systemClock as clock } from '../../../../lib/base/clock.ts'
import { loadConfig } from '../../../../lib/base/config/config.ts'
import { createLog } from '../../../../lib/base/log.ts'
import { checkPublicUrl } from '../../../../lib/startup/setup/doctor/public-url.ts'
import { root, withFolder } from '../../../cli/driver.ts'
import { prepareDb } from '../../../support/database.ts'

const urls = suite('server.url')

urls('only a path is a finding', () => {
  for (const url of [undefined, 'https://jarvis.home', 'https://jarvis.home:4000/'])
    assert.equal(checkPublicUrl({ url }), [])
  assert.match(checkPublicUrl({ url: 'https://home.example/jarvis' })[0]!.text, '/jarvis')
})

urls('the start names the path, the consequence and the remedy', () =>
  withFolder(async (data) => {
    const base = loadConfig({
      root,
      env: { JARVIS_SETUP: '1', JARVIS_CONFIG: `${data}/jarvis.yaml` },
    })
    const server = {
      ...base.server,
      host: '127.0.0.1',
      port: 0,
      url: 'https://home.example/jarvis/',
    }
    const lines: string[] = []
    const log = createLog(clock, { write: (line) => void lines.push(line) })
    await prepareDb(`${data}/jarvis.db`)
    await (await startJarvis({ config: { ...base, data, server }, log, version: '0' })).stop()
    assert.match(
      lines.join('\n'),
      /server\.url has the path \/jarvis\/.*pages.*host name or port of its own/,
    )
  }),
)

urls.run()
