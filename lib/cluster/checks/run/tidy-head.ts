/** Repairs the headers that curl and browsers read past, but that even the lenient parser of Node refuses. */
import { Duplex } from 'node:stream'

const HEADER = /^([\w!#$%&'*+.^`|~-]+)[ \t]*:(.*)$/s

/** Drops lines that are no headers, blanks before a colon, and every length but the first. */
const tidy = (head: string): string => {
  const [status = '', ...lines] = head.trim().split(/\r?\n/)
  const kept = [status]
  let hasLength = false
  for (const line of lines) {
    const [, name, value] = HEADER.exec(line) ?? []
    const isLength = name?.toLowerCase() === 'content-length'
    if (name && !(isLength && hasLength)) kept.push(`${name}:${value}`)
    hasLength ||= isLength
  }
  return `${kept.join('\r\n')}\r\n\r\n`
}

/** A head that does not end within `mostBytes` is passed on unchanged. */
async function* tidied(socket: Duplex, mostBytes: number): AsyncGenerator<Buffer> {
  let head: string | undefined = ''
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    if (head === undefined) {
      yield chunk
      continue
    }
    head += chunk.toString('latin1')
    const end = /\r?\n\r?\n/.exec(head)
    if (!end && head.length <= mostBytes) continue
    const text = end ? tidy(head.slice(0, end.index)) + head.slice(end.index + end[0].length) : head
    head = undefined
    yield Buffer.from(text, 'latin1')
  }
}

export const withTidyHead = (socket: Duplex, mostBytes: number): Duplex =>
  Duplex.from({ readable: tidied(socket, mostBytes), writable: socket } as never).on(
    'error',
    () => undefined,
  )
