/** Certificates of the nodes. */
import { days } from '../../../base/clock.ts'
import { count } from '../../../base/format.ts'
import { nameOf } from '../../../base/sanitize.ts'
import type { NodeCertificate } from '../../../cluster/proxmox/health.ts'
import { onNode, type Repair } from '../../repairs/repair.ts'
import { FACT, failure, subject } from '../define.ts'
import { nodeFactRule } from '../fact-rules.ts'
import type { ManualFor } from '../manual.ts'
import { nodeKey } from '../scene.ts'
import type { ProblemRule, Scene } from '../types.ts'

/** Proxmox renews its own certificates 14 days before their end, and those of ACME 30 days before. */
const OWN_LATE_DAYS = 12
const ACME_LATE_DAYS = 28
const CRIT_DAYS = 3

const limitOf = ({ file, isAcme }: NodeCertificate, certificateDays: number): number =>
  isAcme ? ACME_LATE_DAYS : file === 'pve-ssl.pem' ? OWN_LATE_DAYS : certificateDays

const renewalOf = ({ file, isAcme }: NodeCertificate): string =>
  isAcme
    ? 'See why, with: pvenode acme cert renew'
    : file === 'pve-ssl.pem'
      ? 'Renew it: pvecm updatecerts --force, then systemctl restart pveproxy'
      : 'Upload a new one under System > Certificates.'

const certificate: ProblemRule<'certificateDays'> = nodeFactRule(
  'certificates',
  (all, node, scene) =>
    all.flatMap((one) => {
      const left = Math.floor((one.expiresAt - scene.now) / days(1))
      if (left >= limitOf(one, scene.thresholds(nodeKey(node)).certificateDays)) return []
      const when =
        left < 0 ? 'has expired' : left === 0 ? 'expires today' : `expires in ${count(left, 'day')}`
      return {
        says: one.isAcme
          ? `cannot renew its certificate, which ${when}`
          : `has a certificate that ${when}`,
        severity: left < CRIT_DAYS ? ('crit' as const) : ('warn' as const),
        evidence: [{ label: 'File', value: nameOf(one.file) }],
        nextStep: renewalOf(one),
        detail: nameOf(one.file),
        ...(one.isAcme && { cause: 'acme' }),
      }
    }),
)

/** The reading may be older than the return of the API, which proves that the key of the only node works. */
const hasWorkingKey = ({ snapshot: { cluster, parts } }: Scene): boolean =>
  cluster.standalone === true && !parts.resources.failure

const key = nodeFactRule('journal', ({ unreadableKey }, _, scene) =>
  unreadableKey === undefined || hasWorkingKey(scene)
    ? []
    : [
        {
          says: 'cannot read the key of its certificate, so its web page and API do not start',
          severity: 'crit',
          evidence: [{ label: 'File', value: unreadableKey }],
          nextStep:
            unreadableKey === 'pveproxy-ssl.key'
              ? 'It must be in PEM format and without a password. Back to the certificate of the cluster: pvenode cert delete 1'
              : 'Regenerate it: rm /etc/pve/local/pve-ssl.key, then pvecm updatecerts --force, then systemctl restart pveproxy',
        },
      ],
)

export const replaceKey: Repair = {
  name: 'replace-certificate',
  title: 'Regenerate certificate',
  when: 'A node cannot read the key of its certificate.',
  tools: ['certificate_restore'],
  steps: (problem) => {
    if (problem.kind === 'node.sick' && problem.cause !== 'key') return undefined
    const file = problem.proxmoxFaults?.[0]?.subject ?? problem.evidence[0]?.value
    const broken = file?.startsWith('pveproxy-ssl.') ? 'uploaded' : 'cluster'
    return onNode('certificate_restore', () => ({ broken }))(problem)
  },
  onRealNode: 'yes',
}

const renewCertificate: Repair = {
  name: 'renew-certificate',
  title: 'Renew certificate',
  phrase: [['renew', 'the certificate']],
  when: 'A certificate expires soon, and was not renewed in time.',
  tools: ['certificate_renew', 'certificate_restore'],
  steps: (problem) => {
    if (problem.cause === 'acme') return onNode('certificate_renew')(problem)
    return problem.detail === 'pve-ssl.pem' ? onNode('certificate_restore')(problem) : undefined
  },
  onRealNode: 'in part: `certificate_restore`',
}

const REGENERATE = [
  'Create a new certificate',
  'pvecm updatecerts --force && systemctl restart pveproxy',
] as const

const regenerate: ManualFor = ({ problem }) => ({
  commands: problem.evidence.some(({ value }) => value === 'pveproxy-ssl.key')
    ? [['Go back to the certificate of the cluster', 'pvenode cert delete 1']]
    : [['Set the key aside', 'mv /etc/pve/local/pve-ssl.key /root/pve-ssl.key.broken'], REGENERATE],
  tab: 'node/certificates',
})

const renew: ManualFor = ({ problem, detail }) => ({
  why: 'Jarvis cannot issue this certificate: it comes from your own authority, or is that of the cluster CA.',
  commands: [
    ['See its dates', 'pvenode cert info'],
    problem.cause === 'acme'
      ? ['Renew it', 'pvenode acme cert renew']
      : detail === 'pveproxy-ssl.pem'
        ? ['Install a new one', 'pvenode cert set CERTIFICATE KEY --force 1 --restart 1']
        : REGENERATE,
  ],
  tab: 'node/certificates',
})

export const certificateProblems = subject(
  {
    'certificate.key': failure('Certificate key unreadable', key, FACT, {
      repair: replaceKey,
      manual: regenerate,
    }),
    'certificate.expiring': failure('Certificate expires', certificate, FACT, {
      repair: renewCertificate,
      manual: renew,
    }),
  },
  { certificateDays: { unit: 'days', usual: 14, labels: { node: 'Certificate expires within' } } },
)
