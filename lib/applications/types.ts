/** An application is what people use, with the parts that only it needs. */
import type { Owner } from '../cluster/inside/types.ts'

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
  services: readonly Owner[]
  /** The names of its checks. Ping and push checks belong to no application. */
  checks: readonly string[]
  /** The files and folders in which the survey follows its changes. */
  files: readonly string[]
  version: string | undefined
  /** The ids of the applications on its machine that it uses, such as a shared database. */
  needs: readonly string[]
  /** All its units are uninstalled, and all its containers are deleted. */
  isRemoved: boolean
}

/** Takes a key without the site, such as `guest/303`. */
export type ApplicationsOf = (machine: string) => readonly Application[]
