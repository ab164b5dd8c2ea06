/** Tells the errors that prove a backup damaged from all others, which say nothing about it. */
import { AppError, toAppError } from '../../base/errors.ts'

const DAMAGE: readonly RegExp[] = [
  // These are from vma-reader.c of pve-qemu.
  /not a vma file|wrong vma |short vma extent|vma extent error|vma contains invalid data/,
  /can't read vma header(?: data)? - got EOF|read short extent|got wrong (?:dev id|block address)/,
  /detected missing cluster|found duplicated cluster|found out of order vmstate/,
  // This is from `extract_vzdump_config_tar` of pve-storage.
  /archive contains no configuration file/,
  // GNU tar, zstd and gzip print these for a file that is cut off or changed.
  /Unexpected EOF in archive|does not look like a tar archive|Skipping to next header/,
  /premature end|Decoding error \(36\)|zstd: .*unsupported format/,
  /gzip: .*(?:unexpected end of file|invalid compressed data|not in gzip format)/,
  // A backup server reports a chunk that is changed or gone (proxmox-backup, data_blob.rs).
  /blob has wrong CRC checksum|detected chunk with wrong (?:digest|length)/i,
  /(?:unable to load chunk|\/\.chunks\/).*No such file or directory/,
]

/** Gives a failure of Proxmox the code `bad-backup` if it names damage in the archive. */
export const blameBackup = (thrown: unknown): never => {
  const { kind, message } = toAppError(thrown)
  if (kind !== 'failed' || !DAMAGE.some((pattern) => pattern.test(message))) throw thrown
  throw new AppError('failed', `The backup cannot be restored. ${message}`, { code: 'bad-backup' })
}
