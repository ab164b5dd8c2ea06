/** What Jarvis notes about the data of a service. Times are in seconds by the clock of its machine, unless they say ms. */

export type DataFile = {
  /** Its inode and birth time, which a rename keeps. */
  identity: string
  bytes: number
  /** It is 0 where `stat` shows no birth time. */
  bornAt: number
  writtenAt: number
  /** Its ctime, which a rename or a new owner changes too. */
  changedAt: number
  content?: ContentChecksums | undefined
  /** It was written while its service worked, and not by the installation of a program. */
  isWrittenAtWork?: true | undefined
  /** A package of the service has brought it, and nobody has written it since. */
  isShipped?: true | undefined
  /** The top of the program has its name in its code. */
  isNamed?: boolean | undefined
}

/** Checksums of the beginning of a file. None of its text leaves the machine. */
export type ContentChecksums = {
  /** The checksum of as many bytes as were asked for, by which an append is told from a rewrite. */
  sum: string
  /** This checksum ignores times, process numbers and dotted versions. */
  shape: string
  /** The checksums of the first and of the last line. */
  ends: [string, string]
  /** The kind of format, such as `sqlite`, `text` or `binary`. */
  form: string
  /** The schema cookie and the user version of a SQLite database. */
  schema?: [number, number] | undefined
}

export type DataListing = {
  now: number
  /** The folders and files in which the data was sought. */
  places: string[]
  /** Those places that lie on no local disk. */
  shares?: string[] | undefined
  /** The shares were not listed in time, so their files are left out or come from an earlier record. */
  lacksShares?: true | undefined
  files: Record<string, DataFile>
  /** When an entry last came to each folder, or left it. */
  folders: Record<string, number>
  /** When each folder was made, or 0 where `stat` does not show that. */
  births: Record<string, number>
  /** The id of the container. */
  container?: string | undefined
  /** The sources of the mounts that the container has now. They are listed only beside a record. */
  mounted?: string[] | undefined
  /** A database server is among the processes of the service. */
  hasServer?: true | undefined
  /** One of the places lies on a disk or share that may sleep. */
  hasLargeDisk?: true | undefined
  /** The first run to end since the record was asked to stop, and ended. Then the next run began. */
  stoppingAt?: number | undefined
  endedAt?: number | undefined
  restartedAt?: number | undefined
}

/** A service has been seen to run without the data of this place. `at` is in ms by the clock of Jarvis. */
export type LostPlace = {
  place: string
  at: number
  /** The first `at`, which later starts without the data do not renew. */
  firstAt: number
  /** Some of the lost files, by which their return is seen. */
  files: Record<string, DataFile>
  /** These files of the place were not lost, and losing them would count by itself. */
  spared: string[]
  /** A container has got these places, such as a new volume, when it has left this one. */
  substitutes?: string[] | undefined
  /** It was found at the end of an outage, and so is a problem. */
  isReported?: true | undefined
  /** All that has taken their place is from this time or later. */
  replacedAt?: number | undefined
  /** This folder was made anew in place of theirs. */
  remade?: string | undefined
  /** The birth of the folder that had that name before, by which it is known again. */
  formerBornAt?: number | undefined
}

/** The baseline has shown that the folder `path` lies at `movedTo` now, and is whole. */
export type MovedFolder = {
  path: string
  movedTo: string
  /** A database server has gone on with the rest of its files, which this part may no longer fit. */
  isPartOfDatabase?: true | undefined
}

/** What the comparisons of a service have found so far. */
export type Findings = {
  /** The newest comes first. */
  losses?: LostPlace[] | undefined
  /** Some of the data, or all of it, could not be listed since this time (ms). */
  unlisted?: Pick<LostPlace, 'at' | 'isReported'> | undefined
  moves?: MovedFolder[] | undefined
}

/** The data of a service while one version of it worked. `at` is in ms by the clock of Jarvis. */
export type DataRecord = Pick<
  DataListing,
  'now' | 'places' | 'shares' | 'lacksShares' | 'files' | 'container' | 'hasServer' | 'hasLargeDisk'
> & {
  at: number
  version: string
  births?: DataListing['births'] | undefined
  /** The start of the run in which it was taken (ms). */
  loadedAt: number
  /** Files only pass through these places: most of them have left while the service worked. */
  passing?: string[] | undefined
} & Findings

/** The records of a machine by the name of their service, the newest first. */
export type DataRecords = Record<string, DataRecord[]>

export type Loss = {
  how: 'moved' | 'converted' | 'emptied' | 'migrated'
  /** The file, or for `migrated` the database and its table. */
  path: string
  /** The other machine, the share or the bind mount that holds this data, which no snapshot of the guest brings back. */
  elsewhere?: string | undefined
}
