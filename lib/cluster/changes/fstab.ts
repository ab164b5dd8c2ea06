/** Finds the lines of one mount point in a copy of fstab. Pure. */

export const FSTAB = '/etc/fstab'

const splitFields = (line: string): string[] => line.trim().split(/\s+/)

/** A look names a mount point without repeated slashes, and without one at its end. */
const readTarget = (line: string): string => {
  const [source = '', target = ''] = splitFields(line)
  return source.startsWith('#') ? '' : target.replace(/\/+/g, '/').replace(/(?<=.)\/$/, '')
}

const isLineOf = (line: string, path: string): boolean => readTarget(line) === path

export const listMountPoints = (fstab: Buffer): string[] =>
  [...new Set(fstab.toString().split('\n').map(readTarget))].filter((path) => path.startsWith('/'))

/** Lines count from 1, and 0 means that the file does not list the mount point. */
export const locateMount = (fstab: Buffer, path: string): number =>
  fstab
    .toString()
    .split('\n')
    .findLastIndex((line) => isLineOf(line, path)) + 1

/** Returns what the file says about a mount point, in a form that no change of its spacing alters. */
export const describeMount = (fstab: Buffer, path: string): string =>
  fstab
    .toString()
    .split('\n')
    .filter((line) => isLineOf(line, path))
    .map((line) => splitFields(line).join(' '))
    .join('\n')

/** Tells that both versions list the mount point, each with another disk or share. */
export const hasOtherSource = (former: Buffer, present: Buffer, path: string): boolean => {
  const [was, is] = [former, present].map((one) => describeMount(one, path).split(' ')[0])
  return Boolean(was && is) && was !== is
}
