/** Gives each application the id that its parts have had before. Pure. */

/** `marks` identify its parts, and those of its main service come first. */
export type KnownId = { id: string; marks: readonly string[] }

type Unnamed = { name: string; marks: readonly string[] }

const toSlug = (name: string): string =>
  (name.toLowerCase().match(/[a-z\d]+/g) ?? ['app']).join('-').slice(0, 60)

/** A new id begins with `prefix`, and is made from the first name: `303-home-assistant`. */
export const assignIds = (
  applications: readonly Unnamed[],
  known: readonly KnownId[],
  prefix: string,
): KnownId[] => {
  const ids = new Map<Unnamed, string>()
  // An application that takes in a database, or gives one up, keeps the id of its main service.
  const unclaimed = new Set(known)
  for (const application of applications) {
    const same = known.find((one) => one.marks[0] === application.marks[0] && unclaimed.has(one))
    if (!same) continue
    ids.set(application, same.id)
    unclaimed.delete(same)
  }
  for (const { id, marks } of unclaimed) {
    const free = applications.filter((one) => !ids.has(one))
    const [heir] = marks.flatMap((mark) => free.filter((one) => one.marks.includes(mark)))
    if (heir) ids.set(heir, id)
  }

  const taken = new Set(ids.values())
  const createId = (name: string): string => {
    const plain = `${prefix}-${toSlug(name)}`
    let id = plain
    for (let number = 2; taken.has(id); number++) id = `${plain}-${number}`
    taken.add(id)
    return id
  }
  return applications.map((one) => ({ id: ids.get(one) ?? createId(one.name), marks: one.marks }))
}
