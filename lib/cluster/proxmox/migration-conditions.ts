/** What Proxmox tells before the migration of a VM (qemu-server, `migrate_vm_precondition`). */
import { flag, number, row, rows, text } from './decode.ts'

/** `size` in bytes; 0 if it is not known. */
export type GuestVolume = { volid: string; size: number; isCdrom: boolean; hasSnapshots: boolean }

export type MigrationConditions = {
  /** Without folders and devices that are marked as shared. */
  volumes: GuestVolume[]
  /** Devices of the node that Proxmox does not let it leave. */
  devices: string[]
  /** The nodes that a rule of HA or a missing device mapping keeps it from. */
  barred: string[]
  /** Those of them that HA knows of, and does not choose. */
  barredByHa: string[]
}

const isBarred = (why: unknown): boolean =>
  Object.keys(row(why)).some((key) => key !== 'unavailable_storages')

/** The drive of cloud-init is a CD that moves with its VM. */
export const migrationConditions = (data: unknown): MigrationConditions => {
  const { local_disks, local_resources, not_allowed_nodes } = row(data)
  return {
    volumes: rows(local_disks)
      .map((disk) => ({
        volid: text(disk.volid) ?? '',
        size: number(disk.size) ?? 0,
        isCdrom: flag(disk.cdrom),
        hasSnapshots: disk.referenced_in_snapshot !== undefined && !flag(disk.is_vmstate),
      }))
      .filter(({ volid }) => !/vm-\d+-cloudinit/.test(volid)),
    devices: Array.isArray(local_resources) ? local_resources.map(String) : [],
    barred: Object.entries(row(not_allowed_nodes))
      .filter(([, why]) => isBarred(why))
      .map(([node]) => node),
    barredByHa: Object.entries(row(not_allowed_nodes))
      .filter(([, why]) => 'blocking-ha-resources' in row(why))
      .map(([node]) => node),
  }
}
