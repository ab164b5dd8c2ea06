/** Generates the text of jarvis.yaml. */

import { isMap, stringify } from 'yaml'
import { documentOf, setSetting, textOfDocument } from '../base/yaml/document.ts'
import type { ClusterNodeConfig } from '../config/cluster.ts'
import type { RoleToken } from './apply-plan.ts'
import { type FoundCluster, type FoundNode, usableNodes } from './nodes.ts'

export type Draft = {
  cluster: FoundCluster
  tokens: RoleToken[]
  port?: number | undefined
  timeZone?: string | undefined
  /** Path of the key as written in the file. Without it, SSH is not used. */
  ssh?: { keyFile: string; user: string; port: number; crashEvidence?: boolean } | undefined
}

/**
 * The text of a new file. Nodes are trusted through the cluster's CA where it signed their
 * certificate (Proxmox renews node certificates every two years, which would break a pinned
 * fingerprint). A node with another certificate gets its fingerprint pinned.
 */
export const draftConfig = (draft: Draft): string => {
  const { port, timeZone, ssh } = draft
  const parts = [
    '# Written by ./jarvis setup. jarvis.example.yaml shows every setting.',
    '# This file holds secrets: only Jarvis may read it (mode 0600).',
    section({ server: { port: port ?? 4000 } }),
    ...(timeZone ? [section({ timeZone })] : []),
    '# Nodes can have other names that you use for them: aliases: [master].',
    section({ cluster: clusterOf(draft) }),
    ...(ssh ? [section({ ssh: sshOf(ssh) })] : []),
    ...(ssh?.crashEvidence ? [section({ repairs: { crashEvidence: true } })] : []),
  ]
  return `${parts.join('\n')}`
}

/**
 * Replaces the cluster in an existing file and keeps all other settings and comments. Returns
 * undefined if the file cannot be parsed. Nodes that are in `known` keep what people have set for them.
 */
export const amendConfig = (
  before: string,
  draft: Draft,
  known: ClusterNodeConfig[] = [],
): string | undefined => {
  const doc = documentOf(before)
  if (doc.errors.length > 0 || !isMap(doc.contents)) return undefined
  const cluster = clusterOf(draft)
  const nodes = cluster.nodes.map((node) => {
    const { aliases, mac, ssh } = known.find(({ name }) => name === node.name) ?? {}
    return {
      ...node,
      ...(aliases?.length && { aliases }),
      ...(mac && { mac }),
      ...(ssh && { ssh }),
    }
  })
  doc.set('cluster', { ...cluster, nodes })
  if (draft.ssh) {
    // Keep other SSH settings, such as more hosts or a passphrase.
    const before = doc.get('ssh')
    if (!isMap(before)) doc.set('ssh', sshOf(draft.ssh))
    else for (const [key, value] of Object.entries(sshOf(draft.ssh))) before.set(key, value)
    if (draft.ssh.crashEvidence) setSetting(doc, ['repairs', 'crashEvidence'], true)
  }
  return textOfDocument(doc)
}

/** The text of a valid configuration with more tokens. Comments and all other settings stay. */
export const withTokens = (text: string, tokens: Draft['tokens']): string => {
  const doc = documentOf(text)
  for (const { id, secret, roles } of tokens)
    doc.addIn(['cluster', 'tokens'], doc.createNode({ id, secret, roles }))
  return textOfDocument(doc)
}

const clusterOf = ({ cluster, tokens }: Draft) => {
  const signed = cluster.ca !== undefined && cluster.nodes.some((n) => n.signed)
  return {
    ...(signed && { ca: `${cluster.ca}\n` }),
    nodes: usableNodes(cluster).map((node) => nodeOf(node, signed)),
    tokens: tokens.map(({ id, secret, roles }) => ({ id, secret, roles })),
  }
}

/** Default values are written as well, because an older file may have other ones. */
const sshOf = ({ keyFile, user, port }: NonNullable<Draft['ssh']>) => ({ keyFile, user, port })

const section = (value: unknown) => stringify(value, { lineWidth: 0 })

const nodeOf = (node: FoundNode, signed: boolean) => ({
  name: node.name,
  address: node.address,
  ...(node.aliases?.length && { aliases: node.aliases }),
  ...(node.mac && { mac: node.mac }),
  ...((!signed || node.signed === false) && node.fingerprint && { fingerprint: node.fingerprint }),
})
