/**
 * The operating system of the drill's virtual machines. A machine with nothing to boot loops in its BIOS,
 * takes a whole processor and ignores a shutdown. The ports are ACPI's, where SeaBIOS puts them.
 */

const START = [
  ...[0x31, 0xc0, 0x8e, 0xd8], // ds = 0
  ...[0xba, 0x02, 0x06, 0xb8, 0x00, 0x01, 0xef], // enable the power button
  0xfb, // sti
]

/** Offset of the disk address packet of int 13h: one sector from 0:7c00, to the sector at offset 8. */
const PACKET = 0x80

const WRITE = [
  ...[0xbe, PACKET, 0x7c, 0xb8, 0x00, 0x43, 0xb2, 0x80, 0xcd, 0x13], // write a sector
  ...[0x83, 0x06, PACKET + 8, 0x7c, 0x08], // next 4 KiB; wraps at DISK_MIB
]

const BUTTON = [
  ...[0xba, 0x00, 0x06, 0xed, 0xf6, 0xc4, 0x01, 0x74, 0x07], // skip unless it was pressed
  ...[0xba, 0x04, 0x06, 0xb8, 0x00, 0x20, 0xef], // power off
]

export const DISK_MIB = 32

/** Halts between timer ticks (18 a second). `writes`: it allocates 4 KiB of its disk at each. */
export const bootSector = (writes: boolean): Buffer => {
  const loop = [0xf4, ...(writes ? WRITE : []), ...BUTTON]
  const sector = Buffer.alloc(512)
  sector.set([...START, ...loop, 0xeb, 256 - loop.length - 2])
  sector.set([0x10, 0, 1, 0, 0x00, 0x7c, 0, 0, 8], PACKET)
  sector.set([0x55, 0xaa], 510)
  return sector
}
