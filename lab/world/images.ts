/** The registries as each simulated guest sees them. No rollback changes them. */
import { createHash } from 'node:crypto'
import { DOCKER_IN } from './insides.ts'
import type { World } from './world.ts'

export type RegistryFault = 'down' | 'rate-limit' | 'login' | 'no-room'

type Registry = {
  /** By image, oldest first. */
  published: Map<string, { digest: string; isBad: boolean; damagesData: boolean }[]>
  fault?: RegistryFault | undefined
}

export const DEMO_IMAGE = 'ghcr.io/koenkk/zigbee2mqtt:latest'
export const TAGGED_IMAGE = 'nodered/node-red:4.0.9'

export const NEWER_TAGS: Record<string, string[]> = {
  'grafana/grafana': ['12.3.1', '13.0.2'],
  'nodered/node-red': ['4.1.1'],
}

/** Version 0 is the one that a guest runs at first. */
export const digestOf = (image: string, version = 0): string =>
  `sha256:${createHash('sha256').update(`${image} ${version}`).digest('hex')}`

const registries = new WeakMap<World, Map<number, Registry>>()

export const registryOf = (world: World, vmid: number): Registry => {
  const all = registries.get(world) ?? new Map<number, Registry>()
  registries.set(world, all)
  if (!all.has(vmid)) {
    all.set(vmid, { published: new Map() })
    if (vmid === DOCKER_IN) publishImage(world, vmid, 'prom/prometheus:v3.6.0')
  }
  return all.get(vmid)!
}

/** Gives a guest other than the management VM a Compose service with this image, which is current. */
export const runImage = (world: World, vmid: number, image: string): void => {
  const { published } = registryOf(world, vmid)
  published.set(image, published.get(image) ?? [])
}

/** Returns the new digest. Includes `runImage`. */
export const publishImage = (
  world: World,
  vmid: number,
  image: string,
  { isBad = false, damagesData = false } = {},
): string => {
  runImage(world, vmid, image)
  const versions = registryOf(world, vmid).published.get(image)!
  const digest = digestOf(image, versions.length + 1)
  versions.push({ digest, isBad: isBad || damagesData, damagesData })
  return digest
}

/** Without `fault` it works again. */
export const setRegistryFault = (world: World, vmid: number, fault?: RegistryFault): void => {
  registryOf(world, vmid).fault = fault
}
