/** Names of Proxmox task types: `vzdump` is `Backup`. */
/** Types after UPID's fourth field (pve-manager, Utils.js, `task_desc_table`). */
const words: Record<string, string> = {
  acmenewcert: 'Certificate order',
  acmerenew: 'Certificate renewal',
  aptupdate: 'Package lists',
  clustercreate: 'Cluster creation',
  clusterjoin: 'Cluster join',
  download: 'Download',
  hamigrate: 'HA migration',
  hashutdown: 'HA shutdown',
  hastart: 'HA start',
  hastop: 'HA stop',
  imgcopy: 'Disk copy',
  imgdel: 'Volume deletion',
  migrateall: 'Migration of all guests',
  move_volume: 'Disk move',
  qmclone: 'Clone',
  qmconfig: 'Configuration',
  qmcreate: 'Creation',
  qmdelsnapshot: 'Snapshot deletion',
  qmdestroy: 'Deletion',
  qmigrate: 'Migration',
  qmmove: 'Disk move',
  qmpause: 'Pause',
  qmreboot: 'Restart',
  qmreset: 'Reset',
  qmrestore: 'Restore',
  qmresume: 'Resume',
  qmrollback: 'Rollback',
  qmshutdown: 'Shutdown',
  qmsnapshot: 'Snapshot',
  qmstart: 'Start',
  qmstop: 'Stop',
  qmsuspend: 'Suspend',
  qmtemplate: 'Conversion to template',
  resize: 'Disk resize',
  spiceproxy: 'Console',
  srvreload: 'Service reload',
  srvrestart: 'Service restart',
  srvstart: 'Service start',
  srvstop: 'Service stop',
  startall: 'Start of all guests',
  stopall: 'Shutdown of all guests',
  suspendall: 'Suspend of all guests',
  termproxy: 'Shell',
  vncproxy: 'Console',
  vncshell: 'Shell',
  vzclone: 'Clone',
  vzcreate: 'Creation',
  vzdelsnapshot: 'Snapshot deletion',
  vzdestroy: 'Deletion',
  vzdump: 'Backup',
  vzmigrate: 'Migration',
  vzmount: 'Mount',
  vzreboot: 'Restart',
  vzrestore: 'Restore',
  vzresume: 'Resume',
  vzrollback: 'Rollback',
  vzshutdown: 'Shutdown',
  vzsnapshot: 'Snapshot',
  vzstart: 'Start',
  vzstop: 'Stop',
  vzsuspend: 'Suspend',
  vztemplate: 'Conversion to template',
  vzumount: 'Unmount',
  wipedisk: 'Disk wipe',
}

/** The name of a type; undefined for a type that is not in the list. */
export const taskTypeIn = (type: string): string | undefined =>
  Object.hasOwn(words, type) ? words[type] : undefined

const CONSOLES = new Set(['vncproxy', 'termproxy', 'spiceproxy', 'vncshell', 'spiceshell'])

/** Such a task runs as long as a console is open. It holds no lock, and often fails when a tab closes. */
export const isConsoleTask = ({ type }: { type: string }): boolean => CONSOLES.has(type)

export const isStartTask = ({ type }: { type: string }): boolean => /^(?:vz|qm)start$/.test(type)

export const isDeletionTask = ({ type }: { type: string }): boolean =>
  /^(?:vz|qm)destroy$/.test(type)
