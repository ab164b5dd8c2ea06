import type { TokenRole } from '../../lib/base/config/connections.ts'

/** These words say what each role allows. */
export const ROLE_WORDS: Record<TokenRole, string> = {
  audit: 'read the state of the cluster',
  operate: 'start, stop, snapshot, back up and migrate guests, and reboot nodes',
  environments: 'create and delete containers in one pool',
  manage: 'open the consoles of guests, and edit their settings',
  destroy: 'delete any guest',
  restore: 'restore and test backups without SSH, in a pool of its own',
  backups: 'add guests to backup jobs without SSH; this role may also change storages',
}
