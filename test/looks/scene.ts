/** A scene is a server, and pages that are opened on it one after the other. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { scriptedModel } from '../../cli/drills/menders.ts'
import { startJarvis } from '../../jarvis.ts'
import { type Lab, startLab } from '../../lab/lab.ts'
import { type LlmLab, startLlmLab } from '../../lab/llm/server.ts'
import { createCleanup, type OnStop } from '../../lib/base/cleanup.ts'
import { loadConfig } from '../../lib/base/config/config.ts'
import { silentLog as log } from '../../lib/base/log.ts'
import { CHEAP } from '../support/auth-site.ts'
import { modelsAt } from '../support/chat.ts'
import { becomeAlice, serveTestJarvis } from '../support/served-jarvis.ts'
import { createInspector, LAPTOP } from './inspect.ts'

type Server = {
  url: string
  data: string
  session?: string
  welcomeCode?: string | undefined
  lab?: Lab
  models?: LlmLab
}
export type Visit = Server & { page: Page }

export type Screen = {
  name: string
  /** The declared path of its route; none for an error page or the answer to a form. */
  route?: string
  /** An address, or the steps that lead there from the screens before it. Default: `route`. */
  open?: string | ((visit: Visit) => Promise<unknown>)
}

export type Scene = { name: string; server: keyof typeof servers; screens: Screen[] }

const startWith = async (mode: Record<string, string>, onStop: OnStop): Promise<Server> => {
  const data = mkdtempSync(join(tmpdir(), 'jarvis-looks-'))
  onStop(() => rmSync(data, { recursive: true, force: true }))
  const file = mode.JARVIS_SETUP ? { JARVIS_CONFIG: join(data, 'jarvis.yaml') } : {}
  const env = { ...mode, ...file, JARVIS_DATA: data, JARVIS_HOST: '127.0.0.1', JARVIS_PORT: '0' }
  const config = loadConfig({ root: join(import.meta.dirname, '../..'), env })
  const { url, welcomeCode, stop } = await startJarvis({
    passwordCost: CHEAP,
    config,
    log,
    version: '0.1.0',
  })
  onStop(stop)
  return { url, welcomeCode, data: config.data }
}

export const servers = {
  /** With SSH, environments and Claude Code. */
  async demo(onStop: OnStop): Promise<Server> {
    const server = await startWith({ JARVIS_LAB: '1' }, onStop)
    return { ...server, session: await becomeAlice(server.url, server.welcomeCode!) }
  },
  /** With a language model, without SSH. */
  async connected(onStop: OnStop): Promise<Server> {
    const models = await startLlmLab({ llama: scriptedModel })
    onStop(() => models.close())
    const jarvis = await serveTestJarvis({
      llm: modelsAt(models),
      mayDestroy: true,
      pollSeconds: 5,
    })
    onStop(jarvis.close)
    return { ...jarvis, models, session: jarvis.cookie.value }
  },
  /** Without an account and a cluster. */
  async fresh(onStop: OnStop): Promise<Server> {
    const lab = await startLab()
    onStop(() => lab.stop())
    return { ...(await startWith({ JARVIS_SETUP: '1' }, onStop)), lab }
  },
}

/** Opens an address, which has to answer with a page of its own and not with an error. */
export const go = async (page: Page, path: string): Promise<void> => {
  assert.is((await page.goto(path))?.status(), 200, `${path} is no page`)
  await page.waitForSelector('text=Asking Proxmox…', { state: 'detached' })
}

export type OpenScene = Awaited<ReturnType<typeof openScene>>

export const openScene = async (browser: Browser, kind: Scene['server']) => {
  const cleanup = createCleanup(log)
  const server = await servers[kind](cleanup.add)
  const { url, session } = server
  // Without transitions, so that no colour is measured halfway between two modes.
  const context = await browser.newContext({
    baseURL: url,
    viewport: LAPTOP,
    reducedMotion: 'reduce',
  })
  cleanup.add(() => context.close())
  if (session) await context.addCookies([{ name: 'jv_session', value: session, url }])
  const page = await context.newPage()
  /** Throws if the browser ends up on another route, such as the login. */
  const show = async ({ route, open = route! }: Screen) => {
    await (typeof open === 'string' ? go(page, open) : open({ ...server, page }))
    const pattern = new RegExp(`^${route?.replace(/:\w+/g, '[^/]+') ?? '.*'}$`)
    await page.waitForURL(({ pathname }) => pattern.test(pathname))
  }
  return { ...(await createInspector(page)), show, close: () => cleanup.run() }
}
