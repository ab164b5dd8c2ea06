/** What in an environment needs an approval, because it reaches beyond the container or deletes it. */
import { featuresOfRoot } from '../build/container-settings.ts'
import { sourceOf } from '../helper-scripts/installer.ts'
import type { EnvironmentFileChange } from './environment-files.ts'
import type { EnvironmentSettings, HelperScript } from './schema.ts'
import { secretsOf } from './secret-references.ts'

export type RedPart = {
  /** `platform.features` */
  setting: string
  /** `it sets keyctl=1 as root of the node` */
  reason: string
}

const firstUseOf = (script: HelperScript): RedPart => ({
  setting: 'helper_script',
  reason: `it runs third-party code as root in the container (community-scripts, MIT licence): ${sourceOf(script)}`,
})

/** The author of a file can read every secret that its container gets. */
export const secretPartsOf = (settings: EnvironmentSettings): RedPart[] => {
  const names = secretsOf(settings)
  return [
    ...(names.length > 0
      ? [{ setting: 'secrets', reason: `its scripts and users can read ${names.join(', ')}` }]
      : []),
    ...(settings.claude?.auth === 'env'
      ? [{ setting: 'claude.auth', reason: 'programs in it can read your key for Anthropic' }]
      : []),
  ]
}

const clusterAccess = (scope: 'view' | 'operate'): RedPart => ({
  setting: 'claude.jarvis',
  reason: `Claude Code in it may ${scope === 'view' ? 'read' : 'read and change'} the cluster`,
})

export const unreviewedPart = ({ name }: EnvironmentFileChange): RedPart => ({
  setting: `${name}.yaml`,
  reason: `no person has reviewed what a token or a model changed in ${name}.yaml`,
})

/** Jarvis knows only the addresses of nodes and environments, not that of a router or a printer. */
const fixedAddresses = ({ network }: EnvironmentSettings): RedPart[] =>
  (['ipv4', 'ipv6'] as const)
    .filter((family) => network[family].includes('/'))
    .map((family) => ({
      setting: `network.${family}`,
      reason: `it takes the address ${network[family]}, which cuts off a machine that has it`,
    }))

/** `Bash`, `Bash(*)`, `Bash(:*)`, also among other rules in one entry. */
const ANY_COMMAND = /(?:^|[\s,])Bash(?:\([\s:*]*\))?(?=$|[\s,])/

/** `isApproved`: whether a person has approved this community script before. */
export const redPartsOf = (
  settings: EnvironmentSettings,
  isApproved?: (script: HelperScript) => boolean,
): RedPart[] => {
  const { helper_script: helper } = settings
  const features = featuresOfRoot(settings).map((feature) => `${feature}=1`)
  const open = settings.services.filter((service) => service.expose === 'public')
  const isDeleted = settings.lifetime !== undefined && settings.at_end === 'delete'
  return [
    ...(helper && !isApproved?.(helper) ? [firstUseOf(helper)] : []),
    ...(features.length > 0
      ? [
          {
            setting: 'platform.features',
            reason: `it sets ${features.join(', ')} as root of the node`,
          },
        ]
      : []),
    ...(isDeleted
      ? [
          {
            setting: 'at_end',
            reason: 'it is deleted at the end of its lease without another question',
          },
        ]
      : []),
    ...(settings.claude && settings.claude.jarvis !== 'none'
      ? [clusterAccess(settings.claude.jarvis)]
      : []),
    ...(settings.claude?.allowed_tools.some((rule) => ANY_COMMAND.test(rule))
      ? [
          {
            setting: 'claude.allowed_tools',
            reason: 'its agent may run any command in your network without a question',
          },
        ]
      : []),
    ...fixedAddresses(settings),
    ...secretPartsOf(settings),
    ...open.map(({ name }) => ({
      setting: `services.${name}`,
      reason: 'everybody may reach it without a login',
    })),
  ]
}
