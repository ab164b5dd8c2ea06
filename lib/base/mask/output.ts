/**
 * Finds the secrets in the output of a program by their look and their place. Logs are full of ids that look like keys,
 * so the plainer a value is, the more its place must say. Pure.
 */
import { percentDecoded } from './forms.ts'
import { classifyName } from './names.ts'
import { isRandom, looksChosen, type TextRange } from './shapes.ts'

/** Only so many characters before a value and of it are looked at, which keeps the time linear. */
const BEFORE = 100
const LONGEST_JUDGED = 200

const readBefore = (text: string, at: number): string => text.slice(Math.max(0, at - BEFORE), at)

const CONSTANT = /^[A-Z]+(?:_[A-Z]*\d*)+$/

/** The names of classes and constants consist of words, however odd their capitals are. */
const isIdentifier = (word: string): boolean => {
  const parts = word.match(/[A-Z]?[a-z]{3,}/g) ?? []
  const spoken = parts.filter((part) => /[aeiouy]/i.test(part) && !/[^aeiouy]{5}/i.test(part))
  const isSpoken = spoken.join('').length > word.length * 0.7 && !/\d\D+\d\D+\d/.test(word)
  return isSpoken || CONSTANT.test(word)
}

const looksRandom = (word: string): boolean => {
  const start = word.slice(0, LONGEST_JUDGED)
  return (isRandom(start) || isRandom(start.replace(/[+/]/g, ''))) && !isIdentifier(start)
}

/** The id of a session logs its holder in. */
const SESSION = /sess(?:ion)?[ _-]?(?:id)?$|\bsid$|ticket$/i
const ID =
  /(?:(?:\b|_)(?:[gu]?[ul]?id|rev|ssh-\w+|nistp\d+)|container|commit|revision|sha\d*|md5|digest|checksum|fingerprint|serial(?: number)?|etag)s?$/i

const namesSecret = (name: string): boolean => classifyName(name) === 'secret' || SESSION.test(name)
const namesId = (name: string): boolean =>
  !namesSecret(name) && (ID.test(name) || /[a-z]I[Dd]$/.test(name))

/** An address may stand in the query of another one, where its signs are escaped. */
const QUERY =
  /(?:[?&#]|&amp;|\\u0026|%3F|%26)([\w.[\]-]{1,60})(?:=|%3D)((?:(?!%3F|%26|\\u0026)[^\s"'&<>?])+)/dgi
/** Subsonic and others name a password, a token, its salt or a key by one letter. */
const INITIAL = /^[ptsk]$/

const isSecretInQuery = (name: string, value: string): boolean => {
  if (namesSecret(name) || (INITIAL.test(name) && !/^\d+$/.test(value))) return true
  const words = percentDecoded(value).split(/[\s/,:]/)
  if (classifyName(name) !== 'unknown' || namesId(name))
    return words.some((word) => word.length >= 16 && looksRandom(word))
  return words.some((word) => looksRandom(word) || looksChosen(word))
}

const findInQueries = (text: string): TextRange[] =>
  [...text.matchAll(QUERY)]
    .filter(([, name, value]) => isSecretInQuery(name!, value!))
    .map(({ indices }) => indices![2]!)

/** A path on a disk grants nothing, but one that is requested may be all that a link needs. */
const WEB_PATH =
  /(?:\b(?!file|unix)[a-z]{2,12}:\/\/[^\s/"']{1,200}|\b[a-z\d-]{1,63}\.(?:[a-z]{2,3}|home|local)(?::\d{1,5})?(?<![\w/.-]{80}|\/[\w.-]{1,80})|(?:\b(?:GET|HEAD|POST|PUT|PATCH|DELETE|PROPFIND|REPORT)|(?:ur[il]|URL|[pP]ath(?="|=)|route|endpoint))[\s"'=:]{1,8})(\/[^\s"'<>?]+)/dg
/** A bundler puts a checksum into the name of a file. */
const ASSET = /^\.(?:m?js|css|map|woff2?|svg|deb)\b/

const findInPaths = (text: string): TextRange[] =>
  [...text.matchAll(WEB_PATH)].flatMap(({ 1: path = '', indices }) => {
    if (/^\/(?:etc|var|usr|opt|srv|run|mnt|tmp|dev|sys|home|data)\//.test(path)) return []
    return [...path.matchAll(/(?<![\w+~-])(?:[a-z]{3,12}-(?=\w{16}))?([\w+~-]{8,}=*)/dg)]
      .filter(({ 0: whole, 1: part, index }) => {
        const folder = /(\w*)\W$/.exec(readBefore(path, index))?.[1] ?? ''
        if (namesId(folder) || ASSET.test(path.slice(index + whole.length))) return false
        return (
          !/^[\dA-F]{8}$/.test(part!) &&
          (looksRandom(part!) ||
            (looksChosen(part!) && (namesSecret(folder) || /^[A-Z][a-z]+\d{2,}$/.test(part!))))
        )
      })
      .map((part): TextRange => {
        const [start, end] = part.indices![1]!
        return [indices![1]![0] + start, indices![1]![0] + end]
      })
  })

const WORD = /[^\s"'`<>=,;:()[\]{}|\\]{4,}(?:={1,2}(?![^\s"',;)]))?/g
const FILE_OR_HOST =
  /^[.~]{0,2}\/[a-z.][\w.-]*(?:\/|$)|^\/\/|^[a-z\d_.@-]+\/[a-z\d_./@-]+$|^[a-z_.-]{3,}\/[\w./@-]+$|\.[a-z]{1,10}\d?$/
/** Containers and commits have ids of these lengths, and much else has a UUID. */
const USUAL_ID =
  /(?<![\da-f])(?:[\da-f]{12,20}|[\da-f]{40}|[\da-f]{64}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})(?![\da-f])/gi
const BEFORE_NUMBER =
  /(?:\bpin|\bt?otp|passcode|pass(?:word)?|(?<!(?:error|exit|status|with|return)\W)code)\b(?: for [\w@. ]{1,40}?)?(?: is| to)?\W{1,4}$/i

/** Nothing announces this word, so only a long run of random characters counts, and no serial number with its model. */
const isKeyByItself = (word: string): boolean => {
  const rest = word.replace(USUAL_ID, '')
  if (rest.length < 16 || /^(?:ata|nvme|scsi|usb|wwn|dm|lvm)-/.test(word)) return false
  const hasBothCases = /[a-z][A-Z].*[a-z]\d*[A-Z]|[A-Z]\d*[a-z]\d+[A-Z]/.test(rest)
  const isWhole = hasBothCases || /^[A-Z\d]{4,8}(?:-[A-Z\d]{4,8}){3,}$/.test(rest)
  const parts = isWhole ? [rest] : rest.split(/[^A-Za-z\d]/)
  return parts.some((part) => part.length >= 16 && looksRandom(part))
}

/** A sentence about a secret reaches over a few words, and into the next line if that has nothing else. */
const isAnnounced = (before: string): boolean => {
  const sentence = before.trimEnd().split('\n').at(-1)!
  const isOwnLine = /\n\s*$/.test(before)
  if (isOwnLine && !sentence.endsWith(':')) return false
  const words = (sentence.match(/(?<![\w/.-])[A-Za-z][\w-]*/g) ?? []).slice(isOwnLine ? -12 : -7)
  // Most codes are those of errors, so the word before decides.
  return words.some((word, at) =>
    /^code$/i.test(word)
      ? namesSecret(`${words[at - 1]} code`)
      : namesSecret(word) || /^log-?in$/i.test(word),
  )
}

/** What follows here is a password, even if it is a plain word. */
const BEFORE_PASSWORD =
  /pass(?:word|phrase)(?:(?: is| to)? ["']| (?:was |has been )?(?:(?:re)?set|changed) to )$|\b(?:with|and) password $/i
const GOES_ON = /^(?:auth\w*|from|login|hash\w*|file|reset|policy|\w+ed|must|cannot|are|default)$/i

const isSecretNumber = (word: string, before: string): boolean =>
  BEFORE_NUMBER.test(before) &&
  (word.length >= 6 || /pin(?: is)?\W+$/i.test(before)) &&
  !/^\d{4}-\d\d-\d\d$/.test(word)

/** Error codes, addresses in memory and the users of Proxmox also mix letters with digits or signs. */
const TECHNICAL =
  /^0x[\da-f]{1,16}\??$|^\d+\/[A-Z]+$|^(?:0[\dA-F]{7}|[A-Z]+\d+|\d+[A-Z]+)$|@p(?:am|ve|bs)\b/
/** After these words, a sentence names whose secret it means. */
const BEFORE_NAME = /^(?:\w*user(?:name)?|for|from|of|in|at|on|by)$/i

const isSecretWord = (word: string, before: string): boolean => {
  if (/^\d[\d-]+$/.test(word)) return isSecretNumber(word, before)
  if (BEFORE_PASSWORD.test(before) && !GOES_ON.test(word)) return true
  if (!looksChosen(word) && !looksRandom(word)) return false
  if (TECHNICAL.test(word) || CONSTANT.test(word) || /[?&][\w.-]+=$/.test(before)) return false
  if (FILE_OR_HOST.test(word) || /^[\w.-]*[/?].*[?&]/.test(word)) return false
  const [, lead = '', label = '', separator] =
    /(\S+ )?(?<![\w-])([A-Za-z][\w-]*)([^\w\n]{1,4})$/.exec(before) ?? []
  if ((namesId(label) || namesId(`${lead}${label}`)) && !SESSION.test(`${lead}${label}`))
    return false
  if (isKeyByItself(word)) return true
  if (BEFORE_NAME.test(label) || (classifyName(label) === 'plain' && separator !== ': '))
    return false
  return isAnnounced(before)
}

const findWords = (text: string): TextRange[] =>
  [...text.matchAll(WORD)].flatMap(({ 0: whole, index }): TextRange[] => {
    const word = whole.replace(/(?<!\.)\.+$/, '')
    return isSecretWord(word.slice(0, LONGEST_JUDGED), readBefore(text, index))
      ? [[index, index + word.length]]
      : []
  })

export const findInOutput = (text: string): TextRange[] => [
  ...findInQueries(text),
  ...findInPaths(text),
  ...findWords(text),
]
