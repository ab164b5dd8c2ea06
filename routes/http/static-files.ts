/**
 * Static files with the hash of their content in the URL, so that browsers can keep them for ever.
 * Only listed files are served; a path from a request never opens a file.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { extname, join } from 'node:path'
import { isPackage } from '../../lib/base/config/locate.ts'
import { lazy } from '../../lib/base/lazy.ts'
import { paths } from '../../lib/base/urls.ts'
import { ICON_SLUGS } from '../../views/applications/icons.ts'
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
for (const slug of ICON_SLUGS) vendored[`app-${slug}.svg`] = [`simple-icons/icons/${slug}.svg`]

/** A browser fetches only the icons that a page shows. */
const ICON_SHEET = ICON_SLUGS.map(
  (slug) => `[data-icon=${slug}]{--icon:url(/static/app-${slug}.svg)}`,
).join('')

/** Where the build copies the files from node_modules, which a package does not have. */
export const BROWSER_FOLDER = 'browser'

/** Every file from node_modules that browsers get. */
export const filesOfPackages = (root: string): string[] => {
  const novnc: string[] = []
  const read = (file: string) => {
    novnc.push(file)
    return readFileSync(join(root, 'node_modules', file))
  }
  addNovnc(read, (name) => name)
  const editor = Object.entries(editorPackages).map(([name, file]) => join(name, file))
  return [...Object.values(fonts), ...Object.values(vendored).flat(), ...editor, ...novnc]
}

/** Scripts of every page, in this order: components.js and live.js listen for the start of htmx. */
export const pageScripts: string[] = ['hud.js', 'htmx.js']
/** The parts of hud.js. On a slow line, each download would take an equal share from the style sheet. */
const hudScripts = ['page.js', 'forms.js', 'components.js', 'alpine.js', 'live.js', 'in-use.js']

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

export type AssetBytes = Uint8Array<ArrayBuffer>
export type Asset = {
  body: AssetBytes
  hash: string
  type: string
  packed: Map<Encoding, Promise<AssetBytes>>
}
export type Assets = { url(name: string): string; find(name: string): Asset | undefined }

// Cached for the process, because the files belong to the release.
const known = new Map<string, Assets>()

/** The files below `<root>/static`, the joined style sheet and the files from node_modules. */
export const assetsOf = (root: string): Assets => {
  if (!known.has(root)) known.set(root, createAssets(root))
  return known.get(root)!
}

/** A file is read when it is first asked for: most pages need neither editor nor terminal. */
const createAssets = (root: string): Assets => {
  const files = new Map<string, () => Asset>()
  const add = (name: string, read: () => string | Buffer) => {
    const type = types[extname(name)]
    if (type)
      files.set(
        name,
        lazy(() => assetOf(type, read())),
      )
  }
  const packages = isPackage(root) ? join(root, 'dist', BROWSER_FOLDER) : join(root, 'node_modules')
  const modules = (file: string) => readFileSync(join(packages, file))
  const url = (name: string) => paths.asset(hashed(name, files.get(name)?.().hash))
  const find = (name: string) => {
    // The names of its 50 files are known only from their imports.
    if (isNovnc(name) && !files.has(NOVNC))
      addNovnc(modules, (part, code) => {
        add(part, () => code)
        return url(part)
      })
    return files.get(name)?.()
  }

  for (const [name, file] of Object.entries(fonts)) add(name, () => modules(file))
  for (const [name, parts] of Object.entries(vendored))
    add(name, () => parts.map(modules).join('\n;'))
  for (const [name, file] of Object.entries(editorPackages))
    add(servedName(name), () => withAddresses(String(modules(join(name, file))), url))
  const folder = join(root, 'static')
  const text = (...path: string[]) => readFileSync(join(folder, ...path), 'utf8')
  for (const name of existsSync(folder) ? readdirSync(folder) : []) {
    if (name === 'hud')
      add('hud.css', () =>
        joined(
          hudSheets.map((sheet) => text('hud', sheet)),
          url,
        ),
      )
    else if (name.endsWith('.css')) add(name, () => joined([text(name)], url))
    else if (name.endsWith('.js')) add(name, () => withAddresses(text(name), url))
    else add(name, () => readFileSync(join(folder, name)))
  }
  add('app-icons.css', () => joined([text('app-icons.css'), ICON_SHEET], url))
  add('hud.js', () => hudScripts.map((name) => Buffer.from(find(name)?.body ?? [])).join('\n;'))
  return { url: (name) => paths.asset(hashed(name, find(name)?.hash)), find }
}

const assetOf = (type: string, content: string | Buffer): Asset => {
  const body = new Uint8Array(Buffer.from(content))
  const hash = createHash('sha256').update(body).digest('hex').slice(0, 12)
  return { body, hash, type, packed: new Map() }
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
