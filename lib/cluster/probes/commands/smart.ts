/** The error counters of SATA, SAS and NVMe disks, read without waking a disk that sleeps. */
import { giveUp, plainName, probeCommand } from '../command.ts'

export type SmartDisk = {
  name: string
  serial?: string | undefined
  /** It was not asked. Its other values are those of the last reading. */
  isAsleep: boolean
  state: 'ok' | 'failing' | 'unknown'
  /** Sectors that cannot be read now. */
  pending: number
  uncorrectable: number
  /** Totals of its whole life. */
  reallocated: number
  readErrors: number
  mediaErrors: number
  /** When Jarvis last saw one of these totals rise (ms). */
  grewAt?: number | undefined
}

/** By name, because the makers of SSDs use the same numbers for other things (drivedb.h). */
const counters = {
  pending: 'Current_Pending_Sector',
  uncorrectable: 'Offline_Uncorrectable',
  reallocated: 'Reallocated_Sector_Ct|Reallocate_NAND_Blk_Cnt|Elements in grown defect list',
  readErrors: 'Reported_Uncorrect',
  mediaErrors: 'Media and Data Integrity Errors',
}
const WANTED = [...Object.values(counters), '^Serial [Nn]umber', 'test result:|Health Status:']

/** The exit code that `-n standby,3,5` sets for a disk that sleeps; 5 if the disk cannot tell. */
const ASLEEP = '3'

/** The value follows a colon, or is the last of the ten columns of an ATA attribute. */
const counterIn = (text: string, names: string): number => {
  const pattern = new RegExp(`(?:${names})(?::|(?: +\\S+){7}) +([\\d,]+)`)
  return Number(pattern.exec(text)?.[1]?.replaceAll(',', '') ?? 0)
}

const diskIn = (text: string): SmartDisk => {
  const [name = '', code] = text.split(/\s/)
  const health = /(?:test result|Health Status): (.*)/.exec(text)?.[1]
  const serial = /^Serial number: +(\S+)/im.exec(text)?.[1]
  return {
    name: plainName(name),
    serial: serial && plainName(serial),
    isAsleep: code === ASLEEP,
    state: !health ? 'unknown' : /^(?:PASSED|OK)$/.test(health) ? 'ok' : 'failing',
    pending: counterIn(text, counters.pending),
    uncorrectable: counterIn(text, counters.uncorrectable),
    reallocated: counterIn(text, counters.reallocated),
    readErrors: counterIn(text, counters.readErrors),
    mediaErrors: counterIn(text, counters.mediaErrors),
  }
}

/** USB disks are left out: some bridges wake their disk for any command. */
export const smart = probeCommand<SmartDisk[]>({
  program: 'smartctl',
  lines: new RegExp(`^disk \\w+ \\d+$|${WANTED.join('|')}`),
  script: `command -v smartctl >/dev/null || ${giveUp('missing', 'smartctl')}
disks=$(lsblk -dnro NAME,ROTA,TRAN) || ${giveUp('failed', 'lsblk')}
echo "$disks" | while read -r name spins via; do
  case $via in sata|ata|sas|nvme) ;; *) continue ;; esac
  [ "$spins" = 1 ] && mode=standby,3,5 || mode=never
  said=$(smartctl -n $mode -i -H -A "/dev/$name")
  echo "disk $name $?"
  printf '%s\\n' "$said" | grep -E '${WANTED.join('|')}' || true
done`,
  parse: (output) =>
    output
      .split(/^disk /m)
      .slice(1)
      .map(diskIn),
})

const totalOf = (disk: SmartDisk): number => disk.reallocated + disk.readErrors + disk.mediaErrors

/** Adds what only two readings tell. Disks are compared by serial number, because a boot can swap names. */
export const withEarlier = (disks: SmartDisk[], earlier: SmartDisk[], now: number): SmartDisk[] =>
  disks.map((disk) => {
    const { name, serial, isAsleep } = disk
    if (disk.state === 'unknown')
      return { ...(earlier.find((other) => other.name === name) ?? disk), isAsleep }
    const before = earlier.find((other) => serial && other.serial === serial)
    return { ...disk, grewAt: before && totalOf(disk) > totalOf(before) ? now : before?.grewAt }
  })
