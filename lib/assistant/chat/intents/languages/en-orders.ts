/** The verbs of English orders among other words, and what makes a message no order for now. */
import type { Verb } from './language.ts'

const SIZE = String.raw`\d[\d.]* ?(?:[mg]i?b?|gigs?)\b`
const MAKE = String.raw`(?:^|\b(?:take|make|create|run|start|do|need|want|grab|trigger|kick off|fire off|get)\b.* )`
const any = (...patterns: string[]) => new RegExp(patterns.join('|'))

/** The first that matches a clause counts. Names stand as they were typed. */
export const looseVerbs: readonly (readonly [Verb, RegExp])[] = [
  [
    'unmute',
    /\b(unmute|unsilence|unsnooze)\b|\b(alerts?|notifications?)\b.* back on\b|\b(end|remove|lift|cancel)\b.* (mute|maintenance)\b|\b(stop|quit|no longer) leav\w+ .* alone\b/,
  ],
  [
    'resume',
    /\bunpause\b|\b(resume|re-?enable|enable|start|turn on)\b.* (checks?|checking|monitor\w*)\b|\b(check|monitor)\b.* back on\b/,
  ],
  ['pause', /\b(pause|disable|suspend|stop|turn off)\b.* (checks?|checking|monitor\w*)\b/],
  [
    'mute',
    /\b(mute|silence|snooze|shush|hush|shut up)\b|\b(stop|quit|disable|turn off|no more|do not)\b.* (alert|notif|nagg|bugg|spamm|pinging|warning|complain|telling)|\b(put|set)\b.* maintenance\b/,
  ],
  [
    'noOnboot',
    /\b(disable|turn off|stop|remove|do not|no longer)\b.*\b(auto-? ?start\w*|(at|on) ?boot|automatically)\b|\bauto-?start off\b/,
  ],
  [
    'onboot',
    /^auto-?start |\b(make|enable|set|turn on|have|let|want|start)\b.*\b(auto-? ?start|(at|on) ?(boot|startup)|automatically|with the (host|node))\b/,
  ],
  ['untag', /\buntag\b|\b(remove|drop|delete|take)\b.* tag\b/],
  ['tag', /^(tag|label) |\b(add|put|give|set)\b.* tag\b/],
  [
    'diskBy',
    any(
      String.raw`\b(disk|space|storage|rootfs|drive)\b.* by ${SIZE}`,
      String.raw`\b(add|another|extra)\b.*${SIZE}.* (disk|space|storage|rootfs|drive)\b`,
      `${SIZE} (more (disk|space|storage)|bigger|larger)`,
    ),
  ],
  [
    'disk',
    /\b(grow|resize|enlarge|expand|extend|increase|bump|give|make|set)\b.* (disk|rootfs|drive)\b/,
  ],
  [
    'cores',
    /\b(give|set|bump|increase|raise|lower|reduce|change|drop|shrink|add|needs?|up|limit|another)\b.*\b(cores?|v?cpus?)\b|^\S+ (to )?\d\d? cores$/,
  ],
  [
    'memory',
    any(
      String.raw`\b(give|set|bump|increase|raise|lower|reduce|change|drop|shrink|add|make|double|up|limit|cut)\b.*(\b(ram|mem|memory)\b|${SIZE})`,
      String.raw`\bneeds? .*\b(ram|memory)\b|^more (ram|memory)`,
    ),
  ],
  ['rehearse', /\b(rehearse|dry[ -]?run)\b|\b(test|try|simulate)\b.* (update|upgrade)s?\b/],
  [
    'test',
    /\b(test|verify|try|prove)\b.* (backups?|restor(e|ing))\b|\b(run|do|start|kick off)\b.* restore[ -]test\b|^restore[ -]test |^test (it|that)$/,
  ],
  ['addToJob', /\b(add|put|include)\b.* (backups?|nightly)\b/],
  [
    'rollback',
    /\broll\b.* back\b(?!.* backup)|\bput .* back (how|the way|to)\b|\b(rollback|revert|undo)\b|\b(restore|go back to)\b.* snap/,
  ],
  [
    'restoreOver',
    /\b(restore|recover)\b|\b(bring|get|put)\b.* from .*backup|\b(roll|go)\b.* back\b.* backup/,
  ],
  ['images', /\b(update|upgrade|pull|refresh)\b.* (images?|docker|compose)\b/],
  ['unlock', /\bunlock\b|\b(remove|clear)\b.* lock\b/],
  ['snapshot', any(String.raw`${MAKE}(snapshot|snap)\b`)],
  [
    'backup',
    any(
      String.raw`${MAKE}backup\b`,
      String.raw`\bback up\b(?<!\b(bring|start|fire|boot|spin|get|is|come)\b.*)`,
      String.raw`^back .* up\b`,
    ),
  ],
  ['reboot', /\b(restart|reboot|reset|bounce|kick|cycle|off and (back )?on)\b/],
  ['force', /\b(kill|force|pull the plug)\b/],
  [
    'shutdown',
    /\b((?<!\b(release|lift|press)( the)? )stop|shut|shutdown|halt|poweroff)\b|\b(turn|switch|power|take|bring|spin)\b.* (down|off|offline)\b|\b(want|need)\b.* (off|stopped)$|^i do not need .* any ?more|^(i'?m|i am) done with/,
  ],
  ['wake', /\bwake\b/],
  [
    'start',
    /\b(start|boot|launch)\b|\b(turn|switch|power|fire|spin|bring)\b.* (on|up|back|online)\b|\b(want|need|get)\b.* (on|up|running)( again)?$/,
  ],
  ['migrate', /\b(move|migrate)\b/],
  ['delete', /\b(delete|destroy|nuke|get rid of)\b/],
  [
    'update',
    /^(apt(-get)? |dist-|full-)*(update|upgrade|patch)\b(?! me\b| on\b| status| schedule)|\b(install|apply|run|do)\b.* (updates?|upgrades?|patches)\b|^(install|apply) (them|those)\b/,
  ],
]

/** The order is about something in a guest, or makes something new. */
export const OTHER_OBJECT =
  /\b(delete|remove|destroy|nuke|rid of|stop|kill|cancel)\b.* (snap|backup|job|check|task|log|file|image|disk|update)|\b(new|another) (vm|lxc|container|guest)|\ba \w+ (lxc|vm|container)\b/

export const WITHDRAWN =
  /\b(nvm|never ?mind|forget (it|that)|scratch that|(was|were) (gonna|going to|about to|thinking)|changed my mind|actually,? (no|nah|do not)|cancel that|second thought|no,? wait|wait,? no|jk|just kidding|not anymore|leave it|do not bother|hold off|not yet|not now)\b|\b(no|nah|nope|do not)\W*$/

export const NOT_MEANT =
  /\b(should|would|could(?! use)|might|maybe|if|unless|said|says|say(?=:)|notes?:|told|suggested|thinking|considering|wonder\w*|planning|imagine|suppose|hypothetically|someday|(i|we)('ll| will| am going to| am gonna)|myself)\b|["“”]/

export const ASKS_ADVICE = /\b(do|will|would) (i|we) (need|have) to\b/

export const PAST =
  /\b(had to|used to|tried|yesterday|earlier|ago|last (week|time)|(i|we|he|she|they|someone|somebody) (just |already |accidentally )?(did|shut|took|set|put|gave|ran|made|had|have|\w+ed))\b(?<!need)/

export const REPEATED =
  /\b(every|each) (\d+ )?(\w*day|night|week|month|morning|evening|hour)s?\b|\b(daily|weekly|monthly|hourly|regularly|on \w+days|nightly$)/

export const LATER =
  /\b(tonight|tonite|tomorrow|tmrw?|tmr|later|midnight|noon|overnight|weekend|(mon|tues|wednes|thurs|fri|satur|sun)day|this (evening|afternoon)|in the (morning|evening|night|afternoon)|next (week|month|time)|(at|around|by) \d\d?([:.]\d\d)? ?([ap]m|o'?clock)?(?![\w.])|\d ?[ap]m|\d:\d\d|(in|for) (an?|\d+|half an|a few|a couple( of)?|two|three|five|ten|twenty|thirty) ?(s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?|weeks?|bit|while)|after\w*|once|until|till|as soon as|when(ever)?(?! you (get|have|can)))\b/

export const POLITE =
  /\b((can|could|would|will) (you|u|ya)|(i would|i'd) like( you)? to|i (want|need)( you)? to|if you (can|could|do not mind)|go ahead and|let'?s|time to|please|pls|plz|kindly|jarvis|hey|yo|ok(ay)?|just|quickly|now|then)\b/g
export const ASKING =
  /^(what|which|who|how|when|where|why|is|are|am|was|were|does|did|has|have|will|any\w*|show|list|tell|check|can (i|we)|do (i|we|you|the|my|any|all))('?s)?\b/

export const clausesOf = (text: string): string[] =>
  text
    .replace(
      /\b(about|mind|of|try|considering) (reboot|restart|start|stop|shut|delet|updat|upgrad|mov|migrat|mut|back|turn|kill)[pt]?ing\b/g,
      (_, lead, stem) =>
        `${lead === 'about' ? 'about ' : ''}${stem}${/(let|dat|rad|mov|rat|mut)$/.test(stem) ? 'e' : ''}`,
    )
    .replace(/\b(let'?s|please|can you|could you) do\b/g, 'run')
    .split(
      /[,;!?]|\.(?= |$)| - | (?:but|so|because|cause|before|and then|and(?= \w+ (?:it|them)\b)) |(?= (?:can|could|would) (?:you|u) )/,
    )
    .map((clause) => clause.replace(POLITE, ' ').replace(/\s+/g, ' ').trim())
