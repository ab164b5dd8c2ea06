/** Stored runbook jobs resume by the names of their steps, which contain these titles. */
export const formerToolTitles: ReadonlyMap<string, string> = new Map([
  ['guest_reboot', 'Restart a guest'],
  ['guest_stop', 'Force a guest off'],
  ['node_reboot', 'Restart a node'],
  ['guest_memory_raise', 'Give a guest more memory'],
  ['guest_disk_grow', 'Make the disk of a container larger'],
  ['journal_trim', 'Trim the log of a node'],
  ['time_sync', 'Set the clock of a node'],
  ['certificate_restore', 'Make a new cluster certificate for a node'],
  ['offload_off', 'Switch the offloading of a network card off'],
  ['bridge_allow', 'Let guests through the firewall of Docker'],
  ['usb_reset', 'Plug a USB disk in again by software'],
  ['share_release', 'Release a share that does not answer'],
  ['crash_evidence', 'Switch crash evidence on or off'],
  ['claude_dispatch', 'Let Claude Code work'],
])
