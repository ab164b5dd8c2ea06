/**
 * Finds the nodes of a cluster with their address, MAC address and certificate, and compares each
 * certificate with the one that the cluster knows.
 */
import { X509Certificate } from 'node:crypto'
import type { HostAndPort } from '../../base/address.ts'
import { messageOf } from '../../base/errors.ts'
import { formatPlace, type Learned, learnCertificate } from '../../cluster/proxmox/tls.ts'
import type { SetupSession } from './first-connection.ts'

export type FoundNode = {
  name: string
  address: string
  online: boolean
  mac?: string | undefined
  /** Other names that the operator uses for it. */
  aliases?: string[] | undefined
  /** SHA-256 of the certificate; undefined if it could not be read. */
  fingerprint?: string | undefined
  /** The certificate is signed by the cluster's CA. */
  signed?: boolean | undefined
  /** Why the node could not be verified. */
  failure?: string | undefined
  /**
   * Set if another machine answers at the node's address: the fingerprint that the cluster expects.
   * Such a node is left out of the configuration, because every connection to it would be refused.
   */
  foreign?: string | undefined
}

export type FoundCluster = {
  /** Undefined for a standalone node. */
  name?: string | undefined
  /** The cluster's own CA certificate as PEM, if the node returns it. */
  ca?: string | undefined
  nodes: FoundNode[]
}

type StatusRow = {
  type: string
  name: string
  ip?: string
  online?: number | string
  local?: number | string
}

/**
 * Reads the nodes of the cluster, the local one first, and the certificate of each node that is on.
 */
export const findNodes = async (
  session: SetupSession,
  entry: HostAndPort,
  readCertificate: (address: string) => Promise<Learned> = learnCertificate,
): Promise<FoundCluster> => {
  const rows = await session.call<StatusRow[]>('GET', '/cluster/status')
  const isLocal = (r: StatusRow) => Number(Number(r.local) === 1)
  const members = rows
    .filter((r) => r.type === 'node')
    .sort((a, b) => isLocal(b) - isLocal(a) || compare(a.name, b.name))
  const local = members[0]
  const ca = local && (await clusterCa(session, local.name))
  const expectedFingerprints = await fingerprintsFromCluster(session)
  const nodes = await Promise.all(
    members.map(async (row): Promise<FoundNode> => {
      const online = row.online === undefined || Number(row.online) === 1
      const address = row === local ? formatPlace(entry) : addressOf(row, entry)
      const node: FoundNode = { name: row.name, address: withoutDefaultPort(address), online }
      // The certificate of an offline node is taken from the cluster, over the verified connection.
      if (!online)
        return { ...node, fingerprint: expectedFingerprints.get(row.name), failure: 'is off' }
      return {
        ...node,
        mac: await macOf(session, row.name),
        ...(await checkCertificate(node, ca, expectedFingerprints, readCertificate)),
      }
    }),
  )
  return { name: rows.find((r) => r.type === 'cluster')?.name, ca, nodes }
}

const compare = (a: string, b: string) => (a < b ? -1 : a > b ? 1 : 0)

/** Other nodes are assumed to use the same port as the first one. */
const addressOf = (row: StatusRow, entry: HostAndPort) =>
  formatPlace({ host: row.ip ?? row.name, port: entry.port })

const withoutDefaultPort = (address: string) => address.replace(/:8006$/, '')

type CertificateRow = { filename: string; pem?: string }

/** The content of `pve-root-ca.pem`, read over the verified connection. */
const clusterCa = async (session: SetupSession, node: string): Promise<string | undefined> => {
  const rows = await session.call<CertificateRow[]>('GET', `/nodes/${node}/certificates/info`)
  return rows.find((r) => r.filename === 'pve-root-ca.pem')?.pem?.trim()
}

/** Certificate fingerprints from `/nodes`: what the cluster knows about its members. */
const fingerprintsFromCluster = async (session: SetupSession): Promise<Map<string, string>> => {
  const rows = await session.call<{ node: string; ssl_fingerprint?: string }[]>('GET', '/nodes')
  return new Map(
    rows.flatMap((r) => (r.ssl_fingerprint ? [[r.node, r.ssl_fingerprint] as const] : [])),
  )
}

/** The node option `wakeonlan` is the only place where Proxmox stores a MAC address of a node. */
const macOf = async (session: SetupSession, node: string): Promise<string | undefined> => {
  const config = await session
    .call<{ wakeonlan?: string }>('GET', `/nodes/${node}/config`)
    .catch(() => undefined)
  // A property string since PVE 8.1: the MAC first, then bind-interface and broadcast-address.
  return /^(?:mac=)?((?:[0-9a-f]{2}:){5}[0-9a-f]{2})\b/i.exec(config?.wakeonlan ?? '')?.[1]
}

const checkCertificate = async (
  node: FoundNode,
  ca: string | undefined,
  expectedFingerprints: Map<string, string>,
  readCertificate: (address: string) => Promise<Learned>,
): Promise<Pick<FoundNode, 'fingerprint' | 'signed' | 'failure' | 'foreign'>> => {
  const expected = expectedFingerprints.get(node.name)?.toUpperCase()
  try {
    const { leaf } = await readCertificate(node.address)
    if (expected && expected !== leaf.fingerprint)
      return {
        foreign: expected,
        failure: `is left out: ${node.address} shows the certificate ${leaf.fingerprint}, but the cluster knows the node by ${expected}`,
      }
    return { fingerprint: leaf.fingerprint, signed: ca ? isSignedBy(leaf.pem, ca) : false }
  } catch (error) {
    return { fingerprint: expected, failure: messageOf(error) }
  }
}

/** The nodes to write into the configuration. */
export const usableNodes = ({ nodes }: FoundCluster): FoundNode[] => nodes.filter((n) => !n.foreign)

/** Whether the CA signed this certificate. Certificates from elsewhere, such as ACME, are not. */
export const isSignedBy = (pem: string, ca: string): boolean => {
  const issuer = new X509Certificate(ca)
  const leaf = new X509Certificate(pem)
  return leaf.checkIssued(issuer) && leaf.verify(issuer.publicKey)
}
