/**
 * How passwords look in command lines, settings and logs. Each pattern begins with a fixed word and looks
 * back a limited way, so that its time grows only with the length of the text.
 */

const pattern = (flags: string, ...parts: string[]): RegExp => new RegExp(parts.join(''), flags)
const { raw } = String

/** How the name of a secret ends. `pass` alone is also the end of `bypass`, and `PWD` a folder. */
const NAME = raw`(?:pass(?:word|wd|phrase)|(?:require|store|key|db|root|admin)pass|(?<=[_-])(?:pass|pwd|pw)|secret|token|(?:api|access|private|secret|auth|app|master|encryption)[ _-]?key|credentials?|psk)`
const QUOTED = raw`"(?:[^"\\\n]|\\.){0,4000}"|'[^'\n]{0,4000}'|\\"[^"\\\n]{0,4000}\\"`
/** Process lists show arguments without their quotes, so only a blank ends one. */
const ARGUMENT = raw`(?:${QUOTED}|["']?[^\s"']+)`
/** Ends before the next setting of a list or an address, and before a closing bracket. */
const SETTING = raw`(?:${QUOTED}|["']?(?:(?![&;,][\w.-]{1,40}=|[;,)}\]]{1,4}(?:[\s"']|$)|</)[^\s"'])+)`
/** Says whether there is a password, or is a time: `using password: YES`, `token: 3000` of corosync. */
const NO_SECRET = raw`(?!(?:yes|no|true|false|none|null|(?<=token\W{1,3})\d{1,5})(?:[\s,;)]|$))`
/** A sentence goes on: `passwd: password updated`, `Invalid token: the …`. */
const NO_SENTENCE = raw`(?![a-z]{1,12} [a-z]{2,12}\b(?![=:]))`

/** The option of a program, within one command. `-p3306:3306` is a port of a container. */
const optionOf = (programs: string, option: string): RegExp =>
  pattern(
    'g',
    raw`(\b(?:${programs})\b[^\n|;&]{0,300}?\s["']?(?:${option}))(?![\s-]|\d{1,5}:\d{1,5}\s)`,
    raw`(?:(?<=\s'-\w)[^'\n]+|${ARGUMENT})`,
  )

/** The first group is kept, the rest is masked. */
export const SECRET_PATTERNS: readonly RegExp[] = [
  /(-----BEGIN [A-Z ]{0,40}PRIVATE KEY-----)[\s\S]*?(?:-----END [A-Z ]{0,40}PRIVATE KEY-----|$)/g,
  // PVEAPIToken=user@realm!name=uuid: only the uuid is masked.
  /(PVE(?:API)?Token ?[=:] ?[^\s=]{1,200}=)[^\s"'&;,]+/gi,
  /(PVE(?:Auth|MailAuth)Cookie ?[=:] ?)[^\s"'&;,]+/gi,
  /(\bauthorization["']? ?[=:] ?["']?)(?:(?:bearer|basic|digest|token) +)?[^\s"',]+/gi,
  /(\b(?:set-)?cookie["']? ?: ?["']?[^\s=;]{1,100}=)[^\r\n"']+/gi,
  /(\bbearer +)(?!token\b)[^\s"',]+/gi,
  /(:\/\/[^\s/:@"']{0,200}:)[^\s/"']{1,400}(?=@)/g,
  /(\bcredentials?: \S{1,40} \/ )\S+/gi,
  // Addresses whose path is the key.
  /(hooks\.slack\.com\/services\/|discord(?:app)?\.com\/api\/webhooks\/|\/bot\d{5,12}:)[\w/-]+/g,
  pattern(
    'gi',
    raw`(${NAME}(?<=(?:^|[\s"'])--?[\w.-]{1,60})(?<!-(?:no|ask)-\w{1,12}) +)(?!-)`,
    ARGUMENT,
  ),
  pattern('gi', raw`(${NAME}(?<!PVE\w{0,3}Token)\\?["']?(?:=| = ))`, NO_SECRET, SETTING),
  pattern(
    'gi',
    raw`(${NAME}(?<!PVE\w{0,3}Token|/\w{1,20}|[(\s]passwd|^passwd)\\?["']?:[ \t]{0,40})`,
    NO_SECRET,
    NO_SENTENCE,
    raw`(?!(?<=credentials?: )\S{1,40} / )`,
    SETTING,
  ),
  pattern(
    'g',
    raw`((?:^|\s)(?:-u|-U|--user)[= ]?["']?[\w.@\\-]{1,200}[:%])(?!\d{1,5}(?:\s|$))[^\s"']+`,
  ),
  optionOf(raw`mysql\w{0,12}|mariadb|7z[ar]?`, '-p'),
  optionOf(raw`sshpass(?= +-p)`, '-p(?<=sshpass +-p) ?'),
  optionOf(raw`mongo\w{0,8}|(?:docker|podman) login`, '-p ?'),
  optionOf(raw`mosquitto_[ps]ub|ipmitool|sqlcmd|zip|unzip`, '-P ?'),
  optionOf(raw`redis-cli|valkey-cli`, '-a |--pass '),
  optionOf(raw`ldap(?:search|add|modify|delete|passwd|whoami)`, '-w ?'),
  ...['-c ?', '-A ?', '-X ?'].map((option) => optionOf('snmp(?:get|walk|set|bulkwalk)', option)),
  /( -pass(?:in|out) pass:)\S+/g,
  /(\becho +["']?[\w.-]{1,32}:)[^\n|]{1,200}?(?=["']? *\| *(?:sudo +)?chpasswd)/g,
  // SQL of MySQL and PostgreSQL.
  /(\b(?:identified (?:with \w{1,40} )?by|password) ?\(?(?:\\|'\\')?')(?<=[ (](?:\\|'\\')?')[^'\\\n]+/gi,
  // First starts of MySQL, qBittorrent and others. Generated passwords contain any sign.
  /(\bpassword is (?:generated|provided) for [^\n:]{1,60}: +|\b(?:generated|random)(?: \w{1,20})? password: +)\S+/gi,
  // Jenkins prints it two lines later.
  /(following password to proceed to installation:[\s\S]{1,300}?)\b[0-9a-f]{32}\b/g,
  // cloud-init: one line `user:password` for each user, in the journal after a prefix.
  /(:)(?=\S{1,100} *$)(?<=Set the following 'random' passwords *\n(?:(?:.{0,100} )?[\w.-]{1,32}:\S{1,100} *\n){0,8}(?:.{0,100} )?[\w.-]{1,32}:)\S+/gm,
  /(\b(?:jv_|sk-ant-|sk-(?!ant-|ssh-|ecdsa-)|ghp_|github_pat_|glpat-|xox[abp]-|tskey-))[\w-]{8,}/g,
]

/** Long enough to be a token and no example. */
export const TOKENS = /(?:jv_|sk-ant-|ghp_|github_pat_|glpat-|xox[abp]-)[\w-]{20,}/g
