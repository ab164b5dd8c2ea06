/** Reads the settings as their reader sees them, so that the search finds each block by its own words. */

import { extrasPage } from '../../views/account/extras.ts'
import { addressOf, type PartName, parts, type SettingsPart } from '../../views/account/parts.ts'
import type { SearchEntry } from '../../views/help/search-entries.ts'
import { loginPart } from '../account/factors/settings.ts'
import { hostsPart } from '../account/hosts.ts'
import { secretsPart } from '../account/secrets.ts'
import { ownPart } from '../account/settings-page.ts'
import { usersPart } from '../account/users.ts'
import { alertsPart } from '../alerts/settings.ts'
import { httpsPart } from '../certificates/https-settings.ts'
import { modelsPart } from '../chat/models.ts'
import type { AppContext } from '../context.ts'
import type { Ctx } from '../http/respond.ts'
import { automationPart } from '../safety/automation-settings.ts'
import { protectionPart } from '../safety/protection.ts'
import { sitesPart } from '../setup/sites.ts'
import { sshPart } from '../setup/ssh-settings.ts'

type Draw = (c: Ctx, app: AppContext) => SettingsPart | Promise<SettingsPart>

/** The compiler demands a line for each new part. */
const DRAW: Record<PartName, Draw> = {
  profile: (c, app) => ownPart(c, app, 'profile'),
  appearance: (c, app) => ownPart(c, app, 'appearance'),
  tokens: (c, app) => ownPart(c, app, 'tokens'),
  'wall-keys': (c, app) => ownPart(c, app, 'wall-keys'),
  login: loginPart,
  users: usersPart,
  sites: sitesPart,
  ssh: sshPart,
  machines: automationPart,
  protection: protectionPart,
  alerts: alertsPart,
  extras: extrasPage,
  models: modelsPart,
  secrets: (_, app) => secretsPart(app),
  https: httpsPart,
  hosts: hostsPart,
}

const TAG = /<(?:[^>"]|"[^"]*")*>/g
const HEADING = /<h2 id="([\w-]+)">(.*?)<\/h2>/s
const LABEL = /<(h3|legend|summary|label|button)\b(?:[^>"]|"[^"]*")*>.*?<\/\1>/gs
const PROSE = /<p[ >].*?<\/p>/gs
const ESCAPED: Record<string, string> = { amp: '&', lt: '<', gt: '>', quot: '"', '#39': "'" }

const textOf = (markup: string): string =>
  markup
    .replace(TAG, ' ')
    .replace(/&(amp|lt|gt|quot|#39);/g, (_, name: string) => ESCAPED[name]!)
    .trim()

/** A button that each row repeats counts once. */
const textsOf = (markup: string, element: RegExp): string =>
  [...new Set(markup.match(element)?.map(textOf))].join(' ')

const blocksOf = (markup: string): { id: string; title: string; labels: string; text: string }[] =>
  markup.split(/(?=<h2 id=)/).flatMap((block) => {
    const [, id, title] = HEADING.exec(block) ?? []
    if (!id || !title) return []
    return { id, title: textOf(title), labels: textsOf(block, LABEL), text: textsOf(block, PROSE) }
  })

/** Adds the blocks of each part that the reader may open. A block with the title of its page joins that entry. */
export const withSettings = async (
  pages: readonly SearchEntry[],
  c: Ctx,
  app: AppContext,
  mayOpen: (href: string) => boolean,
): Promise<SearchEntry[]> => {
  const entries = new Map(pages.map((page) => [page.href, page]))
  for (const name of Object.keys(DRAW) as PartName[]) {
    const part = parts[name]
    if (!mayOpen(part.href)) continue
    const { content } = await DRAW[name](c, app)
    const address = mayOpen(addressOf(name)) ? addressOf(name) : part.href
    for (const { id, title, labels, text } of blocksOf(String(await content))) {
      const page = entries.get(part.href)
      const href = `${address}#${id}`
      const detail = `Settings, ${part.text}`
      if (page?.title === title)
        entries.set(part.href, { ...page, keywords: `${page.keywords ?? ''} ${labels}`, text })
      else entries.set(href, { kind: 'page', title, detail, href, keywords: labels, text })
    }
  }
  return [...entries.values()]
}
