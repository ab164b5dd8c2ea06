/** Generates the text of jarvis.yaml. */

import { type Document, isMap, isNode, isScalar, isSeq, stringify } from 'yaml'
import type { ClusterNodeConfig } from '../../base/config/cluster.ts'
import { type FileShape, fileShape } from '../../base/config/schema.ts'
import { siteEntries } from '../../base/config/sites.ts'
import type { SiteId } from '../../base/sites.ts'
import { documentOf, setSetting, textOfDocument } from '../../base/yaml/document.ts'
import type { Path } from '../../base/yaml/parse-yaml.ts'
import { readSettings } from '../../base/yaml/read-settings.ts'
import type { RoleToken } from './apply-plan.ts'
import { type FoundCluster, type FoundNode, usableNodes } from './nodes.ts'

export type SiteLabel = { id: SiteId; name?: string | undefined }
export type DraftToken = Omit<RoleToken, 'secret'> & { secret?: string; secretFile?: string }

export type Draft = {
  /** Default: the site without an id. */
  site?: SiteLabel | undefined
  cluster: FoundCluster
  tokens: DraftToken[]
  port?: number | undefined
  timeZone?: string | undefined
  /** Without it, SSH is not used. `keyFile`: as written in the file; undefined keeps the key in use. */
  ssh?:
    | { keyFile?: string | undefined; user: string; port: number; crashEvidence?: boolean }
    | undefined
}

/**
 * The text of a new file. Nodes are trusted through the cluster's CA where it signed their
 * certificate (Proxmox renews node certificates every two years, which would break a pinned
 * fingerprint). A node with another certificate gets its fingerprint pinned.
 */
export const draftConfig = (draft: Draft): string => {
  const { port, timeZone, ssh } = draft
  const parts = [
    '# Written by jarvis setup. jarvis.example.yaml shows every setting.',
    '# This file holds secrets: only Jarvis may read it (mode 0600).',
    section({ server: { port: port ?? 4000 } }),
    ...(timeZone ? [section({ timeZone })] : []),
    '# Nodes can have other names that you use for them: aliases: [master].',
    section(
      isLabelled(draft)
        ? { clusters: [{ ...draft.site, ...clusterOf(draft) }] }
        : { cluster: clusterOf(draft) },
    ),
    ...(ssh ? [section({ ssh: sshOf(ssh) })] : []),
    ...(ssh?.crashEvidence ? [section({ repairs: { crashEvidence: true } })] : []),
  ]
  return `${parts.join('\n')}`
}

/**
 * Adds or replaces one site in an existing file and keeps all other settings and comments. Returns
 * undefined if the file cannot be parsed. Nodes that are in `known` keep what people have set for them.
 */
export const amendConfig = (
  before: string,
  draft: Draft,
  known: ClusterNodeConfig[] = [],
): string | undefined => {
  const doc = documentOf(before)
  if (doc.errors.length > 0 || !isMap(doc.contents)) return undefined
  const shape = shapeOf(before)
  const entries = siteEntries(shape ?? {})
  const id = draft.site?.id
  // The usual SSH login is also that of the other sites, so this one gets its own at its nodes.
  const usual = entries.some(({ site }) => site.id !== id) ? shape?.ssh : undefined
  const ownLogin = usual && draft.ssh && loginBesides(usual, draft.ssh)
  const cluster = clusterOf(draft)
  const nodes = cluster.nodes.map((node) => {
    const { aliases, mac, ssh } = known.find(({ name }) => name === node.name) ?? {}
    return {
      ...node,
      ...(aliases?.length && { aliases }),
      ...(mac && { mac }),
      ...((ssh || ownLogin) && { ssh: { ...ownLogin, ...ssh } }),
    }
  })
  const path = entries.find(({ site }) => site.id === id)?.path
  if (path?.[0] === 'clusters') renewEntry(doc, path, { ...cluster, nodes }, draft.site?.name)
  else if (isLabelled(draft)) {
    if (path) doc.deleteIn(path)
    addEntry(doc, { ...draft.site, ...cluster, nodes })
  } else doc.set('cluster', { ...cluster, nodes })
  if (draft.timeZone && !doc.has('timeZone')) doc.set('timeZone', draft.timeZone)
  if (draft.ssh) {
    // Keep other SSH settings, such as more hosts or a passphrase.
    const settings = usual ? { keyFile: draft.ssh.keyFile } : sshOf(draft.ssh)
    for (const [key, value] of Object.entries(settings))
      if (value !== undefined) {
        if (!isMap(doc.get('ssh'))) doc.set('ssh', doc.createNode({}))
        doc.setIn(['ssh', key], value)
      }
    if (draft.ssh.crashEvidence) setSetting(doc, ['repairs', 'crashEvidence'], true)
  }
  return textOfDocument(doc)
}

const shapeOf = (text: string): FileShape | undefined => readSettings(text, fileShape).settings

/** `cluster:` takes neither id nor name. */
const isLabelled = ({ site }: Draft): boolean => (site?.id ?? site?.name) !== undefined

const loginBesides = (usual: FileShape['ssh'], { user, port }: NonNullable<Draft['ssh']>) =>
  user === usual.user && port === usual.port
    ? undefined
    : { ...(user !== usual.user && { user }), ...(port !== usual.port && { port }) }

const renewEntry = (
  doc: Document,
  path: Path,
  { ca, nodes, tokens }: Record<string, unknown>,
  name?: string,
) => {
  if (ca === undefined) doc.deleteIn([...path, 'ca'])
  for (const [key, value] of Object.entries({ name, ca, nodes, tokens }))
    if (value !== undefined) doc.setIn([...path, key], doc.createNode(value))
}

const addEntry = (doc: Document, entry: object) => {
  const list = doc.get('clusters', true)
  if (isSeq(list)) {
    list.flow = false
    list.add(doc.createNode(entry))
    return
  }
  // A key whose entries are commented out has them as its comment.
  const commentBefore = isNode(list) ? (list.comment ?? list.commentBefore) : undefined
  doc.set('clusters', Object.assign(doc.createNode([entry]), { commentBefore }))
}

const pathOf = (text: string, id: SiteId): Path =>
  siteEntries(shapeOf(text)!).find(({ site }) => site.id === id)!.path

/** The text of a valid configuration with more tokens. Comments and all other settings stay. */
export const withTokens = (text: string, site: SiteId, tokens: DraftToken[]): string => {
  const doc = documentOf(text)
  for (const token of tokens)
    doc.addIn([...pathOf(text, site), 'tokens'], doc.createNode(tokenOf(token)))
  return textOfDocument(doc)
}

/** The text of a valid configuration without one of its sites. */
export const withoutSite = (text: string, site: SiteId): string => {
  const doc = documentOf(text)
  const path = pathOf(text, site)
  const list = doc.get('clusters')
  const isLast = path[0] === 'clusters' && isSeq(list) && list.items.length === 1
  const gone = isLast ? ['clusters'] : path
  // The parser gives the comment at the top of the file to its first key.
  const first = isMap(doc.contents) ? doc.contents.items[0]?.key : undefined
  if (gone.length === 1 && isScalar(first) && first.value === gone[0] && first.commentBefore)
    doc.commentBefore = [doc.commentBefore, first.commentBefore].filter(Boolean).join('\n')
  doc.deleteIn(gone)
  return textOfDocument(doc)
}

const tokenOf = ({ id, secret, secretFile, roles }: DraftToken) => ({
  id,
  secret,
  secretFile,
  roles,
})

const clusterOf = ({ cluster, tokens }: Draft) => {
  const signed = cluster.ca !== undefined && cluster.nodes.some((n) => n.signed)
  return {
    ...(signed && { ca: `${cluster.ca}\n` }),
    nodes: usableNodes(cluster).map((node) => nodeOf(node, signed)),
    tokens: tokens.map(tokenOf),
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
