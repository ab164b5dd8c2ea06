/** Decides whether an older version could damage the files of a database. Pure. */
import { isDatabase, isDatabaseStep, isMajorStep } from '../../updates/images/tags.ts'

/** These only connect to a database, although they carry its name. */
const COMPANION =
  /^(?:lib|php|python|ruby|node)|common|client|exporter|backup|express|postgrest|postgrey|.-mysql$/
/** They read the dumps of older versions, so only the way back is closed. */
const KEY_STORE = /^(?:redis|valkey)(?:-server)?$/

export const holdsDatabase = (name: string): boolean =>
  KEY_STORE.test(name) || (isDatabase(name) && !COMPANION.test(name))

/** Debian puts an epoch before the version, and its own revision behind it. */
const findNumbers = (version = ''): string | undefined =>
  /^(?:\d+:|v|pg)?(\d+(?:\.\d+)?)/.exec(version)?.[1]

/** Returns a sentence unless both versions are known to keep their data in one format. */
export const whyNotOlder = (
  name: string,
  present?: string,
  former?: string,
): string | undefined => {
  if (!holdsDatabase(name)) return undefined
  const [from, to] = [findNumbers(present), findNumbers(former)]
  const remedy = 'Use a snapshot or backup from before the update.'
  if (!from || !to)
    return `${name} is a database, and Jarvis cannot tell that its major version would stay. ${remedy}`
  if (!isMajorStep(from, to) && !isDatabaseStep(`${name}:${from}`, to)) return undefined
  return `The database ${name} would go from ${from} back to ${to}, and an older major version can damage its data. ${remedy}`
}
