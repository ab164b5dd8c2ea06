/** Fits a text to the limit of a service. An ellipsis marks the cut, which splits no character. */

/** `most` in UTF-16 code units, which are never fewer than characters. */
export const cut = (text: string, most: number): string =>
  text.length <= most ? text : `${text.slice(0, most - 1).replace(/\p{Cs}$/u, '')}…`

export const cutBytes = (text: string, most: number): string => {
  if (Buffer.byteLength(text) <= most) return text
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(most - Buffer.byteLength('…')))
  return `${text.slice(0, read)}…`
}
