/** The manual, rendered from the Markdown that ships with the program. */
import { html, raw } from 'hono/html'
import MarkdownIt from 'markdown-it'
import { lazy } from '../../lib/base/lazy.ts'
import { paths } from '../../lib/base/urls.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import type { Html } from '../layout.ts'

/** `path`: from the folder of the program. `name`: in its URL. */
export type ManualFile = { path: string; name: string }

/** The index of Help. The test of this file makes the README's table from it too. */
export const CONTENTS: Record<string, Record<string, string>> = {
  Begin: {
    'first-hour': 'your first hour',
    install: 'install, update, remove',
    'in-docker': 'with Docker Compose',
    upgrading: 'upgrade notes',
    changelog: 'changelog',
  },
  Watch: {
    apps: 'your applications',
    guests: 'dashboard, guests, wall and terminals',
    checks: 'service checks',
    'inside-guests': 'inside guests',
    alerts: 'alerts',
  },
  Fix: {
    incidents: 'my service is down',
    away: 'away from home',
    changes: 'it broke after a change',
    versions: 'undo a bad update',
    'model-repairs': 'let a model fix it',
    'full-disks': 'full disks',
    'home-assistant': 'Home Assistant OS',
    'node-repairs': 'repairs on a node',
    troubleshooting: 'troubleshooting Jarvis',
  },
  Maintain: {
    backups: 'backups and restores',
    updates: 'updates',
    power: 'waking and shutting down nodes',
    safety: 'safety and accounts',
  },
  'Go further': {
    assistant: 'assistant',
    environments: 'environments and coding agents',
    api: 'API and command line',
    reference: 'reference',
    tested: 'what has been tested',
  },
}

/** What the table of contents calls a page of the manual. */
export const contentsLabelOf = (name: string): string | undefined =>
  Object.values(CONTENTS).find((pages) => Object.hasOwn(pages, name))?.[name]

export const manualContents = (): Html =>
  html`<dl class="contents">${Object.entries(CONTENTS).map(
    ([group, pages]) =>
      html`<dt>${group}</dt><dd>${Object.entries(pages).map(([name, text]) => html`<a href="${paths.manual(name)}">${text}</a>`)}</dd>`,
  )}</dl>`

const parser = lazy(() => new MarkdownIt('default', { html: false }))
type Token = ReturnType<ReturnType<typeof parser>['parse']>[number]

const titleOf = ({ children }: Token): string =>
  (children ?? []).map(({ content }) => content).join('')

/** As on GitHub, so that one link works in both places. */
const anchorOf = (title: string): string =>
  title
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-')

type Section = { title: string; anchor: string; text: string }

export const sectionsOf = (markdown: string): Section[] => {
  const sections: Section[] = []
  const tokens = parser().parse(markdown, {})
  for (const [i, token] of tokens.entries()) {
    const words = token.children ? titleOf(token) : token.content
    const last = sections.at(-1)
    if (tokens[i - 1]?.type === 'heading_open')
      sections.push({ title: words, anchor: anchorOf(words), text: '' })
    else if (last && words) last.text += ` ${words}`
  }
  return sections
}

/** A link to a file that does not ship, such as a source file, keeps only its text. */
const relink = (token: Token, from: ManualFile, files: readonly ManualFile[]): void => {
  const attribute = token.type === 'image' ? 'src' : 'href'
  const address = token.attrGet(attribute)
  const target = address ? new URL(String(address), `file:///${from.path}`) : undefined
  if (target?.protocol !== 'file:') return
  const file = files.find(({ path }) => `/${path}` === target.pathname)
  if (file) token.attrSet(attribute, paths.manual(file.name, target.hash.slice(1)))
  else token.attrs = null
}

export const manualPage = (
  file: ManualFile,
  text: string,
  files: readonly ManualFile[],
): PageBody => {
  const markdown = file.path.endsWith('.md') ? text : `# ${file.path}\n\n~~~~\n${text}\n~~~~`
  const [, heading, , ...tokens] = parser().parse(markdown, {})
  for (const [i, token] of tokens.entries()) {
    if (token.type === 'heading_open') token.attrSet('id', anchorOf(titleOf(tokens[i + 1]!)))
    // A wide table scrolls, also by keyboard.
    if (token.type === 'table_open') token.attrSet('tabindex', '0')
    for (const child of token.children ?? []) relink(child, file, files)
  }
  const title = titleOf(heading!)
  return {
    isStill: true,
    title,
    assets: ['help.css'],
    body: html`${head([{ text: 'Help', href: paths.help() }, { text: title }], { title })}
<article class="manual-page">${raw(parser().renderer.render(tokens, parser().options, {}))}</article>`,
  }
}
