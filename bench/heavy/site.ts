/** The server as `npm start` starts it, with Alice logged in and a model that answers at once. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startLlmLab } from '../../lab/llm/server.ts'
import type { Db } from '../../lib/base/db/db.ts'
import { paths } from '../../lib/base/urls.ts'
import { openTestDb } from '../../test/support/database.ts'
import { becomeAlice } from '../../test/support/served-jarvis.ts'
import { placesOf } from '../../views/places.ts'
import { pause } from '../frame.ts'
import {
  buildBundle,
  type Installation,
  startServer,
  withInstallation,
} from '../load/installation.ts'

type Options = {
  nodes?: number
  guests?: number
  /** Fills the database before the start. */
  seed?(db: Db): void
  /** A command that starts the server, such as `taskset`. */
  under?: readonly string[]
}

export type Site = Awaited<ReturnType<typeof openSite>>

export const withSite = (options: Options, work: (site: Site) => Promise<void>): Promise<void> => {
  const { nodes = 16, guests = 800 } = options
  return withInstallation({ nodes, guests }, async (installation) => {
    const site = await openSite(installation, options)
    await site.until(paths.hud(), 'guest-box')
    await work(site)
    console.log(`  highest RSS of the server: ${site.peakMb().toFixed(0)} MB`)
  })
}

const addModel = async ({ env, onStop }: Installation) => {
  const model = await startLlmLab()
  onStop(model.close)
  const config = JSON.parse(readFileSync(env.JARVIS_CONFIG!, 'utf8'))
  writeFileSync(
    env.JARVIS_CONFIG!,
    JSON.stringify({ ...config, llm: { local: { url: model.llamaUrl } } }),
  )
  return model
}

const openSite = async (installation: Installation, { seed, under }: Options) => {
  buildBundle()
  const db = await openTestDb(join(installation.env.JARVIS_DATA!, 'jarvis.db'))
  seed?.(db)
  db.close()
  const model = await addModel(installation)
  const server = await startServer(installation, under)
  const { url } = server
  const session = await becomeAlice(url, new URL(server.welcome).searchParams.get('code')!)
  const headers = { cookie: `jv_session=${session}`, accept: 'text/html', origin: url }

  /** Sends `form` if there is one. Throws unless the answer is good. */
  const read = async (path: string, form?: Record<string, string>) => {
    const post = form && { method: 'POST', body: new URLSearchParams(form) }
    const response = await fetch(url + path, { headers, ...post })
    if (!response.ok) throw new Error(`${path} answers ${response.status}`)
    return response.text()
  }
  const until = async (path: string, text: string) => {
    for (let tries = 0; !(await read(path)).includes(text); tries++) {
      if (tries === 60) throw new Error(`${path} never shows "${text}"`)
      await pause(1000)
    }
  }
  const cookie = { name: 'jv_session', value: session, url }
  return { ...installation, ...server, model, cookie, read, until }
}

/** The cheaper of two visits: the first loads code, and a poll may fall into either. */
const costOf = async ({ read, cpuMs }: Site, path: string) => {
  const visit = async () => {
    const before = cpuMs()
    const { length } = await read(path)
    return { path, kB: Math.round(length / 1000), ms: cpuMs() - before }
  }
  const [first, second] = [await visit(), await visit()]
  return first.ms < second.ms ? first : second
}

/** Visits all pages of the menu and `more`, and prints the worst. */
export const visitPages = async (site: Site, more: readonly string[]): Promise<void> => {
  const menu = placesOf({ mode: 'real', here: '' }).map(({ href }) => href)
  const costs = []
  for (const path of [...menu, paths.wall(), ...more]) costs.push(await costOf(site, path))
  for (const [key, title] of [
    ['ms', 'CPU'],
    ['kB', 'uncompressed'],
  ] as const) {
    const worst = costs.toSorted((a, b) => b[key] - a[key]).slice(0, 6)
    console.log(
      `  ${title}, ${key}: ${worst.map((cost) => `${cost.path} ${cost[key]}`).join(', ')}`,
    )
  }
}
