/** Text files as editors and shells save them: UTF-8 or UTF-16, with or without BOM, or Windows-1252. */
import { isUtf8 } from 'node:buffer'
import { readFileSync } from 'node:fs'

/** Bytes 0x80 to 0x9f. Some versions of Node decode `windows-1252` as Latin-1, which lacks them. */
const WINDOWS = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ'

export const decodeText = (given: Uint8Array): string => {
  const bytes = Buffer.from(given.buffer, given.byteOffset, given.length)
  return (fromUtf16(bytes) ?? fromBytes(bytes)).replace(/^\ufeff+/, '')
}

/** Without a BOM, the zero in the first character tells: settings and keys begin with ASCII. */
const fromUtf16 = (bytes: Buffer): string | undefined => {
  const [a, b] = bytes
  const even = bytes.subarray(0, bytes.length & ~1)
  if ((a === 0xff && b === 0xfe) || (a && b === 0)) return even.toString('utf16le')
  if ((a === 0xfe && b === 0xff) || (a === 0 && b))
    return Buffer.from(even).swap16().toString('utf16le')
  return undefined
}

/** Line by line, so that one comment from another editor does not spoil the UTF-8 of the others. */
const fromBytes = (bytes: Buffer): string =>
  isUtf8(bytes)
    ? bytes.toString()
    : bytes.toString('latin1').replace(/[^\n]+/g, (line) => {
        const own = Buffer.from(line, 'latin1')
        if (isUtf8(own)) return own.toString()
        return line.replace(/[\x80-\x9f]/g, (byte) => WINDOWS[byte.charCodeAt(0) - 0x80]!)
      })

/** Throws the errors of the file system. */
export const readTextFile = (path: string): string => decodeText(readFileSync(path))

/** A key or certificate without the spaces and empty lines that copying adds around its lines. */
export const tidyPem = (text: string): string =>
  text.includes('-----BEGIN')
    ? `${text
        .split(/\r\n?|\n/)
        .map((line) => line.trim().replaceAll('\u00a0', ' '))
        // Only the headers of an encrypted key end with an empty line.
        .filter((line, i, lines) => line !== '' || lines[i - 1]?.startsWith('DEK-Info:'))
        .join('\n')}\n`
    : text

/** Throws the errors of the file system. */
export const readPemFile = (path: string): string => tidyPem(readTextFile(path))
