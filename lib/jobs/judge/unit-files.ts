/**
 * Finds the services that an update has removed. The state of a unit does not tell: an inactive unit may wait
 * for its socket, and the init script of a removed package still makes an active unit.
 */
import { guestScript } from '../../cluster/machine.ts'

/** The script prints each of its arguments that is no longer a file, and then all services. */
export const UNIT_FILES = guestScript(
  'updates-unit-files',
  `for file; do [ -f "$file" ] || echo "gone $file"; done
timeout -s KILL 20 systemctl show --property=Id,SubState,FragmentPath '*.service'`,
)

/** The file of each running service, by the name of its unit. */
export type UnitFiles = Record<string, string>

const MOST_UNITS = 100

/** The units of systemd itself change with its versions, and a unit below /run is not meant to last. */
export const parseUnitFiles = (output: string): UnitFiles => {
  const files: [string, string][] = []
  for (const block of output.split('\n\n')) {
    const name = /^Id=(?!systemd-)(\S{1,128}\.service)$/m.exec(block)?.[1]
    const file = /^FragmentPath=(\/(?!run\/)[\w@./-]{1,200})$/m.exec(block)?.[1]
    if (name && file && /^SubState=running$/m.test(block)) files.push([name, file])
  }
  return Object.fromEntries(files.slice(0, MOST_UNITS))
}

/** A unit whose file has only moved runs from its new place. */
export const listVanished = (before: UnitFiles, output: string): string[] => {
  const now = parseUnitFiles(output)
  const lines = output.split('\n')
  return Object.entries(before)
    .filter(([name, file]) => lines.includes(`gone ${file}`) && (now[name] ?? file) === file)
    .map(([name]) => name)
}
