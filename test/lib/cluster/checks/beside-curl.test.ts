/** Jarvis and curl ask the same odd servers. Where their verdicts differ, the reason stands here. */
import { execFile } from 'node:child_process'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../../lib/base/clock.ts'
import { checkShape } from '../../../../lib/base/config/checks.ts'
import { checkOf } from '../../../../lib/cluster/checks/define.ts'
import { runCheck } from '../../../../lib/cluster/checks/run/run.ts'
import { withFolder } from '../../../cli/driver.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'
import { CADDY, NGINX, SETTINGS, startOddServers } from './odd-servers.ts'

const PORTAL = 'curl loads the page of the portal, although the application behind it is dead'

/** The verdict of Jarvis, and why curl has another. */
const DIFFERENT = {
  'nginx: a portal, a dead application': ['no verdict', PORTAL],
  'Caddy: forward_auth, a dead application': ['no verdict', PORTAL],
  'own: sends elsewhere for now': ['no verdict', 'without a keyword, it may be a portal'],
  'own: less than its length': ['up', 'without a keyword, only the headers are read'],
  'nginx: TLS 1.0 only': ['up', 'curl refuses it, and so does a check without `insecure`'],
  'own: only for browsers': ['up', 'curl sends no Accept-Language'],
}

const jarvis = async (http: string, settings: object) => {
  const definition = checkShape.parse({
    name: 'a',
    http,
    insecure: true,
    timeoutSeconds: 60,
    ...settings,
  })
  const { code, text } = await runCheck(checkOf(definition, 'file'), systemClock)
  return { verdict: { ok: 'up', 'cannot-run': 'no verdict' }[code] ?? 'down', text }
}

/** It follows redirects with cookies, unpacks, and takes any certificate. */
const curl = (url: string, more: string[]) =>
  new Promise((resolve) =>
    execFile(
      'curl',
      ['-qsSfLk', '--noproxy', '*', '--compressed', '-b', '', '-m', '60', ...more, url],
      (error, page, why) => resolve({ verdict: error ? 'down' : 'up', page, why }),
    ),
  )

const test = suiteNeeding('checks beside curl', missing('curl') ?? missing(NGINX) ?? missing(CADDY))

test('each odd server gets the verdict of curl, or another for a stated reason', () =>
  withFolder(async (folder) => {
    const { urls, stop } = await startOddServers(folder)
    const wrong = []
    let up = 0
    try {
      for (const [name, url] of urls) {
        const [settings, words] = SETTINGS[name] ?? [{}, []]
        const [ours, theirs] = await Promise.all([jarvis(url, settings), curl(url, words)])
        const [expected] = DIFFERENT[name] ?? [theirs.verdict]
        if (ours.verdict !== expected)
          wrong.push(`${name}: ${ours.text}, but for curl ${theirs.verdict} ${theirs.why}`)
        if (ours.verdict === 'up') up += 1
        if (ours.verdict !== 'up' || !theirs.page.includes('Welcome')) continue
        const searched = await jarvis(url, { ...settings, keyword: 'Welcome' })
        if (searched.verdict !== 'up') wrong.push(`${name}, with a keyword: ${searched.text}`)
      }
    } finally {
      await stop()
    }
    const different = Object.keys(DIFFERENT).length
    console.log(
      `\nCOUNT odd servers: ${urls.size}, of which ${up} are up; ${different} differ from curl`,
    )
    assert.equal(wrong, [])
    assert.ok(urls.size >= 40 && up >= 30)
  }))

test.run()
