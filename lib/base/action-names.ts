/** What people call the actions of tools: on approval cards, in incidents and in alerts. */

type Words = { action: (label: string, args: Args) => string; button: string }
type Args = Record<string, unknown>

const plain = (verb: string, button = verb): Words => ({
  action: (label) => `${verb} ${label}`,
  button,
})

const text = (value: unknown) =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : ''

const words: Record<string, Words> = {
  guest_start: plain('Start'),
  guest_shutdown: plain('Shut down'),
  guest_reboot: plain('Restart'),
  guest_stop: { action: (label) => `Stop ${label} hard`, button: 'Stop it hard' },
  guest_snapshot: {
    action: (label, { name }) => `Take a snapshot${name ? ` ${text(name)}` : ''} of ${label}`,
    button: 'Take it',
  },
  guest_rollback: {
    action: (label, { snapshot }) => `Roll ${label} back${snapshot ? ` to ${text(snapshot)}` : ''}`,
    button: 'Roll back',
  },
  guest_backup: plain('Back up'),
  guest_migrate: {
    action: (label, { target }) => `Move ${label}${target ? ` to ${text(target)}` : ''}`,
    button: 'Move it',
  },
  guest_delete: plain('Delete', 'Delete for good'),
  node_reboot: plain('Restart'),
  node_shutdown: plain('Shut down'),
  wake_node: plain('Wake'),
  service_restart: plain('Restart'),
  docker_start: plain('Start'),
  docker_stop: plain('Stop'),
  docker_restart: plain('Restart'),
  compose_up: plain('Bring up'),
  storage_scan: plain('Scan'),
  run_command: plain('Run', 'Run it'),
  guest_command: plain('Run', 'Run it'),
  cancel_task: plain('Cancel', 'Cancel it'),
  tmux_install: plain('Install tmux on', 'Install it'),
  environment_create: plain('Create'),
  environment_retry: plain('Go on with', 'Go on'),
  environment_start: plain('Start'),
  environment_stop: plain('Stop'),
  environment_extend: plain('Extend'),
  environment_reset: plain('Reset', 'Reset it'),
  environment_destroy: plain('Delete', 'Delete for good'),
  environment_prepare: plain('Prepare'),
  environment_adopt: plain('Adopt'),
  environment_forget: plain('Forget'),
  environment_expire: plain('End the lease of', 'End it'),
  environment_file_write: plain('Save'),
  environment_file_rename: plain('Rename'),
  environment_file_delete: plain('Delete'),
  forget: plain('Forget'),
  publish_context: plain('Write', 'Write them'),
  guest_resume: plain('Resume'),
  guest_reset: plain('Reset'),
  guest_unlock: plain('Unlock'),
  guest_memory_raise: plain('Give more memory to', 'Give it more'),
  guest_disk_grow: plain('Enlarge the disk of', 'Enlarge it'),
  service_start: plain('Start'),
  journal_trim: plain('Trim the'),
  crash_evidence: plain('Switch'),
  time_sync: plain('Set the'),
  replication_run: plain('Run'),
  certificate_renew: plain('Renew the'),
  certificate_restore: plain('Replace the'),
  offload_off: plain('Switch off the offloading of', 'Switch it off'),
  bridge_allow: plain('Let guests through on', 'Let them through'),
  usb_reset: plain('Reconnect'),
  share_release: plain('Release'),
  claude_dispatch: plain('Start', 'Start it'),
  claude_answer: {
    action: (label, { answer }) =>
      `${answer === 'allow' ? 'Allow' : 'Answer'} Claude Code: ${label}`,
    button: 'Allow it',
  },
  claude_stop: plain('Stop'),
  claude_commit: plain('Commit the changes of', 'Commit'),
  claude_discard: plain('Discard the changes of', 'Discard for good'),
}

export type NamedAction = { tool: string; label: string; args?: Args | undefined }

const wordsFor = (tool: string) => (Object.hasOwn(words, tool) ? words[tool] : undefined)

/** `Delete 100 Ubuntu-Desktop`. The label and the arguments are not cleaned. */
export const actionName = ({ tool, label, args = {} }: NamedAction): string =>
  wordsFor(tool)?.action(label, args) ?? `${tool}: ${label}`

/** `Delete for good`; undefined for a tool without words of its own. */
export const buttonName = (tool: string): string | undefined => wordsFor(tool)?.button
