/** The error counters of SATA, SAS and NVMe disks, read without waking a disk that sleeps. */
import { giveUp, plainName, probeCommand } from '../command.ts'

export type SmartDisk = {
  name: string
  serial?: string | undefined
  /** It was not asked, so its state is unknown. */
  isAsleep: boolean
  state: 'ok' | 'failing' | 'unknown'
  /** Sectors that cannot be read now. */
  pending: number
  uncorrectable: number
  /** Totals of its whole life. */
  reallocated: number
  readErrors: number
  mediaErrors: number
}

/** ATA attributes by number, because each maker has its own names for them. */
const ATTRIBUTES = { reallocated: 5, readErrors: 187, pending: 197, uncorrectable: 198 }
/**
 * The names that drivedb.h of smartmontools gives these numbers where they count no errors.
 * On a healthy Crucial MX500, `Current_Pending_ECC_Cnt` flips between 0 and 1.
 */
const NO_ERRORS =
  /^(?:Not_In_Use|Host_Reads_GiB|Read_Sectors_Tot_Ct|Unknown_JMF_Attribute|Current_Pending_ECC_Cnt|ECC_Error_Count)$/
const SAS_DEFECTS = 'Elements in grown defect list'
const NVME_ERRORS = 'Media and Data Integrity Errors'

const WANTED = [
  `^ *(${Object.values(ATTRIBUTES).join('|')}) `,
  SAS_DEFECTS,
  NVME_ERRORS,
  '^Serial [Nn]umber',
  'test result:|Health Status:',
]

/** The exit code that `-n standby,3,5` sets for a disk that sleeps; 5 if the disk cannot tell. */
const ASLEEP = '3'

/** The raw value begins the last of ten columns. */
const attributeIn = (text: string, id: number): number => {
  const [, name = '', raw = 0] =
    new RegExp(`^ *${id} (\\S+)(?: +\\S+){7} +(\\d+)`, 'm').exec(text) ?? []
  return NO_ERRORS.test(name) ? 0 : Number(raw)
}

const counterIn = (text: string, label: string): number =>
  Number(new RegExp(`${label}: +([\\d,]+)`).exec(text)?.[1]?.replaceAll(',', '') ?? 0)

const diskIn = (text: string): SmartDisk => {
  const [name = '', code] = text.split(/\s/)
  const health = /(?:test result|Health Status): (.*)/.exec(text)?.[1]
  const serial = /^Serial number: +(\S+)/im.exec(text)?.[1]
  return {
    name: plainName(name),
    serial: serial && plainName(serial),
    isAsleep: code === ASLEEP,
    state: !health ? 'unknown' : /^(?:PASSED|OK)$/.test(health) ? 'ok' : 'failing',
    pending: attributeIn(text, ATTRIBUTES.pending),
    uncorrectable: attributeIn(text, ATTRIBUTES.uncorrectable),
    reallocated: attributeIn(text, ATTRIBUTES.reallocated) + counterIn(text, SAS_DEFECTS),
    readErrors: attributeIn(text, ATTRIBUTES.readErrors),
    mediaErrors: counterIn(text, NVME_ERRORS),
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
