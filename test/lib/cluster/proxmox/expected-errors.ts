/** What a person must be told for each recorded refusal: the kind of error and a part of its text. */
import type { AppErrorKind } from '../../../../lib/base/errors.ts'
import type { Recording } from './recordings.ts'

type Failure = { kind: AppErrorKind; says: RegExp }

const table: [RegExp, AppErrorKind, RegExp][] = [
  [/^cluster-nextid-asked-taken$/, 'conflict', /vmid: VM 101 already exists/],
  [/^err-auth-.*csrf$/, 'unauthorized', /does not accept .*invalid csrf token/],
  [/^err-auth-/, 'unauthorized', /does not accept .*401/],
  [/^err-body-json-(array|broken)$/, 'failed', /500 (Not a HASH|malformed JSON)/],
  [/^err-body-json-nested$/, 'invalid', /net0: type check/],
  [/^err-body-json-/, 'invalid', /property is not defined in schema/],
  [/^err-body-/, 'invalid', /50[16] /],
  [/^err-create-vmid-taken$/, 'conflict', /CT 101 already exists on node 'pve2'/],
  [/^err-(qemu-)?delete-running$/, 'conflict', /is running/],
  [
    /^err-(format|method|unknown-path|unknown-top-path)/,
    'invalid',
    /501 .*(no such uri|no formatter|not available|not implemented)/,
  ],
  [/^err-param-digest$/, 'conflict', /detected modified configuration/],
  [/^err-param-node-format$/, 'not-found', /hostname lookup/],
  [
    /^err-param-missing-many$/,
    'invalid',
    /ostemplate: .*missing.*vmid: .*missing|vmid: .*missing.*ostemplate: .*missing/,
  ],
  [/^err-param-wrong-many$/, 'invalid', /(?=.*hostname: )(?=.*vmid: )(?=.*cores: )(?=.*memory: )/],
  [/^err-param-/, 'invalid', /400 \w+: /],
  [/^err-perm-part-node-status$/, 'forbidden', /ops@pve!part .*lacks Sys\.Audit on \/nodes\/pve1/],
  [/^err-perm-part-other-vm$/, 'forbidden', /lacks VM\.PowerMgmt on \/vms\/201/],
  [/^err-perm-part-task-log-other$/, 'forbidden', /lacks Sys\.Audit on \/nodes\/pve2/],
  [
    /^err-perm-ro-config$/,
    'forbidden',
    /lacks VM\.Config\.Disk or VM\.Config\.CPU .*on \/vms\/101/,
  ],
  [/^err-perm-ro-start$/, 'forbidden', /watcher@pve!ro .*lacks VM\.PowerMgmt on \/vms\/103/],
  [/^qemu-monitor-perm$/, 'forbidden', /lacks Sys\.Audit or Sys\.Modify on \/vms\/201/],
  [/^err-token-not-allowed$/, 'forbidden', /No API token may do this/],
  [/^err-plain-http/, 'invalid', /30[18] /],
  [/^err-qemu-agent-ping-not-configured$/, 'conflict', /No QEMU guest agent configured/],
  [/^err-reboot-stopped$|already-(stopped|running)$/, 'conflict', /not running|already running/],
  [/^err-task-upid-malformed$/, 'invalid', /upid: unable to parse worker upid/],
  [/^err-task-upid-(unknown|wrong-node)$/, 'not-found', /upid: no such task/],
  [/^err-unknown-node-/, 'not-found', /hostname lookup 'pve9' failed/],
  [/^err-unknown-storage$|storage-missing$/, 'not-found', /storage 'nope' does not exist/],
  [
    /^err-unknown-vmid|^err-wrong-(node|type)|after-delete$/,
    'not-found',
    /Configuration file '.*' does not exist/,
  ],
  [/^err-wakeonlan-self$/, 'failed', /cannot wake my self/],
  [/^err-wakeonlan$/, 'conflict', /No wake on LAN MAC address/],
  [/^flow-lxc-create-bad-volid$/, 'failed', /Only root can pass arbitrary filesystem paths/],
  [/^flow-lxc-migrate-running-refused$/, 'conflict', /can't migrate running container/],
  [/^noquorum-ct-config-put$/, 'conflict', /Permission denied/],
  [/^noquorum-/, 'conflict', /no quorum/],
  [/^offline-/, 'unreachable', /Node pve4 does not answer: .*595 (Connection|No route)/],
  [/^race-list-while-stopping$/, 'failed', /failed to read from command socket/],

  // The second recordings.
  [/^env-403-upload$/, 'forbidden', /AllocateTemplate/],
  [/^env-403-create-(other|without)-pool$|without-pool$/, 'forbidden', /may not|lacks/],
  [/^env-403-|^env-(delete-twice|status-deleted)$/, 'forbidden', /lacks .* on \/|only allowed/],
  [/^env-config-(password|ssh-keys)-later$/, 'invalid', /property is not defined in schema/],
  [/^env-config-put-bad-tag$/, 'invalid', /tags: .*invalid characters/],
  [/^env-(create-bad-hostname|resize-bad-unit|snapshot-bad-name)$/, 'invalid', /400 \w+: /],
  [/^env-config-put-memory-too-low$/, 'invalid', /minimum value of 16/],
  [/^env-config-put-stale-digest$|^err-node-config-put-digest$/, 'conflict', /detected modified/],
  [/^env-create-(vmid-taken|race-2)$|^env-clone-taken$/, 'conflict', /already exists/],
  [/^env-create-unknown-node$|^err-wakeonlan-unknown-node$/, 'not-found', /pve9/],
  [/^env-delete-(protected|running)$|^env-stop$/, 'conflict', /protection mode|running/],
  [/^env-clone-running$|^restore-over-running$/, 'conflict', /running container/],
  [/^env-status-while-starting-timeout$/, 'unreachable', /596 Connection timed out/],
  [
    /^env-(template-|clone-|resize-|create-bad-key|snapshot-|config-put-unpriv|rrd-own)/,
    'failed',
    /500 /,
  ],
  [
    /^err-(backup-job|setup-\w+)-exists$|^restore-over-without-force$/,
    'conflict',
    /already exists/,
  ],
  [/^err-backup-job-delete-gone$/, 'not-found', /No such job/],
  [/^err-storage-delete-gone$|^upload-bad-storage$/, 'not-found', /does not exist/],
  [/^err-wakeonlan-node-itself$|^err-node-disks-smart-unknown$/, 'failed', /500 /],
  [/^(err-|backup-job-run|aplinfo-|upload-bad-)/, 'invalid', /400 [\w-]+: /],
  [/^lock-start$/, 'conflict', /already running/],
  [/^lock-unlock-skiplock$/, 'invalid', /Only root may use this option/],
  [/^lock-/, 'conflict', /CT is locked \(backup\)/],
  [/^(pvedaemon|pveproxy)-dead-/, 'unreachable', /Node pve2 does not answer: .*595/],
  [/^quorum-loss-config-put$/, 'conflict', /Permission denied/],
  [/^restore-missing-archive-left$/, 'not-found', /Configuration file '.*' does not exist/],
  [/^(node-disks-zfs|node-query-url|storage-not-mounted|upload-storage)/, 'failed', /500 /],
]

export const failureOf = ({ name }: Recording): Failure => {
  const found = table.find(([pattern]) => pattern.test(name))
  if (!found) throw new Error(`nobody has said what ${name} means`)
  return { kind: found[1], says: found[2] }
}
