/** The forms in which another program can repeat a secret: in parts, escaped or encoded. */

/** Shorter parts of a secret, such as the line `}`, occur in ordinary text. */
const SHORTEST_PART = 8
/** A plain word, as in a guest name or `/webhook`, or an address without a path. 16 letters: Gmail's app passwords. */
const ORDINARY = /^(?:\/?[a-z]{0,15}|https?:\/\/[\w.:-]+\/?)$/

/** Whether masking this text everywhere leaves ordinary text readable. */
export const isDistinct = (text: string): boolean =>
  text.length >= SHORTEST_PART && !ORDINARY.test(text)

/** The value, and those of its parts that are secrets by themselves. */
export const partsOf = (value: string): string[] => [
  value.trim(),
  ...[value.replace(/\s/g, ''), ...value.split('\n')].filter(isDistinct),
  ...partsOfUrl(value),
  ...stringsInJson(value).filter(isDistinct).flatMap(partsOf),
]

const partsOfUrl = (value: string): string[] => {
  if (!/^[\w+.-]+:\/\//.test(value) || !URL.canParse(value)) return []
  const { protocol, username, password, pathname, searchParams } = new URL(value)
  // The path of a database address is only its name.
  const path = protocol.startsWith('http') ? pathname : ''
  const pieces = [...path.split('/'), ...searchParams.values()].filter(isDistinct)
  return [password || username, path, ...pieces].flatMap((part) => [part, percentDecoded(part)])
}

/** A `%` without two digits stands for itself. */
export const percentDecoded = (text: string): string =>
  text.replace(/(?:%[0-9a-f]{2})+/gi, (run) =>
    Buffer.from(run.replaceAll('%', ''), 'hex').toString('utf8'),
  )

const stringsInJson = (value: string): string[] => {
  const strings: string[] = []
  if (!value.startsWith('{')) return strings
  try {
    JSON.parse(value, (_, member: unknown) => typeof member === 'string' && strings.push(member))
  } catch {
    return []
  }
  return strings
}

const ENTITIES: Record<string, string> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
}

export const encodingsOf = (text: string): string[] => {
  const inForm = new URLSearchParams({ '': text }).toString().slice(1)
  // OAuth clients escape every sign before they make basic authentication of it (RFC 6749, 2.3.1).
  const inOAuth = inForm.replace(
    /[-_.*]/g,
    (sign) => `%${Buffer.from(sign).toString('hex').toUpperCase()}`,
  )
  const inJson = JSON.stringify(text).slice(1, -1)
  return [
    text,
    inJson,
    inJson.replaceAll('/', '\\/'),
    inForm,
    inOAuth,
    encodeURIComponent(text.replace(/\p{Cs}/gu, '\ufffd')),
    text.replace(/[&<>"']/g, (sign) => ENTITIES[sign]!),
    ...[text, inOAuth].flatMap(inBase64).filter((form) => form.length >= SHORTEST_PART),
  ]
}

/**
 * Base64 depends on how many bytes come before, as in `user:password`. For each of the three cases: the
 * characters that depend on the text alone.
 */
const inBase64 = (text: string): string[] =>
  [0, 1, 2].flatMap((before) => {
    const bytes = Buffer.from(' '.repeat(before) + text)
    const [from, to] = [Math.ceil((before * 4) / 3), Math.floor((bytes.length * 4) / 3)]
    return [bytes.toString('base64').slice(from, to), bytes.toString('base64url').slice(from, to)]
  })
