/** Tells from the look of a value whether it may be a secret. Pure. */

export type TextRange = [start: number, end: number]

const SWITCH =
  /^(?:[^\p{L}\d]{0,3}|-?\d{1,3}|\d{1,4} ?(?:ms|[smhd])|true|false|yes|no|on|off|none|null|nil|auto|always|never|(?:en|dis)abled?|required|optional|plain|basic|digest|login|file|internal|ldap|oidc|pam|md5|sha-?\d+|bcrypt|argon2\w{0,2})$/iu
/** The value stands elsewhere. A variable in mixed case, such as `$ecret1`, may be a password. */
const REFERENCE =
  /^(?:(?:Bearer |Basic )?(?:\$?\$\{[\w.]+(?::?-(?:true|false)?|:?\?[^}]*)?\}|\$?\$[A-Z][A-Z\d_]*|\$[a-z]+_[a-z_]+|\$?\{\{[^{}]*\}\}|\{(?:\$|env\.)\w+\})|!(?:secret|env_var|ENV|include\w*) [\w./-]+|\$+\(cat [\w./-]+\)|\$__\w+\{[\w./-]+\}|process\.env\.\w+|(?:file:|<)?(?:\.{1,2}|~|\$\{?\w+\}?|\/(?:etc|var|opt|usr|srv|run|home|root|config|data|app|mnt|ssl|certs?|secrets))\/[\w./:${}-]+|[\w./-]+\.(?:pem|key|crt|txt|json|ya?ml))$/

/** Such a value is shown even under the name of a password. */
export const isHarmless = (value: string): boolean => SWITCH.test(value) || REFERENCE.test(value)

const HEX = /[\da-f]{8}(?:-[\da-f]{4}){3}|(?<![a-z\d])(?!\d{1,17}\b)[\da-f]{12}/i
const IN_GROUPS = /^(?=.*\d)(?=.*[A-Z])[A-Z\d]{4,8}(?:-[A-Z\d]{4,8}){3,}$/

const IN_CAMEL_CASE =
  /^(?=.{0,40}$)(?:[A-Z][a-z]{3,}){2,}\d{0,3}(?:[A-Z][a-z]+)?$|^v\d(?:alpha|beta)\d$/

/** Words have vowels, and change rarely between capitals, small letters and digits. */
const isRandomPiece = (piece: string): boolean => {
  if (piece.length < 8) return false
  if (IN_CAMEL_CASE.test(piece)) return false
  const runs = piece.match(/[A-Z]?[a-z]+|[A-Z]+|\d+/g)!.length
  const vowels = piece.replace(/[^aeiouy]/gi, '').length
  if (piece.length >= (runs >= 4 ? 12 : 24) && vowels / piece.length < 0.27) return true
  if (piece.length >= 16 && piece.split(/[A-Z]{2,}/).length > 3) return true
  const longestMean = piece.length >= 16 && /\d/.test(piece) ? 4.5 : 2.7
  if (runs >= 4 && piece.length / runs < longestMean) return true
  return piece.length >= 15 && /[^aeiouy\dA-Z]{6}|[^AEIOUY\da-z]{6}|[A-Z\d]{20}/.test(piece)
}

export const isRandom = (word: string): boolean =>
  HEX.test(word) || IN_GROUPS.test(word) || word.split(/[^A-Za-z\d]/).some(isRandomPiece)

export const findAll = (
  text: string,
  pattern: RegExp,
  fits: (word: string) => boolean,
): TextRange[] =>
  [...text.matchAll(pattern)]
    .filter(([word]) => fits(word))
    .map(({ 0: word, index }) => [index, index + word.length])

/** The digest of an image, the id of a disk and the names of variables and tags can look odd too. */
const NO_VALUE =
  /(?:sha256:|UUID=|\/dev\/)[\w/.:-]+|\$\{\w+|\{\{ ?[\w.]+|(?<!\w)<[\w.-]+>|<\/[\w.-]+>|!secret \w+|\b[A-Z]+_[A-Z\d_]+=/g
const keepValues = (text: string): string => text.replace(NO_VALUE, (one) => ' '.repeat(one.length))
const BASE64 = /(?<![\w+/.-])(?!\/\/)[A-Za-z\d+/]{20,}={0,2}(?![\w.+/-])/g

export const findRandom = (text: string): TextRange[] => {
  const rest = keepValues(text)
  return [
    ...findAll(
      rest,
      BASE64,
      (word) =>
        !/^\/[a-z]+\/|^[a-z\d]*\/[a-z\d/]*$/.test(word) && isRandom(word.replace(/[+/]/g, '')),
    ),
    ...findAll(rest, /[\w+~-]{8,}(?:={1,2}(?![^\s"']))?/g, isRandom),
  ]
}

/** PEM, OpenSSH and MIME wrap Base64 after 64, 70 and 76 characters. A diff puts a plus before them. */
const WRAPPED_BASE64 =
  /(?<=^\+?|[^A-Za-z\d+/])[A-Za-z\d+/]{62}(?:[A-Za-z\d+/]{6}){0,2}[A-Za-z\d+/=]{2}(?![A-Za-z\d+/=])/g
const SHORTER_BASE64 = /^(?:[A-Za-z\d+/=]{4}){1,18}$/

/** An id in hex digits has only one case, and a path has few capitals. */
const hasBothCases = (word: string): boolean =>
  [/[a-z]/g, /[A-Z]/g].every((letters) => (word.match(letters)?.length ?? 0) >= 8)

/**
 * Output may begin in the middle of a private key, and a logger may put text around each line. The last line is
 * shorter, so it is known by having as much text around it as the line above.
 */
export const findKeyLines = (text: string): TextRange[] => {
  let offset = 0
  let above: { before: number; after: number } | undefined
  return text.split('\n').flatMap((line) => {
    const spans = findAll(line, WRAPPED_BASE64, hasBothCases)
    const [full] = spans
    if (above && !full) {
      const last: TextRange = [above.before, Math.max(0, line.length - above.after)]
      if (SHORTER_BASE64.test(line.slice(...last))) spans.push(last)
    }
    above = full && { before: full[0], after: line.length - full[1] }
    const start = offset
    offset += line.length + 1
    return spans.map(([from, to]): TextRange => [start + from, start + to])
  })
}

const ORDINARY: readonly RegExp[] = [
  // Hosts, files and mail addresses.
  /(?:^|@)[\w.*+-]*\.(?:[a-z]{1,12}\d?|[a-z\d]+_\w+)$|\.\*|@(?:localhost|tcp|unix|docker|file|internal|[\d.]+)$/,
  // Options, variables and constants.
  /^-|^[$%@&*!+#]+[A-Za-z_.-]+[$*%]?$|^\$*[A-Z][A-Z\d]*[_-][A-Z\d_-]+$|\$[A-Z_]{3}|\$[a-z]+_|\\/,
  // Versions, sizes, colours, and standards with a number.
  /\d\.\d|\d{3}p$|^\d+[A-Za-z]{1,7}$|^#[\da-f]+$|(?:sha|md|aes|utf|tls|ssl|ipv|inet|http|base|sqlite|oauth|argon|python|php|amd|arm|rfc|iso|socks|pop|vlan)[v-]?\d/i,
  // Names such as `zigbee2mqtt` and `sensor_1`.
  /^[A-Za-z_-]+2[A-Za-z_-]+$|^[a-z_-]+[_-][a-z]*\d$|^(?:strict|no)-/,
]

/** People add digits or signs to a word, or join several words. */
export const looksChosen = (word: string): boolean =>
  word.length >= 7 &&
  word.length <= 100 &&
  /\p{L}{2}/u.test(word) &&
  /[\d!@#$%^&*+]|^(?:[a-z]{3,}-){2,}[a-z]{3,}$/.test(word) &&
  !ORDINARY.some((shape) => shape.test(word))

/** A word beside a slash is part of a path, and a word before `=` is a name. */
export const findChosen = (text: string): TextRange[] =>
  findAll(
    keepValues(text),
    /[^\s"'`,;:=<>()[\]{}|]+=?/g,
    (word) => !/[/=]/.test(word) && looksChosen(word),
  )
