/** `jarvis lab`: runs the simulated cluster alone, for other clients. Listens on loopback only. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Lab } from '../../lab/lab.ts'
import { placesOf } from '../../lib/base/config/locate.ts'
import { AppError } from '../../lib/base/errors.ts'
import { createLog } from '../../lib/base/log.ts'
import { type Command, numberOf, textOf } from '../command.ts'
import { exit, type Io } from '../io.ts'

export const command: Command = {
  usage: ['[--nodes N] [--guests N] [--port N] [--host 127.x.y.z] [--release 9.2]'],
  options: {
    nodes: {
      type: 'string',
      value: 'N',
      help: 'number of nodes (4; 1 = a single node without a cluster)',
    },
    guests: { type: 'string', value: 'N', help: 'number of guests (5)' },
    port: {
      type: 'string',
      value: 'N',
      help: 'port of the Proxmox API on every node (8006; 0 = any free port)',
    },
    host: { type: 'string', value: 'ADDRESS', help: 'one loopback address for all nodes' },
    release: { type: 'string', value: 'RELEASE', help: 'of Proxmox VE: 9.2 or 9.3 (9.3)' },
  },
  words: 0,
  notes:
    'Runs until SIGINT or SIGTERM. docs/development/lab.md describes the scenarios and the differences to Proxmox.',
  async run(args, io) {
    const host = textOf(args, 'host')
    if (host && !/^(127\.\d+\.\d+\.\d+|::1|localhost)$/.test(host))
      throw new AppError('invalid', `${host} is not a loopback address.`, {
        next: 'The passwords of the lab are public, so it only listens on 127.0.0.0/8.',
      })
    const release = textOf(args, 'release') ?? '9.3'
    if (release !== '9.2' && release !== '9.3')
      throw new AppError('invalid', 'The lab plays only the releases 9.2 and 9.3.')
    const { startLab } = await import('../../lab/lab.ts')
    const { LAB_PASSWORD } = await import('../../lab/proxmox/access.ts')
    const lab = await startLab({
      clock: io.clock,
      log: createLog(io.clock, { write: io.err, least: 'warn' }),
      nodes: numberOf(args, 'nodes', 1, 32) ?? 4,
      guests: numberOf(args, 'guests', 0, 5000) ?? 5,
      port: numberOf(args, 'port', 0, 65_535) ?? 8006,
      release,
      ...(host && { host }),
    })
    try {
      // Listen for signals before the ready line is printed: a script may send one at once.
      const stopped = new Promise<void>((done) => {
        const stopListening = io.onSignal(() => {
          stopListening()
          done()
        })
      })
      const ca = storeCa(lab, io)
      io.out(args.values.json ? JSON.stringify(asJson(lab, ca)) : asText(lab, ca, LAB_PASSWORD))
      await stopped
    } finally {
      await lab.stop()
    }
    return exit.ok
  },
}

const storeCa = ({ ca }: Lab, io: Io): string => {
  const { data } = placesOf(io)
  mkdirSync(join(data, 'lab'), { recursive: true, mode: 0o700 })
  const file = join(data, 'lab', 'ca.pem')
  writeFileSync(file, ca)
  return file
}

const asJson = ({ nodes, tokens, controlUrl, fingerprints }: Lab, ca: string) => ({
  ready: true,
  nodes,
  ca,
  fingerprints,
  tokens,
  scenarios: `${controlUrl}/lab/scenarios`,
})

const asText = ({ nodes, tokens, controlUrl }: Lab, ca: string, password: string): string => {
  const first = nodes[0]!
  const curl = ([name, { id, secret }]: [string, { id: string; secret: string }]) =>
    `  # ${name}\n  curl --cacert ${ca} -H 'Authorization: PVEAPIToken=${id}=${secret}' https://${first.address}/api2/json/cluster/resources`
  return [
    'The lab is ready: a simulated Proxmox VE cluster. Nothing here is real.',
    ...nodes.map((n) => `  ${n.name}  https://${n.address}`),
    `CA: ${ca}`,
    `Password of root@pam, for ./jarvis setup: ${password}`,
    'Tokens:',
    ...Object.entries(tokens).map(curl),
    `Scenarios: ${controlUrl}/lab/scenarios`,
  ].join('\n')
}
