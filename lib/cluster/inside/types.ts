/** What a look into a running guest finds. Names are reduced to harmless characters, and still untrusted. */
import type { Vmid } from '../../proxmox/types.ts'

/** What runs a service: a systemd unit (`nginx.service`) or a Docker container, by its name. */
export type Owner = { kind: 'unit' | 'container'; name: string }

export type ListeningPort = {
  port: number
  protocol: 'tcp' | 'udp'
  /** It listens on loopback addresses only. */
  isLocal: boolean
  /** For a port that Docker publishes, the container. */
  owner?: Owner | undefined
}

export type Inside = {
  /** When the look began (ms). */
  at: number
  ports: readonly ListeningPort[]
  /** Services that are not inactive. Undefined without systemd. */
  units?: readonly { name: string; state: 'active' | 'activating' | 'failed' }[] | undefined
  /** `state` as Docker names it: running, restarting, exited. Undefined without Docker. */
  containers?: readonly { name: string; state: string; exitCode?: number | undefined }[] | undefined
  /** Whether a network card of the guest itself, not a bridge or tunnel, is up and has a carrier. */
  hasLink: boolean
}

export type Insides = {
  /** The last look; undefined if there is none since the guest started, or it is too old to judge by. */
  of(vmid: Vmid): Inside | undefined
  /** Looks now, then has the problems judged again. Concurrent callers share one look. Never rejects. */
  look(vmid: Vmid): Promise<void>
}
