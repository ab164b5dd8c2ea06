/**
 * Static files with the hash of their content in the URL, so that browsers can keep them for ever.
 * Only listed files are served; a path from a request never opens a file.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { extname, join } from 'node:path'
import { paths } from '../../lib/base/urls.ts'
import { fonts, hudSheets, joined } from '../../views/components/stylesheets.ts'
import type { Encoding } from '../compress.ts'
import {
  addNovnc,
  editorPackages,
  isNovnc,
  NOVNC,
  servedName,
  withAddresses,
} from './browser-modules.ts'

/** Files from node_modules: name → sources, joined in this order. */
const vendored: Record<string, string[]> = {
  // One file, because htmx would start before a separate extension is loaded, without any stream.
  'htmx.js': ['htmx.org/dist/htmx.min.js', 'htmx.org/dist/ext/hx-sse.min.js'],
  'alpine.js': ['@alpinejs/csp/dist/cdn.min.js'],
  'webauthn.js': ['@simplewebauthn/browser/dist/bundle/index.umd.min.js'],
  // Modules, which are a third smaller. terminal.js loads them when a terminal opens.
  'xterm.js': ['@xterm/xterm/lib/xterm.mjs'],
  'xterm.css': ['@xterm/xterm/css/xterm.css'],
  'xterm-fit.js': ['@xterm/addon-fit/lib/addon-fit.mjs'],
  'xterm-search.js': ['@xterm/addon-search/lib/addon-search.mjs'],
  'xterm-links.js': ['@xterm/addon-web-links/lib/addon-web-links.mjs'],
}

/** Scripts of every page, in this order: components.js and live.js listen for the start of htmx. */
export const pageScripts: string[] = ['page.js', 'components.js', 'alpine.js', 'live.js', 'htmx.js']

const types: Record<string, string> = {
  '.css': 'text/css; charset=utf-8',
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.webmanifest': 'application/manifest+json',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.ico': 'image/x-icon',
  '.woff': 'font/woff',
  '.woff2': 'font/woff2',
}

export type Bytes = Uint8Array<ArrayBuffer>
export type Asset = {
  body: Bytes
  hash: string
  type: string
  packed: Map<Encoding, Promise<Bytes>>
}
export type Assets = { url(name: string): string; find(name: string): Asset | undefined }

// Cached for the process, because the files belong to the release.
const known = new Map<string, Assets>()

/** The files below `<root>/static`, the joined style sheet and the files from node_modules. */
export const assetsOf = (root: string): Assets => {
  const before = known.get(root)
  if (before) return before
  const files = new Map<string, Asset>()
  const url = (name: string) => paths.asset(hashed(name, files.get(name)?.hash))
  const take = (name: string, content: string | Buffer) => {
    const type = types[extname(name)]
    if (!type) return
    const body = new Uint8Array(Buffer.from(content))
    const hash = createHash('sha256').update(body).digest('hex').slice(0, 12)
    files.set(name, { body, hash, type, packed: new Map() })
  }
  const modules = (file: string) => readFileSync(join(root, 'node_modules', file))
  for (const [name, file] of Object.entries(fonts)) take(name, modules(file))
  for (const [name, parts] of Object.entries(vendored))
    take(name, parts.map((file) => modules(file).toString()).join('\n;'))
  for (const [name, file] of Object.entries(editorPackages))
    take(servedName(name), withAddresses(modules(join(name, file)).toString(), url))
  const folder = join(root, 'static')
  const text = (...path: string[]) => readFileSync(join(folder, ...path), 'utf8')
  const own = existsSync(folder) ? readdirSync(folder) : []
  for (const name of own) {
    const type = extname(name)
    if (type === '.css') take(name, joined([text(name)], url))
    else if (type === '.js') take(name, withAddresses(text(name), url))
    else if (type) take(name, readFileSync(join(folder, name)))
  }
  if (own.includes('hud'))
    take(
      'hud.css',
      joined(
        hudSheets.map((name) => text('hud', name)),
        url,
      ),
    )
  const find = (name: string) => {
    // About 50 files that only consoles need.
    if (isNovnc(name) && !files.has(NOVNC))
      addNovnc(modules, (part, code) => {
        take(part, code)
        return url(part)
      })
    return files.get(name)
  }
  const assets: Assets = { url: (name) => paths.asset(hashed(name, find(name)?.hash)), find }
  known.set(root, assets)
  return assets
}

/** Changes with the version, and with the style and scripts of pages: `git pull` may keep the version. */
export const buildOf = ({
  version,
  config,
}: {
  version: string
  config: { root: string }
}): string => {
  const { find } = assetsOf(config.root)
  return `${version}+${['hud.css', ...pageScripts].map((name) => find(name)?.hash.slice(0, 3)).join('')}`
}

const hashed = (name: string, hash: string | undefined) =>
  hash ? name.replace(/(\.\w+)$/, `.${hash}$1`) : name
