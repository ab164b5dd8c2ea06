/** What the chat says about pages that no look-up reads, and about what only their forms can do. */

import type { FindablePage } from '../../lib/assistant/chat/intents/pages.ts'
import { paths } from '../../lib/base/urls.ts'
import { pageEntries } from '../../views/help/search-entries.ts'
import type { Whereabouts } from '../../views/places.ts'

const ADD = String.raw`\b(add|create|new|set ?up|make|define|import)\b.*`
const EDIT = String.raw`\b(add|create|set ?up|set|change|edit|enable|disable|turn (on|off)|switch|schedule|lower|raise|move|configure)\b(?<!^(is|are|did|what|when|do i have|does)\b.*).*`

/** By link: the words that ask for it, in lower case, and what it is for. The first that matches counts. */
const notes: [href: string, words: string, says: string][] = [
  [
    paths.wallKeys(),
    'wall keys?|tablet|kiosk|qr code',
    'creates the keys with which a tablet shows the wall',
  ],
  [paths.statusPage(), 'status page', 'shows the state of your services to the household'],
  [
    paths.loginSettings(),
    'passkeys?|2fa|mfa|totp|two.factor|authenticator|recovery codes?|yubikey',
    'sets up passkeys and a second factor',
  ],
  [
    paths.settings(),
    'my password|(change|reset|forgot|new) .*password|log ?out|sign out|my sessions|profile',
    'has your password and your sessions',
  ],
  [
    paths.users(),
    `users|accounts?|invite|(add|new|create) (an? |another )?(user|admin|viewer)|(has|have|give|gets?) .*(?<!internet |network )access|read.only|(get|own|separate|another) (a )?login`,
    'lists the accounts with their roles, and invites people',
  ],
  [
    paths.tokens(),
    'api (tokens?|keys?)|(a|new|my|which|revoke|create|access) tokens?|mcp',
    'lists, creates and revokes the tokens of scripts',
  ],
  [
    paths.alerts(),
    String.raw`telegram|ntfy|gotify|pushover|apprise|discord|slack|webhooks?|smtp|e-?mails?|notif\w+|quiet hours|alert channels?|test (alert|message)|(?<!^(why|what) .*)((get|send|sent|receive|where do) .*alerts?|(alert|ping|text|message|warn) me)|(tell me|let me know) (when|if) .*(goes|fails|dies|crashes)|${EDIT}alert(s|ing)`,
    'shows where alerts go, and adds, tests and limits their channels',
  ],
  [
    paths.appearance(),
    '(dark|light) ?mode|themes?|appearance',
    'switches between the light and the dark theme',
  ],
  [
    paths.modelSettings(),
    String.raw`(which|what|connect|add|use|using|set ?up|change) (\w+ ){0,2}(llm|ai|language model|ollama|chatgpt|openai|gemini)|(which|what) model (are|do) you|(connect|add|set ?up) (a |the )?model`,
    'shows the language models, and connects one',
  ],
  [paths.https(), `https|let'?s ?encrypt|your (cert|certificate)`, 'has the certificate of Jarvis'],
  [
    paths.sshSettings(),
    'ssh (keys?|access|settings?|connection)|host keys?|(connect|set ?up) ssh',
    'connects and tests SSH to the nodes',
  ],
  [
    paths.sites(),
    `(second|another|other|add an?|new|remote) (proxmox )?(cluster|site)|(add|connect) .*(second|another) (proxmox|pve)|sites`,
    'lists the clusters, and connects another one',
  ],
  [paths.secrets(), 'secrets?', 'lists the stored secrets, and replaces them'],
  [
    paths.terminals(),
    'terminals?|shell|console|vnc|ssh (in|into|to)',
    'opens terminals and lists the open ones; the page of a guest opens its console',
  ],
  [
    paths.newCheck(),
    `${ADD}\\b(check|monitor)s?|(import|from) .*kuma|(start|you|to|please) (monitor|watch)(ing)?|^(monitor|watch)|keep an eye`,
    'adds a check, and imports those of Uptime Kuma',
  ],
  [
    paths.machines(),
    `${EDIT}(autonomy|automation|level)|ask me (first|before)|(stop|not) (fixing|repairing|restarting) .*(own|yourself|automatically)`,
    'sets what scripts, models and repairs may do by themselves',
  ],
  [
    paths.updates(),
    String.raw`${EDIT}\b(auto\w*[ -]?updates?|updates? (schedule|window))|^schedule .*updates?`,
    'sets the schedule of updates',
  ],
  [
    paths.backups(),
    `(single|one|a) file|files? (back|from)|deleted (guest|vm|container|lxc)|prune|(delete|remove|clean|purge) (up |out )?(the |my |some |all |old )*backups?|retention|backups? (are |get )?kept|${EDIT}(restore tests|backup (job|schedule))`,
    'has the backups of each guest, also of deleted ones, to restore, browse and prune them, and the schedule of restore tests',
  ],
  [
    paths.hud(),
    '(stop|halt|freeze) (everything|all|yourself)(?! (the )?(vms|guests|containers))|panic button|(press|hit|release) stop',
    'has the button STOP, like every page. It ends what Jarvis is doing; this message has changed nothing',
  ],
  [
    paths.nodesAt('power'),
    'watts?|wattage|kwh|electricity|power (usage|draw|consumption)',
    'shows temperatures and which nodes can be woken. Jarvis does not measure how much power they draw',
  ],
  [
    paths.machines(),
    '(repairs|runbooks|fixes) (can|do|are there|exist)|what can you (fix|repair)',
    'lists the repairs that Jarvis knows, and sets each to run by itself, to ask, or never to run',
  ],
  [
    paths.guests(),
    'rename|(change|set) .*(hostname|ip( address)?|vlan)|(delete|remove) .*snap(shot)?s?',
    'links each guest with its buttons. The chat cannot do that, and nothing was changed',
  ],
  [paths.wall(), 'the wall|wall (display|mode|view)', 'is the display for a tablet'],
  [
    paths.approvals(),
    '^(approve|reject|deny)',
    'is the only place where you can approve or reject a request',
  ],
  [
    paths.incidents(),
    '^(dismiss|acknowledge|ack|resolve)|thresholds?',
    'has the buttons that dismiss each incident; limits are set on the page of the guest, node or storage',
  ],
  [
    paths.environments(),
    String.raw`(?<!\b(where|which|room|space|ram)\b.*)${ADD}\b(vm|lxc|container|guest)(?<!(to|for|of|on|in|the|my) \w+)|clone`,
    'builds new containers from a file; other guests are created in Proxmox',
  ],
  [
    paths.manual('reference-commands'),
    'periodic tasks?|housekeeping|your (own )?schedule',
    'describes the command `jarvis schedule`, which lists the periodic tasks of Jarvis',
  ],
  [
    paths.lab(),
    '(simulate|inject|fake|trigger) .*(fault|outage|failure|crash)|demo',
    'switches the faults of the simulated cluster',
  ],
  [
    paths.help(),
    'shortcuts?|hotkeys?|legend|tour|manual|docs|documentation',
    'explains the signs and the keyboard shortcuts',
  ],
]

/** Every page of the menu and the settings, after those with a note. */
export const pagesOf = (mode: Whereabouts['mode']): FindablePage[] => {
  const entries = pageEntries(mode).map(({ title, detail, href, keywords }) => ({
    title: detail ? `${detail}, ${title}` : title,
    name: title,
    href,
    keywords,
  }))
  const others: Record<string, string> = {
    [paths.newCheck()]: 'New check',
    [paths.statusPage()]: 'Status page',
  }
  const noted = notes.flatMap(([href, words, says]): FindablePage[] => {
    const title = entries.find((entry) => entry.href === href)?.title ?? others[href]
    return title ? [{ title, href, note: { words: new RegExp(`\\b(?:${words})\\b`), says } }] : []
  })
  return [...noted, ...entries]
}
