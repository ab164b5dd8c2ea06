import type { ContainerLabels } from '../../../cluster/inside/compose.ts'
import type { Package } from '../packages.ts'

/** With these, it is not known whether the image is current. */
export type Unasked = 'registry-down' | 'rate-limit' | 'login' | 'not-found'

/** `name`: of the image. `text`: whole sentences, with the reason and the remedy. */
export type LeftImage = {
  name: string
  reason:
    | Unasked
    | 'pinned'
    | 'built'
    | 'labelled'
    | 'no-compose'
    | 'stopped'
    | 'project'
    | 'shared'
    | 'slow'
    | 'needed'
    | 'managed'
  text: string
  /** Its registry is known to have a newer image. */
  isOutdated?: true
}

/** A project writes to `path`, which lies on the guest's mount point `mount` with the file system `type`. */
export type ProjectData = {
  project: string
  images: string[]
  path: string
  mount: string
  type: string
}

/** The change of one tag in a file. `offset`: in bytes. `tags` and the checksums `sums`: before and after. `text`: the new line. */
export type TagEdit = {
  file: string
  line: number
  offset: number
  tags: [string, string]
  sums: [string, string]
  text: string
  /** The later lines of the file that change with it. */
  laterLines?: Pick<TagEdit, 'line' | 'offset' | 'text'>[]
}

/** `name` is the image as its containers name it, `from` and `to` are digests. */
export type PendingImage = Package & {
  /** As `PROJECT/SERVICE`: the one-shot services that its update runs again, and the others that it may restart. */
  oneShots?: string[]
  followers?: string[]
  /** The image that runs, if the files now name another tag. */
  replaces?: string
  /** Jarvis itself makes that change of the files, after the snapshot. */
  edit?: TagEdit
  /** These change the same tag in other files. */
  otherEdits?: TagEdit[]
  /** That the running image states. */
  version?: string
}

/** An image with a version tag, and the files that may name it. `isCurrent`: within that tag. */
export type Versioned = { image: string; files: string[]; isCurrent: boolean }

export type ImageLook = {
  hasDocker: boolean
  waiting: PendingImage[]
  current: number
  left: LeftImage[]
  data: ProjectData[]
  versioned?: Versioned[]
  releaseNotes?: { image: string; url: string }[]
}

/** As in /proc/PID/mountinfo: `root` is the folder of the device that appears at `point`. */
export type Mount = { device: string; root: string; point: string; type: string }

export type DockerContainer = {
  id: string
  name: string
  image: string
  imageId: string
  /** If its files name another tag, that is its `image`, and this one runs. */
  formerImage?: string | undefined
  version: string | undefined
  /** Those that it publishes in the guest. */
  ports: number[]
  /** Under which the registry has served the image that it runs. */
  digests: string[]
  architecture: string
  /** Its tag now names another image in the guest, or none. */
  hasTagMoved: boolean
  /** In ms, by the clock of the guest. */
  createdAt: number
  runs: boolean
  isUnhealthy: boolean
  /** Only if it has exited. */
  exitCode: number | undefined
  /** It has succeeded by itself, soon after its start. */
  hasFinished: boolean
  /** By path in the container: the name of the volume, or the path in the guest. */
  volumes: Record<string, string>
  networks: string[]
  /** The label that forbids its update, with its value. */
  skipLabel: string | undefined
  /** The name or id of the container whose network it shares. */
  networkOf: string | undefined
  /** Empty without Compose. */
  project: string
  service: string
  labels: ContainerLabels
  mounts: Mount[]
}

export type DockerInventory = {
  containers: DockerContainer[]
  mounts: Mount[]
  hasContainerdStore: boolean
  hasJarvis?: boolean
}
