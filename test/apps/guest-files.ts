/** Reads the folders that describe guests. */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export type GuestFile = {
  name: string
  folder: string
  address: string
  install: string
  setup: string
  needs: string[]
  /** A hidden host is on the network, but is no guest of the cluster. */
  isHidden: boolean
}

export const GATEWAY = '10.88.0.1'

/** The folder of this name describes the node, which is built like a guest. */
export const REAL_NODE = 'node'

export const hash = (...parts: string[]): string =>
  createHash('sha256').update(parts.join('\0')).digest('hex').slice(0, 16)

const readGuest = (folder: string, name: string): GuestFile => {
  if (!/^[a-z][a-z\d-]*$/.test(name))
    throw new Error(`${folder}: The name of a guest has only small letters, digits and hyphens.`)
  const read = (file: string) =>
    existsSync(join(folder, file)) ? readFileSync(join(folder, file), 'utf8') : ':'
  const setup = read('setup.sh')
  const [high = 0, low = 0] = Buffer.from(hash(name), 'hex')
  return {
    name,
    folder,
    address: `10.88.${1 + (high % 254)}.${1 + (low % 254)}`,
    install: read('install.sh') || ':',
    setup,
    needs: /^# needs:(.*)/m.exec(setup)?.[1]?.match(/[^\s,]+/g) ?? [],
    isHidden: /^# hidden: *yes/m.test(setup),
  }
}

/** A guest of a later folder replaces one of the same name. */
export const readGuests = (folders: string[]): GuestFile[] => {
  const byAddress = new Map<string, GuestFile>()
  for (const folder of folders.filter(existsSync))
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      if (entry.isFile()) continue
      const guest = readGuest(join(folder, entry.name), entry.name)
      const other = byAddress.get(guest.address)
      if (other && other.name !== guest.name)
        throw new Error(`${guest.name} would get the address of ${other.name}. Rename it.`)
      byAddress.set(guest.address, guest)
    }
  return [...byAddress.values()]
}

/** Returns the named guests, each after those that it needs. */
export const addNeeded = (names: string[], all: GuestFile[], path: string[] = []): GuestFile[] => {
  const guests = names.toSorted().flatMap((name) => {
    const guest = all.find((one) => one.name === name)
    if (!guest)
      throw new Error(
        `No guest is called "${name}". There are: ${all.map((one) => one.name).join(', ')}.`,
      )
    if (path.includes(name)) throw new Error(`The guests ${path.join(', ')} need each other.`)
    return [...addNeeded(guest.needs, all, [...path, name]), guest]
  })
  return [...new Set(guests)]
}

export const formatHosts = (all: GuestFile[]): string =>
  [
    '127.0.0.1 localhost',
    '::1 ip6-localhost',
    ...all.map(({ address, name }) => `${address} ${name}`),
    '',
  ].join('\n')
