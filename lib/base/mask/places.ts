/** Finds the secrets that have no name, and are known by their place in an address, a directive or a file. Pure. */
import type { TextRange } from './shapes.ts'

/** In all these patterns, each group is a secret. */
const ANYWHERE: readonly RegExp[] = [
  // The password of an address may hold signs that should have been escaped.
  /:\/\/[^\s/:"']{0,100}:(?!\d{1,5}[/,])((?:(?!:\/\/)[^\s"]){1,200})@/dg,
  /[\w.-]:(?!\/\/)([^\s"':]{1,200})@(?:tcp6?\(|unix\(|\(|\/\w)/dg,
  /\bjdbc:\w{1,20}:\w{1,20}:\w{1,40}\/([^\s@]{1,200})@/dg,
  // Hashes of passwords, and JSON Web Tokens.
  /(?<![\w$])(\${1,2}(?:\d[a-z]?|g?y|apr1|[PH]|(?:argon2|pbkdf2|scrypt|plaintext)[\w-]{0,12})\$[^\s"'<:;]{8,})/dg,
  /\{(?:PLAIN|CRYPT|S?SHA\d{0,3}|S?MD5)\}([^\s"'<:]+)/dg,
  /\b(eyJ[\w.-]{30,})/dg,
  // A token may stand in the place of the user.
  /(?<!ssh|ftp|sql|postgres|rsync|smb):\/\/([^\s/:@"']{8,200})@/dg,
  // The address of a hook or a push service is also its key. A file in such a folder is often the cause of a failure.
  /(?:\/(?:webhooks?|hooks?|push|ping)(?<!(?<![^\s"'(=])\/(?:etc|var|usr|opt|srv)\/[\w./@-]{1,200})|ntfy\.sh|hc-ping\.com)\/([\w/-]{6,})/dg,
  /\b(?:gotify|ntfy)s?:\/\/[^\s/]{1,200}\/([^\s"'?]+)/dg,
  /\b(?:tgram|pover|pbul|discord|slack):\/\/([^\s"'?]+)/dg,
  // A note such as `login: anna / PASSWORD`.
  /\b(?:login|admin|account|user|credentials)\b[^\n/]{0,40} \/ (\S+)/dgi,
  /\brtmps?:\/\/[\w.-]{1,99}\.(?:com|net|tv)\/\w{1,40}\/([^\s;"']+)/dg,
  // A key as a list of bytes.
  /\[ ?((?:(?:0x[\da-f]{2}|\d{1,3}), ?){15,64}\w{1,4}) ?\]/dgi,
]

const IN_SETTINGS: readonly RegExp[] = [
  // `user:password@host` without a scheme.
  /(?<![^\s"'=>])(?!mailto|sips?:)[\w.-]{1,64}:(?!\/\/)([^\s"':]{1,200})@(?!sha256)\w/dg,
  /[?&][pk]=([^\s&"']{4,})/dg,
  // A user with a password, as an argument or an entry of a list.
  /(?:(?<![^\s"'=,])(?:admin|root)|[\s"']-u ["']?[\w.-]{1,40})[:;]([^\s"'/:,]{6,})/dg,
  /(?<![^\s"'=])[a-z]{2,32}:([^\s"'/:\d][^\s"':(]{5,99}):\d{4}\b/dg,
  /-cli["'],.{0,80}?["']-a["'], ?["']([^"'\n]+)/dg,
  /\b(?:password|passphrase) (?:for|of) [\w .-]{1,40}(?: is|:) (\S{6,})/dgi,
  // In XML, the value may come before its name.
  /\bvalue="([^"\n]{1,200})" (?:key|name)="[\w.:-]{0,60}(?:pass(?:word)?|secret|token|key)"/dgi,
]

/** These directives of Redis, NUT, Net-SNMP, Caddy, HAProxy, Monit, OpenSSL and others take a password by position. */
const DIRECTIVES: readonly RegExp[] = [
  /^user \S+ (?:[^\s>#]\S* )*[>#](\S+(?: >\S+)*)/dg,
  /^MONITOR\s+\S+\s+\d+\s+\S+\s+("[^"]*"|\S+)/dg,
  /^createUser\s.*?\s(?:MD5|SHA[\d-]*)\s+("[^"]*"|\S+)/dg,
  /^createUser\s.*?\s(?:DES|AES[\d-]*)\s+(.+)/dg,
  /^(?:com2sec6?\s+\S+|trap2?sink|informsink)\s+\S+\s+(\S+)/dg,
  /^(?:acme_dns|dns|provider)\s+[a-z]\w{2,}\s+([^\s{].*)/dg,
  /^(?:allow|users?)\s+(?![\da-f]{0,4}:)[\w.@-]+:(\S+)/dg,
  /^(?:\w{0,10}user|sentinel auth-pass)\s+[\w.@-]+\s+(\S{8,})$/dg,
  /^CERTIDENT\s+"[^"]*"\s+(.+)/dg,
]

const listGroups = (text: string, patterns: readonly RegExp[]): TextRange[] =>
  patterns.flatMap((pattern) => [...text.matchAll(pattern)].map(({ indices }) => indices![1]!))

export const findInAnyText = (text: string): TextRange[] => listGroups(text, ANYWHERE)
export const findInSettings = (text: string): TextRange[] => listGroups(text, IN_SETTINGS)
/** `line` has no indent. */
export const findInDirective = (line: string): TextRange[] => listGroups(line, DIRECTIVES)

export const isFileOfSecrets = (path: string): boolean =>
  /(?:secret|passw|pgpass|pwfile|credential|creds|token|userlist|shadow)[^/]{0,60}$|\/\.?secrets\/|[/._-](?:users|auth|pass|pw|key|psk|cookie)(?:\.txt)?$/i.test(
    path,
  ) && path !== '/etc/passwd'
