# Lines that a person has judged to be no difference. Nothing here says what Jarvis uses.
- why: The schema does not describe these keys. They are still listed if the sources lose their names.
  verdict: not understood
  of:
    GET /cluster/ceph/status answers: [pgmap.pgs_by_state.count, health, health.checks]
    GET /cluster/config/nodes answers: [nodeid, quorum_votes]
    GET /cluster/log answers: [time, pid, tag, msg, pri]
    GET /cluster/options answers: [mac_prefix]
    GET /cluster/tasks answers: [node, starttime, id, endtime, status, saved]
    GET /nodes answers: [maxdisk, disk, id]
    GET /nodes/{node}/aplinfo answers:
      [section, os, version, headline, architecture, location, source, template]
    GET /nodes/{node}/disks/list answers: [wearout, rpm]
    GET /nodes/{node}/disks/zfs/{name} answers:
      [leaf, children.leaf, children.children.leaf, children.children.children.leaf]
    GET /nodes/{node}/lxc answers: [pid, swap]
    GET /nodes/{node}/lxc/{vmid}/config answers: [parent]
    GET /nodes/{node}/lxc/{vmid}/rrddata answers: [time]
    GET /nodes/{node}/lxc/{vmid}/snapshot/{snapname}/config answers: [parent, snaptime]
    GET /nodes/{node}/lxc/{vmid}/status/current answers: [pid, swap, ha.managed]
    GET /nodes/{node}/qemu answers: [disk]
    GET /nodes/{node}/qemu/{vmid}/agent/get-osinfo answers: [result.version, result.machine, result.id]
    GET /nodes/{node}/qemu/{vmid}/agent/network-get-interfaces answers:
      [result.ip-addresses, result.ip-addresses.prefix, result.ip-addresses.ip-address,
      result.hardware-address]
    GET /nodes/{node}/qemu/{vmid}/config answers: [boot.order]
    GET /nodes/{node}/qemu/{vmid}/migrate answers: [local_disks.referenced_in_snapshot]
    GET /nodes/{node}/qemu/{vmid}/rrddata answers: [time]
    GET /nodes/{node}/qemu/{vmid}/snapshot/{snapname}/config answers: [boot.order]
    GET /nodes/{node}/qemu/{vmid}/status/current answers: [disk, ha.managed]
    GET /nodes/{node}/replication answers: [source, target, last_try, duration, fail_count]
    GET /nodes/{node}/rrddata answers: [time]
    GET /nodes/{node}/status answers: [cpuinfo.vendor, cpuinfo.mhz, cpuinfo.family, cpuinfo.flags]
    GET /nodes/{node}/storage/{storage}/content answers: [subtype]
    GET /nodes/{node}/storage/{storage}/rrddata answers: [time]
    GET /nodes/{node}/tasks answers: [tokenid]
    GET /nodes/{node}/tasks/{upid}/status answers: [tokenid]
    GET /storage answers:
      [content, server, export, prune-backups, shared, digest, is_mountpoint, nodes, thinpool,
      vgname, pool, sparse]
    GET /storage/{storage} answers: [content, server, export, prune-backups, shared, digest]
- why: Only demo mode has a backup server, so the keys of these answers are not checked.
  verdict: not understood
  of:
    GET /nodes/{node}/storage/{storage}/file-restore/download answers: ["(nothing in the lab)"]
    GET /nodes/{node}/storage/{storage}/file-restore/list answers: ["(nothing in the lab)"]
- why: Ceph and the guest agent make these keys, and Proxmox passes them on.
  verdict: gone
  of:
    GET /cluster/ceph/status answers:
      [osdmap, osdmap.num_in_osds, osdmap.num_up_osds, osdmap.num_osds, pgmap, pgmap.pgs_by_state,
      pgmap.pgs_by_state.state_name, pgmap.num_pgs]
    GET /nodes/{node}/qemu/{vmid}/agent/get-host-name answers: [result.host-name]
    GET /nodes/{node}/qemu/{vmid}/agent/get-osinfo answers: [result.kernel-release]
    keys by name only: [used-bytes, total-bytes]
- why: These keys belong to the advisories of the community scripts, not to Proxmox.
  verdict: gone
  of:
    keys by name only: [pr_title, pr_url, pr_number]
- why: The lab does not demand them. Jarvis always sends those of Ceph, and creates no group.
  verdict: changed
  of:
    GET /nodes/{node}/ceph/cmd-safety takes: ["action (required)", "id (required)", "service (required)"]
    POST /access/groups takes: ["groupid (required)"]
- why: Only the web interface of Proxmox or earlier releases name these types.
  verdict: gone
  of:
    task types: [hashutdown, termproxy, vzmount, vzumount]
- why: Proxmox builds these from variables, so they are not checked.
  verdict: gone
  of:
    log sentences:
      [starting first sync, starting final sync, command 'set -o pipefail && … …' failed,
      guest-fsfreeze-…' failed, qmp command '…' failed, got signal 13, directory '/…' does not exist]
- why: Another alternative of the same pattern has the present wording.
  verdict: gone
  of:
    log sentences:
      [PCI Mapping invalid, PCI Mapping not found, USB device mapping invalid,
      USB Mapping not found, No common base to restore, unable to read tail]
- why: Other programs write these, such as LXC, apt, ssh, tar, LVM and the kernel, so they are not checked.
  verdict: gone
  of:
    log sentences:
      [Script exec, produced output, exit with code, exit with status, exited code, exited status,
      failed with code, failed with status, failed code, failed status, an error with code,
      an error with status, an error code, an error status, occurred in another process,
      Received container state, Failed to run lxc.hook, Failed to initialize container,
      Failed to receive the container state, Failed to spawn container, Failed to setup container,
      Error is not recoverable, previous errors, Some index files failed, error processing,
      Errors were encountered, is not signed., Use of uninitialized, Not overwriting,
      read-only file system, out of space, out of memory, not permitted, no route, Failed to fetch,
      fingerprint '…' not verified, access denied by server, Check of pool … failed,
      Operation not supported, Read-only file system, no such pool, Wrote only … of … bytes,
      Disk quota exceeded, free space in thin pool, Insufficient free space,
      Failed to find logical volume, Cannot allocate memory, Could not access KVM kernel module,
      failed to initialize kvm, Input/output error, Structure needs cleaning, can't read superblock,
      "Failed to exec \"", Host key verification failed, REMOTE HOST IDENTIFICATION HAS CHANGED,
      Permission denied …publickey, Temporary failure resolving,
      Temporary failure in name resolution, No route to host, Network is unreachable,
      Could not get lock, is not valid yet, Not live until, does not have a Release file,
      Malformed entry, list of sources could not be read, no longer has a Release file,
      Failed to run lxc.hook.pre-start, Failed to run lxc.hook.]
- why: These forms came with core, and Jarvis also reads those of the former library. LC_ALL is for programs.
  verdict: gone
  of:
    misc, names:
      [update_deb_based, update_alpine, UPDATE_SCRIPT_NAME, COMMUNITY_SCRIPTS_CORE_URL,
      /misc/update.sh, LC_ALL]
- why: These scripts are withdrawn and have no updater, which is what Jarvis says of them.
  verdict: not understood
  of:
    ct: [booklore.sh, litellm.sh, minio.sh, musicseerr.sh]
- why: The installer of Plex only installs the package, which chooses this path. No installer uses an image of Plex.
  verdict: gone
  of:
    install, paths: [/var/lib/plexmediaserver/Library/Application Support/Plex Media Server/Preferences.xml]
    install, programs: ['\/(?:plex|pms-docker)\b']
- why: The token policy came with Proxmox VE 9.3.
  verdict: gone
  since: { repository: pve-manager, version: '9.3' }
  of:
    keys by name only: [token-policy, require-privilege-separation, max-lifetime, require-expiry]
- why: The identity of a guest came with Proxmox VE 9.3.
  verdict: not understood
  since: { repository: pve-manager, version: '9.3' }
  of:
    GET /nodes/{node}/lxc/{vmid}/config answers: [meta, meta.uid]
    GET /nodes/{node}/lxc/{vmid}/snapshot/{snapname}/config answers: [meta, meta.uid]
    GET /nodes/{node}/qemu/{vmid}/config answers: [meta.uid]
    GET /nodes/{node}/qemu/{vmid}/snapshot/{snapname}/config answers: [meta.uid]
- why: These forms of an updater came between the end of August and this day.
  verdict: gone
  since: { repository: core, version: '2026-12-31' }
  of:
    core, names: [update_deb_based, update_alpine, UPDATE_SCRIPT_NAME, /misc/update.sh]
