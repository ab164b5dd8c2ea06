/** Renews the certificates with which the nodes answer. */
import * as z from 'zod'
import { clean } from '../../base/log.ts'
import { probeCommand, unreadable } from '../../cluster/probes/command.ts'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { type CureReading, nodeCure, type ReadOnNode } from './node-cure.ts'
import { readProbe } from './reading.ts'

const DAYS_LEFT = 30
const DAY_S = 86_400

const FOLDER = '/etc/pve/local'

type Files = 'missing' | 'broken' | 'ending' | 'valid'

/**
 * The state of a certificate with its key, and whether pveproxy completes a handshake. A key that belongs
 * to another certificate is as broken as one that cannot be read.
 */
export const certificateProbe = (name: 'pve-ssl' | 'pveproxy-ssl') =>
  probeCommand<{ files: Files; answers: boolean }>({
    program: 'openssl',
    script: `cd ${FOLDER} && openssl version >/dev/null || exit 3
if [ ! -e ${name}.pem ]; then echo missing
elif ! key=$(openssl pkey -in ${name}.key -pubout -passin pass:) ||
  [ "$key" != "$(openssl x509 -in ${name}.pem -noout -pubkey)" ]; then echo broken
elif openssl x509 -in ${name}.pem -noout -checkend ${DAYS_LEFT * DAY_S} >/dev/null; then echo valid
else echo ending; fi
for host in localhost "$(hostname)"; do
  curl -sk --noproxy '*' -m 8 -o /dev/null "https://$host:8006/" && echo answers && exit
done
echo silent`,
    parse(output) {
      const [, files, api] =
        /^(missing|broken|ending|valid)\n(answers|silent)\n$/.exec(output) ?? []
      if (!files) throw unreadable('openssl')
      return { files: files as Files, answers: api === 'answers' }
    },
  })

const STATES: Record<Files, string> = {
  missing: 'does not exist',
  broken: 'has no readable key that fits it',
  ending: `ends within ${DAYS_LEFT} days`,
  valid: `lasts longer than ${DAYS_LEFT} days`,
}

/** `good`: the states that need no repair. A silent pveproxy alone is no reason to replace files. */
const lookAt = async (
  read: ReadOnNode,
  node: string,
  name: 'pve-ssl' | 'pveproxy-ssl',
  good: Files[],
): Promise<CureReading> => {
  const { files, answers } = await readProbe(read, certificateProbe(name))
  const state = `The certificate ${name}.pem of ${clean(node)} ${STATES[files]}`
  if (!good.includes(files)) return { isWell: false, says: `${state}.` }
  if (answers) return { isWell: true, says: `${state}, and pveproxy answers.` }
  const says = `${state}, but pveproxy does not answer.`
  return { isWell: false, says, whyNot: says }
}

export const certificateRenew = nodeCure({
  name: 'certificate_renew',
  title: 'Renew the ACME certificate of a node',
  description:
    'Orders a new certificate for the web UI and API of a node, with the ACME settings of Proxmox.',
  proof: 'the new certificate lasts longer than 30 days',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'the new certificate has the same names' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Renew the {label}',
    button: 'Renew',
    noun: 'Renewal',
    doing: 'being renewed',
  },
  input: () => z.strictObject({ node: nodeInput }),
  part: () => 'certificate',
  expected: 'The node answers with a new certificate.',
  undo: 'none; the old certificate has the same names',
  stays: 'ACME domains and settings',
  look: (read, { node }) => lookAt(read, node, 'pveproxy-ssl', ['valid']),
  commands: () => [{ words: ['pvenode', 'acme', 'cert', 'renew'] }],
})

/** `pvecm updatecerts` keeps any key file that exists (pve-cluster PVE/Cluster/Setup.pm). */
const REMOVE_BROKEN_KEY = `openssl pkey -in ${FOLDER}/pve-ssl.key -noout -passin pass: || rm -f ${FOLDER}/pve-ssl.key`

export const certificateRestore = nodeCure({
  name: 'certificate_restore',
  title: 'Regenerate the certificate of a node',
  description:
    'Restores the cluster-signed certificate: removes an uploaded one whose key cannot be read, or signs a new one. Browsers may ask again whether to trust it.',
  proof: 'the certificate of the cluster is valid, its key fits, and pveproxy answers',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'an uploaded certificate is removed' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Replace the {label}',
    button: 'Replace',
    noun: 'New certificate',
    doing: 'being made',
  },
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
  goes: 'The broken certificate is removed',
  isForApi: () => true,
  stays: 'All guests and logins',
  look: (read, { node, broken }) =>
    broken === 'uploaded'
      ? lookAt(read, node, 'pveproxy-ssl', ['missing', 'ending', 'valid'])
      : lookAt(read, node, 'pve-ssl', ['valid']),
  commands: ({ broken }) => [
    ...(broken === 'uploaded'
      ? [{ words: ['pvenode', 'cert', 'delete'] }]
      : [
          { words: ['sh', '-c', REMOVE_BROKEN_KEY] },
          { words: ['pvecm', 'updatecerts', '--force'] },
        ]),
    { words: ['systemctl', 'restart', 'pveproxy'] },
  ],
})
