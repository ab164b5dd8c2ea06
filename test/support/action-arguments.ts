/** A call for each action tool that needs quorum, and the environments that these calls name. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createEnvironmentStore } from '../../lib/workspaces/environments/build/store.ts'
import { person } from './actions.ts'
import { settingsOf } from './environments.ts'
import type { TestJarvis } from './test-jarvis.ts'

/** Arguments with which each would act, were the cluster well. */
export const ARGS: Record<string, Record<string, unknown>> = {
  guest_start: { vmid: 100 },
  guest_shutdown: { vmid: 303 },
  guest_reboot: { vmid: 303 },
  guest_stop: { vmid: 303 },
  guest_stop_frozen: { vmid: 303 },
  guest_snapshot: { vmid: 303, name: 'good' },
  guest_snapshot_delete: { vmid: 100, snapshot: 'fresh' },
  guest_rollback: { vmid: 100, snapshot: 'before-24-04' },
  guest_backup: { vmid: 303 },
  guest_restore: { vmid: 302 },
  guest_restore_over: { vmid: 302 },
  backup_job_add: { vmid: 303 },
  backup_prune: { vmid: 302, storage: 'cluster-backup', keep: { last: 1 } },
  guest_update: { vmids: [303] },
  guest_update_rehearse: { vmids: [303] },
  guest_update_schedule: { day: 'sunday' },
  space_free: { node: 'pve', storage: 'cluster-backup', keepLast: 1 },
  guest_update_accept: { vmid: 303 },
  guest_version_release: { vmid: 303, job: 1 },
  guest_update_revert: { vmid: 303 },
  guest_update_due: { vmid: 303 },
  guest_update_lists: {},
  node_update: { nodes: ['agent1'] },
  node_rolling_reboot: { nodes: ['agent1'] },
  backup_test: { vmid: 302 },
  backup_test_due: { vmid: 302 },
  version_keep: { vmid: 302 },
  version_free: { vmid: 302 },
  backup_find_working: { vmid: 302 },
  backup_test_schedule: { everyDays: 7 },
  guest_migrate: { vmid: 303, target: 'pve' },
  guest_delete: { vmid: 100 },
  guest_command: { vmid: 303, command: 'systemctl restart cron' },
  cancel_task: { upid: '' },
  service_restart: { node: 'agent1', service: 'pveproxy' },
  node_reboot: { node: 'agent1' },
  node_shutdown: { node: 'agent1' },
  run_command: { node: 'agent1', command: 'systemctl restart cron' },
  docker_start: { host: 'docker', container: 'monitoring-grafana-1' },
  docker_stop: { host: 'docker', container: 'uptime-kuma' },
  docker_restart: { host: 'docker', container: 'uptime-kuma' },
  compose_up: { host: 'docker', project: 'monitoring' },
  storage_scan: { storage: 'cluster-backup' },
  tmux_install: { node: 'agent1' },
  publish_context: {},
  application_restart: { vmid: 303, application: 'Mosquitto' },
  application_stop: { vmid: 303, application: 'Mosquitto' },
  guest_unit_restart: { vmid: 303, unit: 'cron' },
  guest_unit_enable: { vmid: 303, unit: 'cron' },
  guest_mount: { vmid: 303, path: '/mnt/media' },
  guest_docker_start: { vmid: 103, container: 'monitoring-grafana-1' },
  guest_docker_stop: { vmid: 103, container: 'uptime-kuma' },
  guest_docker_restart: { vmid: 103, container: 'uptime-kuma' },
  guest_packages_refresh: { vmid: 303 },
  guest_thaw: { vmid: 103 },
  guest_resume: { vmid: 103 },
  guest_reset: { vmid: 103 },
  guest_unlock: { vmid: 303 },
  guest_memory_raise: { vmid: 303 },
  guest_disk_grow: { vmid: 303 },
  guest_configure: { vmid: 303, cores: 1 },
  change_revert: { vmid: 303, changes: [1] },
  guest_file_read: { vmid: 303, path: '/etc/hostname' },
  guest_file_edit: { vmid: 302, path: '/etc/shop.conf', passage: '', replacement: 'b' },
  guest_script: { vmid: 302, purpose: 'Say hello.', script: 'echo hello' },
  incident_model_fix: { vmid: 303, incident: 1 },
  service_start: { node: 'agent1', service: 'smbd' },
  journal_trim: { node: 'agent1' },
  package_cache_clean: { node: 'pve' },
  kernels_remove: { node: 'pve' },
  thin_trim: { node: 'pve' },
  ssh_passwords_off: { node: 'pve' },
  offload_persist: { node: 'pve', card: 'eno1', state: 'permanent' },
  bridge_persist: { node: 'pve', state: 'permanent' },
  crash_evidence: { node: 'agent1' },
  time_sync: { node: 'agent1' },
  replication_run: { node: 'agent1', job: '303-0' },
  certificate_renew: { node: 'agent1' },
  certificate_restore: { node: 'agent1' },
  offload_off: { node: 'agent1', card: 'eno1' },
  link_reset: { node: 'agent1', card: 'eno1' },
  bridge_attach: { node: 'agent1' },
  bridge_allow: { node: 'agent1' },
  usb_reset: { node: 'agent1', port: '2-1' },
  share_release: { node: 'agent1', path: '/mnt/share' },
  ssh_key_copy: { node: 'agent1' },
  pool_resume: { node: 'agent1', pool: 'nvme1' },
  storage_require_mount: { node: 'Home', storage: 'usb-storage' },
  mount_start: { node: 'agent1', path: '/mnt/nas' },
  environment_create: { file: 'small' },
  environment_prepare: { file: 'small' },
  environment_retry: { name: 'half' },
  environment_apply: { name: 'web' },
  environment_start: { name: 'web' },
  environment_stop: { name: 'web' },
  environment_reset: { name: 'web' },
  environment_destroy: { name: 'web' },
  environment_expire: { name: 'old' },
  environment_close_ports: { name: 'web' },
  environment_adopt: { vmid: 302, name: 'dns' },
}

/** One that runs, one whose lease is over, one whose build was cancelled, and a file for more. */
export const addEnvironments = async ({ db, environments, jobs, lab, folder }: TestJarvis) => {
  const store = createEnvironmentStore(db)
  const add = (name: string, vmid: number, endsAt?: number) => {
    const id = `7d9a3c1e-0000-4000-8000-000000000${vmid}`
    const marks = { description: `jarvis:env=${name}:${id}\n`, tags: ['jarvis'] }
    const { node } = Object.assign(lab.world.guest(vmid)!, marks)
    const row = { id, name, settings: settingsOf(name), createdAt: 1, createdBy: 'alice' }
    store.insert({ ...row, endsAt, deletesAtEnd: false })
    store.change(id, { vmid, node, markedAt: 1, readyAt: 1, hasSnapshot: true })
  }
  add('web', 303)
  add('old', 300, 2)
  const build = environments!.create(settingsOf('half'), person)
  jobs.cancel(build.id, person)
  await jobs.ended(build.id)
  environments!.files.list()
  writeFileSync(join(folder, 'environments/small.yaml'), 'platform: { template: debian-12 }\n')
  const changed = 'platform: { template: debian-12, cores: 3 }\n'
  writeFileSync(join(folder, 'environments/web.yaml'), changed)
}
