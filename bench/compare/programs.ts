/**
 * How each program is started and connected to the simulated cluster. The entries of Pulse and
 * PegaProx have never run (docs/figures.md).
 */
import { randomBytes } from 'node:crypto'
import { cpSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Page } from 'playwright-core'
import type { Lab } from '../../lab/lab.ts'
import { paths } from '../../lib/base/urls.ts'
import { becomeAlice } from '../../test/support/whole-product.ts'
import { root } from '../frame.ts'

export type Program = {
  name: string
  url: string
  /** Fills the empty working folder and returns what to run in it. */
  install(folder: string): { command: string[]; env: NodeJS.ProcessEnv }
  /** Logs the browser in and adds the cluster. `output` is what the program has printed. */
  connect(page: Page, output: string): Promise<void>
  /** Goes to the list of guests. */
  open(page: Page, origin: string): Promise<unknown>
}

const CLUSTER = 'simulated'

const post = async (
  page: Page,
  url: string,
  data: object,
  headers: Record<string, string> = {},
) => {
  const answer = await page.request.post(url, {
    data,
    headers: { origin: new URL(url).origin, ...headers },
  })
  if (!answer.ok()) throw new Error(`${url} answered ${answer.status()}: ${await answer.text()}`)
}

export const jarvis = (lab: Lab): Program => ({
  name: 'Jarvis',
  url: 'http://127.0.0.1:17654',
  install(folder) {
    const nodes = lab.nodes.map(({ name, address }) => ({
      name,
      address,
      fingerprint: lab.fingerprints[name],
    }))
    const tokens = [{ ...lab.tokens.audit, roles: ['audit'] }]
    const config = join(folder, 'jarvis.yaml')
    writeFileSync(config, JSON.stringify({ cluster: { nodes, tokens } }), { mode: 0o600 })
    return {
      command: [process.execPath, join(root, 'jarvis'), 'serve', '--json'],
      env: {
        JARVIS_CONFIG: config,
        JARVIS_DATA: join(folder, 'data'),
        JARVIS_HOST: '127.0.0.1',
        JARVIS_PORT: new URL(this.url).port,
      },
    }
  },
  async connect(page, output) {
    const value = await becomeAlice(this.url, /code=([\w-]+)/.exec(output)?.[1] ?? '')
    await page.context().addCookies([{ name: 'jv_session', value, url: this.url }])
  },
  open: (page, origin) => page.goto(origin + paths.guests()),
})

export const pulse = (lab: Lab, binary: string): Program => {
  const password = randomBytes(24).toString('hex')
  return {
    name: 'Pulse',
    url: 'http://127.0.0.1:17655',
    install(folder) {
      const env = {
        PULSE_DATA_DIR: folder,
        PULSE_AUTH_CONFIG_DIR: folder,
        FRONTEND_PORT: new URL(this.url).port,
        PULSE_AUTH_USER: 'bench',
        PULSE_AUTH_PASS: password,
        API_TOKENS: password,
        DISCOVERY_ENABLED: 'false',
      }
      return { command: [binary], env }
    },
    async connect(page) {
      const { id, secret } = lab.tokens.audit
      const node = {
        type: 'pve',
        name: CLUSTER,
        host: `https://${lab.nodes[0]!.address}`,
        tokenName: id,
        tokenValue: secret,
        verifySSL: false,
      }
      await post(page, `${this.url}/api/config/nodes`, node, { 'X-API-Token': password })
      await post(page, `${this.url}/api/login`, { username: 'bench', password })
    },
    open: (page, origin) => page.goto(origin),
  }
}

/** Runs a copy without `config`, so that the clusters of an installation are never touched. */
export const pegaprox = (lab: Lab, checkout: string, python: string): Program => ({
  name: 'PegaProx',
  url: 'https://127.0.0.1:5000',
  install(folder) {
    const filter = (path: string) => !['config', 'logs', '.git'].includes(basename(path))
    cpSync(checkout, folder, { recursive: true, filter })
    return { command: [python, 'pegaprox_multi_cluster.py'], env: { PEGAPROX_HOST: '127.0.0.1' } }
  },
  async connect(page) {
    const { id, secret } = lab.tokens.audit
    const host = new URL(`https://${lab.nodes[0]!.address}`).hostname
    await post(page, `${this.url}/api/auth/login`, { username: 'pegaprox', password: 'admin' })
    await post(page, `${this.url}/api/clusters`, {
      name: CLUSTER,
      host,
      user: id,
      pass: secret,
      ssl_verification: false,
    })
  },
  async open(page, origin) {
    await page.goto(origin)
    await page.getByText(CLUSTER).first().click()
    await page.getByText('Resources').first().click()
  },
})
