/** What the set-up offers, in the same words on the command line and in the browser. */
export const CRASH_EVIDENCE_OFFER =
  'Proxmox logs the same for a crashed guest and for one that was shut down from inside. With two small files on each node the journal tells them apart, so that Jarvis can restart crashed guests and leave the others off. The tool crash_evidence removes them again.'
