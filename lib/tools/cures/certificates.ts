/** Renews the certificates with which the nodes answer. */
import * as z from 'zod'
import { clean } from '../../base/log.ts'
import { nodeInput } from '../find-target.ts'
import { nodeCure, type ReadOnNode } from './node-cure.ts'

const DAYS_LEFT = 30
const DAY_S = 86_400

const checkKey = (file: string) => [
  'openssl',
  'pkey',
  '-in',
  `${file}.key`,
  '-noout',
  '-passin',
  'pass:',
]

/** Whether the certificate in a file of the node lasts long enough, and its key can be read. */
const lookAt = async (read: ReadOnNode, node: string, name: string) => {
  const file = `/etc/pve/nodes/${node}/${name}`
  const lasts = await read([
    'openssl',
    'x509',
    '-in',
    `${file}.pem`,
    '-noout',
    '-checkend',
    String(DAYS_LEFT * DAY_S),
  ])
  const key = await read(checkKey(file))
  const what = `The certificate of ${clean(node)}`
  if (key.code !== 0) return { isWell: false, says: `${what} has no readable key.` }
  return lasts.code === 0
    ? { isWell: true, says: `${what} lasts longer than ${DAYS_LEFT} days.` }
    : { isWell: false, says: `${what} ends within ${DAYS_LEFT} days.` }
}

export const certificateRenew = nodeCure({
  name: 'certificate_renew',
  title: 'Renew the ACME certificate of a node',
  description:
    'Orders a new certificate for the web page and API of a node, with the ACME settings of Proxmox.',
  proof: 'the new certificate lasts longer than 30 days',
  words: { noun: 'Renewal', doing: 'being renewed' },
  input: () => z.strictObject({ node: nodeInput }),
  part: () => 'certificate',
  expected: 'The node answers with a new certificate.',
  undo: 'none; the old certificate has the same names',
  stays: 'Names and settings of ACME',
  look: (read, { node }) => lookAt(read, node, 'pveproxy-ssl'),
  commands: () => [{ words: ['pvenode', 'acme', 'cert', 'renew'] }],
})

const lookAtUploaded = async (read: ReadOnNode, node: string) => {
  const { code, stderr } = await read(checkKey(`/etc/pve/nodes/${node}/pveproxy-ssl`))
  const isWell = code === 0 || stderr.includes('No such file')
  const says = `${clean(node)} has ${isWell ? 'no' : 'an'} uploaded key that cannot be read.`
  return { isWell, says }
}

export const certificateRestore = nodeCure({
  name: 'certificate_restore',
  title: 'Make a new cluster certificate for a node',
  description:
    'Goes back to the certificate of the cluster: removes an uploaded one whose key cannot be read, or signs a new one. Browsers may ask again whether to trust it.',
  proof: 'the certificate of the cluster is valid, and its key can be read',
  words: { noun: 'New certificate', doing: 'being made' },
  input: () =>
    z.strictObject({
      node: nodeInput,
      broken: z
        .enum(['cluster', 'uploaded'])
        .default('cluster')
        .meta({ description: 'Which certificate is broken. The other one stays.' }),
    }),
  part: () => 'certificate',
  expected: 'The node answers with a valid certificate of the cluster.',
  undo: 'upload the former certificate again, under System > Certificates',
  goes: 'The broken certificate',
  stays: 'All guests and logins',
  look: (read, { node, broken }) =>
    broken === 'uploaded' ? lookAtUploaded(read, node) : lookAt(read, node, 'pve-ssl'),
  commands: ({ broken }) => [
    {
      words:
        broken === 'uploaded' ? ['pvenode', 'cert', 'delete'] : ['pvecm', 'updatecerts', '--force'],
    },
    { words: ['systemctl', 'restart', 'pveproxy'] },
  ],
})
