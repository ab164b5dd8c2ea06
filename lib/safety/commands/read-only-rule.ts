/** Helpers for read-only rules. */
import type { CommandRule } from './rule.ts'

type Rest = Partial<Omit<CommandRule, 'name' | 'tier' | 'flags' | 'operands'>>

/** A GREEN rule: name, flags, operands, examples that match and examples that must not. */
export const readOnly = (
  name: string,
  flags: string,
  operands: string,
  match: readonly string[],
  notMatch: readonly string[] = [],
  rest: Rest = {},
): CommandRule => ({ name, tier: 'GREEN', flags, operands, match, notMatch, ...rest })

/** The same, for programs that work only as root. */
export const rootOnly: typeof readOnly = (name, flags, operands, match, notMatch, rest) =>
  readOnly(name, flags, operands, match, notMatch, { access: ['root'], ...rest })

/** The same, for Proxmox' own tools, which need root and parse flags differently. */
export const pveReadOnly: typeof readOnly = (name, flags, operands, match, notMatch, rest) =>
  rootOnly(name, flags, operands, match, notMatch, { style: 'pve', ...rest })

/** Output options of all list commands of Proxmox. */
export const PVE_FORMAT =
  '--output-format:word --noborder --noheader --human-readable --quiet --noproxy'
