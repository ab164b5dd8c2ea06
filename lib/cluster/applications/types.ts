/** An application is what people use, with the parts that only it needs. */
import type { SiteId } from '../../base/sites.ts'
import type { Traits } from '../changes/services/traits.ts'
import type { ServiceOwner, Supervised } from '../inside/types.ts'

/** `since` is when a look first missed it (ms). */
export type DeletedContainer = { name: string; since: number }

/** An application that its owner has made a part of another. Splitting off `part`, given as `KIND:NAME`, takes that back. */
export type JoinedApplication = { name: string; part: string; parts: readonly string[] }

export type Application = {
  /** The id is unique across sites, and outlasts new containers, versions and names. */
  id: string
  name: string
  /** The key of its guest or node, without the site. The checks of an outside address have none. */
  machine: string | undefined
  /**
   * Its units and containers, also while they are down. The main one comes first, and databases
   * come last. The list is empty where Jarvis has never looked into the machine.
   */
  services: readonly ServiceOwner[]
  /** The names of its checks. Ping and push checks belong to no application. */
  checks: readonly string[]
  /** The files and folders in which the survey follows its changes. */
  files: readonly string[]
  version: string | undefined
  /** The newer version that Home Assistant's Supervisor offers. */
  update?: string | undefined
  /** The ids of the applications on its machine that it uses, such as a shared database. */
  needs: readonly string[]
  /** All its units are uninstalled, and all its containers are deleted, but not along with those of other projects. */
  isRemoved: boolean
  /** Its deleted containers, in the order of `services`. */
  deleted?: readonly DeletedContainer[]
  /** Its containers that have been seen with a restart policy that starts them at boot. */
  hadPolicy?: readonly string[]
  /** Lists and the ring leave it out while it works. */
  isHidden?: boolean | undefined
  joined?: readonly JoinedApplication[] | undefined
  /** The URL that its owner has entered for the button Open. */
  address?: string | undefined
  /** The name that Jarvis has found, if the owner has chosen another name. */
  foundName?: string | undefined
}

/** A paused check is `stopped`. */
export const PART_STATES = ['up', 'down', 'stopped', 'missing', 'unknown'] as const
export type PartState = (typeof PART_STATES)[number]
export type ApplicationPart = {
  kind: ServiceOwner['kind'] | 'check'
  name: string
  state: PartState
}

/** `degraded`: its main service runs and no check fails, but another part does not run. */
export const STATES = ['up', 'degraded', 'down', 'stopped', 'removed', 'unknown'] as const
export type ApplicationState = (typeof STATES)[number]

export type JudgedApplication = Application & {
  site: SiteId
  machineName: string | undefined
  state: ApplicationState
  parts: readonly ApplicationPart[]
}

/** Takes a key without the site, such as `guest/303`. */
export type ApplicationsOf = (machine: string) => readonly Application[]

/** What Jarvis remembers of a unit or container. Times in ms since 1970. */
export type ApplicationMember = ServiceOwner & {
  /** Home Assistant's Supervisor manages this container as an application of its own. */
  supervised?: Supervised | undefined
  traits?: Traits | undefined
  /** One of the packages that have installed a unit. Units from one source have the same. */
  package?: string | undefined
  /** The services that its traits name, and those to which it was seen to connect. */
  uses: readonly string[]
  /** It has listened on a port that other machines can reach. */
  isServing: boolean
  /** This container has been seen with a restart policy that starts it at boot. */
  hadPolicy?: boolean | undefined
  hasRemoteClients?: boolean | undefined
  files: readonly string[]
  version?: string | undefined
  /** The first look that has found it uninstalled or deleted. */
  missingSince?: number | undefined
}
