/** What answers on the ports of a container that only seems to run. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { type Duplex, Transform } from 'node:stream'
import type { Guest } from '../world/types.ts'

/** The output of the script `read-ports`. */
export const readRules = ({ hasBrokenNft, hasLostRules }: Guest): string => {
  if (hasBrokenNft) return ''
  return hasLostRules ? 'open\nend\n' : 'end\n'
}

/** Rejects if nothing listens. Never reaches a port of this machine that `guest.ports` does not name. */
export const connectToPort = async (guest: Guest, port: number): Promise<Duplex> => {
  if (!guest.ports) return demoPage(`Port ${port} of container ${guest.vmid}`)
  const local = guest.ports[port]
  if (local === undefined) throw new Error('Connection refused')
  const socket = connect(local, '127.0.0.1')
  await once(socket, 'connect')
  return socket
}

const demoPage = (title: string): Duplex =>
  new Transform({
    transform() {
      this.push('HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n')
      this.push(
        `${title}\n\nThis is demo mode. On a real cluster, your application answers here.\n`,
      )
      this.push(null)
    },
  })
