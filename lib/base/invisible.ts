/**
 * Characters that people do not see but models and programs read: tag characters (U+E0000…),
 * zero-width characters, direction marks, variation selectors. Emoji lose their joiners with them.
 */
const INVISIBLE = /[\p{Cf}\p{Default_Ignorable_Code_Point}]/gu

/**
 * All but visible Latin-1 and the signs that pages are full of: thin space, dashes, quotes, arrows.
 * The search for properties would take 7 ms per megabyte.
 */
const UNUSUAL = /[^\x00-\xac\xae-\xff\u2009\u2010-\u2027\u2190-\u21ff]/

/**
 * The text without invisible characters. Every text passes here on its way to a page, an answer, a
 * stream or a prompt; JSON may be cleaned as a whole.
 */
export const withoutInvisible = (text: string): string =>
  UNUSUAL.test(text) ? text.replace(INVISIBLE, '') : text

/** The same for all strings in a value that can be written as JSON. */
export const valueWithoutInvisible = <T>(value: T): T =>
  JSON.parse(withoutInvisible(JSON.stringify(value))) as T
