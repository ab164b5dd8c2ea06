import { AppError } from '../../../base/errors.ts'
import { plainName, probeCommand, unreadable } from '../command.ts'

/** Names of systemd units that have failed. The end of a guest is judged elsewhere. Some units fail at every shutdown. */
export const failedUnits = probeCommand<string[]>({
  program: 'systemctl',
  script:
    'systemctl is-system-running | grep -x stopping || systemctl list-units --state=failed --output=json --no-pager',
  parse(output) {
    if (output === 'stopping\n') throw new AppError('conflict', 'The node is shutting down.')
    return unitsIn(output)
      .filter((name) => !/^(?:pve-container(?:-debug)?@\d+\.service|\d+\.scope)$/.test(name))
      .map(plainName)
  },
})

const unitsIn = (output: string): string[] => {
  try {
    const names = (JSON.parse(output) as { unit?: unknown }[]).map(({ unit }) => unit)
    if (names.every((name) => typeof name === 'string')) return names
  } catch {
    // Not a list in JSON, as before systemd 246.
  }
  throw unreadable('systemctl')
}
