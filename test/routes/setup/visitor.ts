import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { startJarvis } from '../../../jarvis.ts'
import { systemClock } from '../../../lib/base/clock.ts'
import { loadConfig } from '../../../lib/base/config/config.ts'
import { createLog } from '../../../lib/base/log.ts'
import { root, withFolder } from '../../cli/driver.ts'
import { CHEAP } from '../../support/auth-site.ts'
import { alice } from '../../support/cast.ts'
import { until } from '../../support/until.ts'

/** A browser without JavaScript: cookies, its own Origin, redirects are not followed. */
export const browser = (base: string) => {
  let cookie = ''
  const ask = async (path: string, form?: Record<string, string>, headers = {}) => {
    const r = await fetch(base + path, {
      redirect: 'manual',
      headers: {
        accept: 'text/html',
        connection: 'close',
        cookie,
        ...(form && { origin: base }),
        ...headers,
      },
      ...(form && { method: 'POST', body: new URLSearchParams(form) }),
    })
    const set = r.headers.getSetCookie().find((line) => line.startsWith('jv_session='))
    if (set) cookie = set.split(';')[0]!
    return {
      status: r.status,
      to: r.headers.get('location'),
      text: await r.text(),
      head: r.headers,
    }
  }
  return { ask }
}
export type Browser = ReturnType<typeof browser>

export const envOf = (folder: string) => ({
  JARVIS_SETUP: '1',
  JARVIS_CONFIG: join(folder, 'jarvis.yaml'),
  JARVIS_DATA: join(folder, 'data'),
  JARVIS_HOST: '127.0.0.1',
  JARVIS_PORT: '0',
})

export type Visit = Browser & {
  folder: string
  file: string
  url: string
  log: string[]
  code(): string
  /** Stops the server, and starts it anew on the same port. */
  restart(): Promise<void>
}

/** Starts a server in set-up mode with the account of alice. */
export const withSetup = (work: (it: Visit) => unknown, { hasAccount = true } = {}) =>
  withFolder(async (folder) => {
    const env = envOf(folder)
    const lines: string[] = []
    const log = createLog(systemClock, { least: 'debug', write: (line) => void lines.push(line) })
    const reload = () => loadConfig({ root, env })
    const start = () =>
      startJarvis({
        passwordCost: CHEAP,
        config: reload(),
        log,
        version: '0',
        reload,
      })
    let jarvis = await start()
    env.JARVIS_PORT = new URL(jarvis.url).port
    const restart = async () => {
      await jarvis.stop()
      jarvis = await start()
    }
    try {
      const alices = browser(jarvis.url)
      if (hasAccount) await welcome(alices, jarvis.welcomeCode!)
      await work({
        ...alices,
        folder,
        file: env.JARVIS_CONFIG,
        url: jarvis.url,
        log: lines,
        restart,
        code: () => jarvis.welcomeCode!,
      })
    } finally {
      await jarvis.stop()
    }
  })

export const welcome = async ({ ask }: Browser, code: string) => {
  const { password, name } = alice
  const r = await ask('/welcome', { code, name, password, again: password })
  assert.is(r.status, 303, r.text)
}

/** Reloads until the page matches; the restart in place takes a moment. */
export const pageWith = async (
  { ask }: Browser,
  path: string,
  pattern: RegExp,
): Promise<string> => {
  let text = ''
  await until(async () => {
    const r = await ask(path).catch(() => undefined)
    text = r?.text ?? ''
    return r?.status === 200 && pattern.test(text)
  }, `${path} says ${pattern}`)
  return text
}
