/**
 * The bytes of an update, framed for chunked transfer once and compressed once for all viewers. A
 * full flush makes each piece independent of earlier ones, so new viewers only need their own gzip
 * header of ten bytes (tested with curl and Chromium 156). At 800 guests this costs a ninth of one
 * gzip per viewer, and no more than plain text.
 */
import { constants, deflateRawSync } from 'node:zlib'

/** `framed` is `body` between its chunk size and line end; both share their memory. */
export type Packet = { framed: Buffer; body: Buffer }

/** Level 1: 8.5 kB instead of 74 kB for 239 changed rows, in a third of the time of level 6. */
const LEVEL = 1
const CRLF = '\r\n'

const framed = (size: number, fill: (into: Buffer, at: number) => void): Packet => {
  const head = size.toString(16) + CRLF
  // Not from the shared pool, because a packet for a slow viewer would keep unrelated memory
  // allocated.
  const bytes = Buffer.allocUnsafeSlow(head.length + size + CRLF.length)
  bytes.write(head, 0, 'latin1')
  fill(bytes, head.length)
  bytes.write(CRLF, head.length + size, 'latin1')
  return { framed: bytes, body: bytes.subarray(head.length, head.length + size) }
}

export const plainPacket = (text: string): Packet =>
  framed(Buffer.byteLength(text), (into, at) => into.write(text, at))

export const gzipPacket = (text: string): Packet => {
  const bytes = deflateRawSync(text, { level: LEVEL, finishFlush: constants.Z_FULL_FLUSH })
  return framed(bytes.length, (into, at) => into.set(bytes, at))
}

/**
 * An uncompressed block of a gzip stream (RFC 1951, 3.2.4), for a short text to one viewer: zlib
 * allocates 256 kB for each call.
 */
export const storedPacket = (text: string): Packet => {
  const size = Buffer.byteLength(text)
  if (size > 0xffff) return gzipPacket(text)
  return framed(5 + size, (into, at) => {
    into.writeUInt8(0, at)
    into.writeUInt16LE(size, at + 1)
    into.writeUInt16LE(size ^ 0xffff, at + 3)
    into.write(text, at + 5)
  })
}

/** The gzip header: deflate, no name, no time, unknown system. */
export const gzipHead: Packet = framed(10, (into, at) =>
  into.set([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff], at),
)

/**
 * The end of a chunked body. Compressed streams have no checksum, because viewers join at different
 * times.
 */
export const LAST_CHUNK = Buffer.from(`0${CRLF}${CRLF}`)

/** A text as plain and compressed bytes, each created when first needed. */
export type Parcel = {
  /** Nothing to send. An empty chunk would end a chunked body. */
  readonly isEmpty: boolean
  plain(): Packet
  gzip(): Packet
}

export const parcel = (text: string, toGzip = gzipPacket): Parcel => {
  let plain: Packet | undefined
  let gzip: Packet | undefined
  return {
    isEmpty: text === '',
    plain() {
      plain ??= plainPacket(text)
      return plain
    },
    gzip() {
      gzip ??= toGzip(text)
      return gzip
    },
  }
}
