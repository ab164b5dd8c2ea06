/** The page that switches faults of the simulated cluster on and off. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { head } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import { domId, shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type Switch = {
  name: string
  title: string
  on: boolean
  target?: string | undefined
  targets: string[]
}

/** The names of guests by their VMID. */
type Names = ReadonlyMap<string, string>

type Guided = { name: string; target: string; title: string; steps: string; watch: string }

const GUIDED: Guided[] = [
  {
    name: 'guest-crashed',
    target: '303',
    title: 'A guest crashes',
    steps:
      'Home Assistant dies. Within seconds Jarvis opens an incident, starts the guest again and checks its service. You do nothing.',
    watch: paths.hud(),
  },
  {
    name: 'config-typo',
    target: '303',
    title: 'A typo breaks a service',
    steps:
      'Somebody mistypes an option of Home Assistant. Within a minute, an incident names the file and shows the line, and its button reverts the edit.',
    watch: paths.hud(),
  },
  {
    name: 'updated-by-hand',
    target: '302',
    title: 'A service fails after an update by hand',
    steps:
      'Somebody runs apt upgrade, and AdGuard no longer starts. Within a minute, an incident names the update, and its button reverts to the former version.',
    watch: paths.hud(),
  },
  {
    name: 'service-corrupt',
    target: '302',
    title: 'A service is broken, and so is its newest backup',
    steps:
      'AdGuard fails again when Jarvis starts it, so its incident offers a reboot. When that has not helped either, Jarvis tests the backups in copies, and offers to restore the newest one that works.',
    watch: paths.hud(),
  },
  {
    name: 'image-breaks',
    target: '303',
    title: 'An update goes wrong',
    steps:
      'A new Docker image crashes at its start. Press "Update…" in the row zigbee2mqtt, and approve it. Jarvis finds the crash and rolls the guest back.',
    watch: paths.updates(),
  },
  {
    name: 'wrong-bridge',
    target: '300',
    title: 'A change keeps a guest from starting',
    steps:
      'Somebody has given the VPN a bridge that does not exist. The incident shows that change, and its button reverts it.',
    watch: paths.hud(),
  },
]

/** The instruction of the guided fault that is active, and is watched on that page. */
export const guidedHint = (switches: readonly Switch[], path: string): string | undefined =>
  GUIDED.find(
    ({ name, target, watch }) =>
      watch === path &&
      switches.some((one) => one.on && one.name === name && one.target === target),
  )?.steps

const formOf = ({ name }: Pick<Switch, 'name'>, body: Html): Html =>
  html`<form method="post" action="${paths.labScenario(name)}">${body}</form>`

const guided = ({ target, title, steps, watch }: Guided, one: Switch): Html => {
  const start = html`<input type="hidden" name="target" value="${target}"><input type="hidden" name="next" value="${watch}">${button({ text: 'Try it', kind: 'primary', name: 'on', value: '1', label: `Try it: ${title}` })}`
  const active = html`${linkButton({ text: 'Watch it', href: watch })}${button({ text: 'Switch off', name: 'on', value: '0', label: `Switch off: ${title}` })}`
  return html`<li data-is="${one.on ? 'on' : 'off'}">${formOf(one, html`<h3>${title}</h3><p>${steps}</p><div class="steps">${one.on ? active : start}</div>`)}</li>`
}

const item = (one: Switch, names: Names): Html => {
  const id = domId('target', one.name)
  const label = (target: string): string => `${target} ${shown(names.get(target), '')}`.trim()
  const choice = html`<div class="field"><label for="${id}">Where</label><select id="${id}" name="target">${one.targets.map(
    (target) => html`<option value="${target}">${label(target)}</option>`,
  )}</select></div>`
  const verb = one.on ? 'Switch off' : 'Switch on'
  return html`<li data-is="${one.on ? 'on' : 'off'}">${formOf(
    one,
    html`<h3>${glyph(one.on ? 'attention' : 'off')} ${one.title}</h3>
<p>The fault <code>${one.name}</code> is ${one.on ? 'active' : 'not active'}${one.on && one.target ? ` for ${label(one.target)}` : ''}.${one.on ? html` <a href="${paths.incidents()}">See the incidents</a>` : ''}</p>
<div class="steps">${one.on || one.targets.length === 0 ? '' : choice}${button({ text: verb, name: 'on', value: one.on ? '0' : '1', label: `${verb}: ${one.title}` })}</div>`,
  )}</li>`
}

const GROUPS = [
  'Guests and their services',
  'Storage and backups',
  'Nodes and the cluster',
] as const

const groupOf = ({ name, targets }: Switch, names: Names): (typeof GROUPS)[number] => {
  if (/^(?:pbs|backup|storage)-/.test(name)) return GROUPS[1]
  return names.has(targets[0] ?? '') || /^(?:docker|container)-/.test(name) ? GROUPS[0] : GROUPS[2]
}

const group = (title: string, switches: Switch[], names: Names): Html | '' => {
  if (switches.length === 0) return ''
  const active = switches.filter(({ on }) => on).length
  return html`<details class="fault-group"${active > 0 ? html` open` : ''}><summary>${title} (${switches.length}${active > 0 ? `, ${active} active` : ''})</summary>
<ul class="scenarios">${switches.map((one) => item(one, names))}</ul></details>`
}

export const labPage = (
  switches: Switch[],
  names: Names = new Map(),
  mayLeave = false,
): Html => html`${head([{ text: 'Demo mode' }], {
  title: 'Demo mode',
  facts: ['Break the simulated cluster, and watch what Jarvis does.'],
})}
${mayLeave ? html`<p>${linkButton({ text: 'Connect your cluster', href: paths.setup() })}</p>` : ''}
<h2 class="faults-title">Try these first</h2>
<ul class="scenarios guided">${GUIDED.flatMap((one) => switches.filter(({ name }) => name === one.name).map((found) => guided(one, found)))}</ul>
<h2 class="faults-title">All faults</h2>
${GROUPS.map((title) =>
  group(
    title,
    switches.filter((one) => groupOf(one, names) === title),
    names,
  ),
)}`
