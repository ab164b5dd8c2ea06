import { matches, probeCommand, unreadable } from '../command.ts'

/** The number of packages whose new version comes from Debian's security archive. */
export const securityUpdates = probeCommand<number>({
  program: 'apt',
  lines: /^(?:Listing\.\.\.|\S+\/\S+ \S+ \S+ \[upgradable from: \S+\]$)/,
  script: 'apt list --upgradable',
  parse(output) {
    if (!output.startsWith('Listing...')) throw unreadable('apt')
    return matches(output, /^[^\s/]+\/\S*(-security)[, ]/gm).length
  },
})
