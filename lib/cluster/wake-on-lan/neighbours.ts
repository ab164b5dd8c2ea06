/**
 * MAC addresses of machines in the same network, from the neighbour table of Linux. It has those that this
 * machine talked to within the last minutes; other systems have no such file.
 */
import { readFileSync } from 'node:fs'

/** `/proc/net/arp`, or an empty text. */
export const readNeighbours = (): string => {
  try {
    return readFileSync('/proc/net/arp', 'utf8')
  } catch {
    return ''
  }
}

/** `address`: IPv4. Incomplete entries have the address 00:00:00:00:00:00. */
export const neighbourMac = (table: string, address: string | undefined): string | undefined => {
  const columns = table.split('\n').map((line) => line.trim().split(/\s+/))
  const mac = columns.find(([ip]) => ip !== '' && ip === address)?.[3]?.toLowerCase()
  return mac && /^(?:[0-9a-f]{2}:){5}[0-9a-f]{2}$/.test(mac) && mac !== '00:00:00:00:00:00'
    ? mac
    : undefined
}
