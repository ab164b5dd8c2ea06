/** The revert of a Compose file alone must not take a database back to an older major version. */
import { whyNotOlder } from '../../versions/packages/databases.ts'

const TAG = /([\w.-]+):([\w.-]+)$/

/** `running` has the images of the containers, and `former` is the text that would come back. Returns a sentence. */
export const whyNotFormerImages = (
  running: readonly string[],
  former: string,
): string | undefined => {
  const wanted = [...former.matchAll(/^[ \t]*image: *["']?([\w./:-]+)/gm)].map(
    ([, image = '']) => image,
  )
  for (const image of running.filter((one) => !wanted.includes(one))) {
    const [, name = '', present] = TAG.exec(image) ?? []
    const older = wanted.map((one) => TAG.exec(one)).find((one) => one?.[1] === name)
    const why = older && whyNotOlder(name, present, older[2])
    if (why) return why
  }
  return undefined
}
