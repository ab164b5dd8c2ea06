/** Look-ups for the panels and read-only tools that declare the words which ask for them. */

import { callForChat } from '../../../lib/assistant/chat/in-telegram.ts'
import { siteArgument } from '../../../lib/assistant/chat/intents/site-names.ts'
import { guestLabel } from '../../../lib/assistant/chat/lookups/guests.ts'
import {
  type Asked,
  forEach,
  type Lookup,
  type Said,
} from '../../../lib/assistant/chat/lookups/lookup.ts'
import { asLines, asTable, plainText } from '../../../lib/assistant/chat/lookups/saying.ts'
import { parseRef, type SiteId } from '../../../lib/base/sites.ts'
import type { ToolTopic } from '../../../lib/base/topic-words.ts'
import { panels, paths } from '../../../lib/base/urls.ts'
import { tools } from '../../../lib/tools/registry.ts'
import { withoutWarning } from '../../../lib/tools/text-table.ts'
import { shownPanels } from '../../../views/panels/index.ts'
import { extraOf, type PanelContext } from '../../cluster/panel-data.ts'

/** An incident that no repair works on waits for a person too. */
const undecided = ({ incidents }: PanelContext): string => {
  const lines = incidents
    .active()
    .filter(
      ({ state, severity }) => state === 'escalated' || (state === 'open' && severity !== 'info'),
    )
    .sort((a, b) => Number(b.severity === 'crit') - Number(a.severity === 'crit'))
    .map(({ name, says }) => `${plainText(name)} ${plainText(says)}.`)
  return lines.length > 0
    ? `\n\n${asLines('Open incidents that may need your decision', lines)}`
    : ''
}

export const panelLookups = (app: PanelContext): Lookup[] =>
  panels.flatMap((name) => {
    const { title, topic, text } = shownPanels[name]
    if (!topic) return []
    const all = ({ snapshot, reader }: Asked) =>
      asTable(text(snapshot, extraOf(app, true, reader?.caller))) +
      (name === 'approvals' ? undecided(app) : '')
    const lookup = {
      title,
      ...topic,
      page: paths.panel(name),
      isOnlyOnPage: true,
      knowsPast: true,
    } as const
    return [{ ...lookup, all, ...(topic.listsNodes && { node: all }) }]
  })

export const toolLookups = (app: Pick<PanelContext, 'tools'>): Lookup[] => {
  const lookupOf = (tool: string, topic: ToolTopic): Lookup => {
    const has = (kind: ToolTopic['of'][number]) => topic.of.includes(kind)
    const call =
      ({ reader, snapshot }: Asked, label: string, site: SiteId, args: object): Said =>
      async () => {
        const cluster = has('jarvis') ? {} : siteArgument(snapshot, site)
        const { state, text, data } = await callForChat(app.tools, {
          ...reader!,
          tool,
          args: { ...args, ...topic.args, ...cluster },
        })
        if (state !== 'done') return `${label}${plainText(text)}`
        return topic.field
          ? `${label}${topic.title}: ${plainText(String(data?.[topic.field] ?? 'not known'))}.`
          : asTable(withoutWarning(text))
      }
    const each: Pick<Lookup, 'node' | 'guest' | 'all'> = {
      node: (asked, { name, site }) =>
        call(asked, `${plainText(name)}. `, site, { node: site ? parseRef(name).name : name }),
      guest: (asked, guest) =>
        call(asked, `${guestLabel(guest)}. `, guest.site, { vmid: guest.vmid }),
      all: (asked) =>
        has('jarvis')
          ? call(asked, '', undefined, {})
          : forEach(asked.snapshot.sites?.map(({ id }) => id) ?? [undefined], (id) =>
              call(asked, '', id, {}),
            ),
    }
    return {
      ...topic,
      ...(has('node') && { node: each.node! }),
      ...(has('guest') && { guest: each.guest! }),
      ...((has('site') || has('jarvis')) && { all: each.all! }),
      ...(topic.needsName && { all: () => undefined }),
    }
  }
  return tools.flatMap((tool) =>
    tool.kind === 'read' ? (tool.asked ?? []).map((topic) => lookupOf(tool.name, topic)) : [],
  )
}
