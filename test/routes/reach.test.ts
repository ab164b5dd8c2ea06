/** Whatever a page shows or does, a listed tool reaches. A new route fails here until it names its tool or a reason. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { tools as allTools } from '../../lib/tools/registry.ts'
import { allRoutes } from '../../routes/index.ts'
import { root } from '../support/start-jarvis.ts'

/** By route: the tools that read the same, or that do the same. */
const READINGS = {
  '/': 'cluster_status incident_list',
  '/jarvis': 'cluster_status incident_list',
  '/updates/versions': 'application_list',
  '/api/applications': 'application_list',
  '/f/nodes.json': 'cluster_status',
  '/f/guests.json': 'guest_list',
  '/f/storage.json': 'storage_status',
  '/f/quorum.json': 'cluster_status',
  '/f/tasks.json': 'recent_tasks',
  '/f/temperatures.json': 'temperatures',
  '/f/backups.json': 'backup_status',
  '/f/power.json': 'cluster_status',
  '/f/events.json': 'query_events',
  '/f/incidents.json': 'incident_list',
  '/f/environments.json': 'environment_list',
  '/f/checks.json': 'check_list',
  '/guests': 'guest_list',
  '/guests/:vmid': 'guest_status guest_inside guest_config load_history',
  '/guests/:vmid/compare': 'guest_config guest_inside',
  '/snapshots': 'guest_status',
  '/guests/:vmid/docker/log': 'guest_docker_logs',
  '/guests/:vmid/log': 'guest_log',
  '/apps': 'application_list',
  '/apps/:id': 'application_list',
  '/apps/:id/log': 'guest_log guest_docker_logs',
  '/nodes': 'cluster_status',
  '/nodes/:node': 'node_status node_health network_status temperatures load_history',
  '/storage/:storage': 'storage_status space_usage',
  '/storage/:node/:storage': 'storage_status space_usage',
  '/tasks': 'recent_tasks',
  '/tasks/:upid': 'task_log',
  '/events': 'query_events',
  '/power/status.txt': 'cluster_status',
  '/power/status.json': 'cluster_status',
  '/incidents': 'incident_list',
  '/incidents/:id': 'incident_status',
  '/incidents/:id/next': 'incident_status',
  '/incidents/:id/log': 'incident_status read_log',
  '/incidents/:id/prune': 'space_usage backup_list',
  '/incidents/:id/space': 'incident_status space_usage',
  '/services': 'check_list',
  '/checks/:name': 'check_list',
  '/backups': 'backup_status backup_jobs',
  '/backups/:vmid': 'backup_list',
  '/backup-servers': 'backup_server_status',
  '/updates': 'update_status',
  '/claude': 'claude_status',
  '/claude/:id': 'claude_status',
  '/projects': 'project_search',
  '/projects/registry.json': 'project_search',
  '/projects/:id': 'project_search',
  '/jobs/:id': 'job_status',
  '/environments': 'environment_list',
  '/environments/:name': 'environment_list',
  '/environments/:name/file': 'environment_plan',
  '/memory': 'memory_search',
  '/memory.md': 'memory_search',
  '/memory.txt': 'memory_search',
  '/memory.json': 'memory_search',
  '/memory/:id': 'memory_search',
}

const BUTTONS = {
  '/guests/bulk/review': 'guest_start guest_shutdown',
  '/guests/bulk': 'guest_start guest_shutdown',
  '/guests/:vmid/start': 'guest_start',
  '/guests/:vmid/shutdown': 'guest_shutdown',
  '/guests/:vmid/reboot': 'guest_reboot',
  '/guests/:vmid/snapshot': 'guest_snapshot',
  '/guests/:vmid/backup': 'guest_backup',
  '/guests/:vmid/migrate': 'guest_migrate',
  '/snapshots/:vmid/delete': 'guest_snapshot_delete',
  '/guests/:vmid/rollback': 'guest_rollback',
  '/guests/:vmid/stop': 'guest_stop',
  '/guests/:vmid/delete': 'guest_delete',
  '/guests/:vmid/edit': 'guest_configure',
  '/apps/:id/restart': 'application_restart guest_unit_restart guest_docker_restart',
  '/apps/:id/stop': 'application_stop',
  '/guests/:vmid/units/restart': 'guest_unit_restart',
  '/guests/:vmid/docker': 'guest_docker_start guest_docker_stop guest_docker_restart',
  '/guests/:vmid/work': 'guest_hold',
  '/guests/:vmid/unlock': 'guest_unlock',
  '/nodes/:node/reboot': 'node_reboot',
  '/nodes/:node/shutdown': 'node_shutdown',
  '/power/wake/all': 'wake_node',
  '/power/wake/:node': 'wake_node',
  '/incidents/:id/repair': 'incident_repair',
  '/incidents/:id/revert': 'incident_repair',
  '/incidents/:id/fix': 'incident_repair',
  '/incidents/:id/command': 'run_command',
  '/incidents/:id/space': 'incident_repair space_free',
  '/backups/schedule': 'backup_test_schedule',
  '/backups/:vmid/test': 'backup_test',
  '/backups/:vmid/find': 'backup_find_working',
  '/backups/:vmid/restore': 'guest_restore',
  '/backups/:vmid/restore-over': 'guest_restore_over',
  '/backups/:vmid/add-to-job': 'backup_job_add',
  '/backups/:vmid/prune': 'backup_prune',
  '/backup-servers/:server/run': 'backup_server_run',
  '/backup-servers/:server/verify': 'backup_server_verify',
  '/updates/guests': 'guest_update guest_update_rehearse guest_packages_refresh',
  '/updates/nodes': 'node_update node_rolling_reboot',
  '/updates/schedule': 'guest_update_schedule',
  '/updates/versions/free': 'version_free',
  '/updates/versions/go-back': 'change_revert',
  '/updates/holds': 'guest_version_release',
  '/updates/probations': 'guest_update_accept guest_update_revert guest_rollback',
  '/claude': 'claude_dispatch',
  '/claude/:id/answer': 'claude_answer',
  '/claude/:id/resume': 'claude_dispatch',
  '/claude/:id/stop': 'claude_stop',
  '/claude/:id/commit': 'claude_commit',
  '/claude/:id/push': 'claude_push',
  '/claude/:id/discard': 'claude_discard',
  '/claude/:id/undo-discard': 'claude_undo_discard',
  '/projects/context': 'publish_context',
  '/projects/:id/environment': 'environment_create',
  '/environments/:name/file/check': 'environment_plan',
  '/environments/:name/build': 'environment_create',
  '/environments/:name/prepare': 'environment_prepare',
  '/environments/:name/start': 'environment_start',
  '/environments/:name/stop': 'environment_stop',
  '/environments/:name/apply': 'environment_apply',
  '/environments/:name/reset': 'environment_reset',
  '/environments/:name/retry': 'environment_retry',
  '/environments/:name/extend': 'environment_extend',
  '/environments/:name/destroy': 'environment_destroy',
  '/environments/:name/forget': 'environment_forget',
  '/memory': 'remember',
  '/memory/:id/forget': 'forget',
  '/terminals/tmux': 'tmux_install',
}

const EXCEPTIONS = [
  [
    /^\w+ \/(login|logout|welcome|invitation|trust|setup|settings|look)\b|\/restart-policy$|^get .*\/work$/,
    'Accounts and settings bound what a model may do, so no model changes or reads them.',
  ],
  [
    /^\w+ \/(approvals|activity|audit|stop|f\/approvals|api\/stop)\b/,
    'People control models by approvals, STOP and the audit log. A call reports its own approval.',
  ],
  [
    /^post \/incidents\/(noticed|quiet|leave-alone|limits|maintenance|notes\/|:id\/(off|removed|meant|dismiss|note|keep|hold))/,
    'Muting, dismissing and notes are the word of the owner: text of others must not silence an alert.',
  ],
  [
    /^(post \/(services|checks\/:name(\/(pause|move|delete))?$)|get \/services\/new)/,
    'Checks decide what is repaired unasked, so only a person defines them.',
  ],
  [
    /^post \/apps\/:id\/(broken|works)$/,
    'Only its users can tell whether an application works while its checks pass.',
  ],
  [
    /^post \/(incidents\/:id\/check|checks\/:name\/run|projects\/scan)$/,
    'The button only repeats a reading that Jarvis makes by itself.',
  ],
  [
    /^post \/apps\/:id\/(settings|join|split)$/,
    'A join widens what a restart interrupts, so only a person decides it.',
  ],
  [/^post \/updates\/versions$/, 'Only a person consents to copies in his guests.'],
  [
    /^post \/jobs\//,
    'A job acts in the name of its starter. A model requests the tool of the job again.',
  ],
  [
    /^post \/environments(\/:name\/file(\/rename|\/delete)?)?$/,
    'The file of an environment grants secrets and networks, so a model only proposes its text.',
  ],
  [
    /^post \/memory\/:id(\/(pin|verify|restore))?$/,
    'Only a person vouches for what models remember.',
  ],
  [
    /^\w+ \/(terminals|ws\/|backup-files|nodes\/:node\/files|guests\/:vmid\/(console|files)|environments\/:name\/services|claude\/(login|:id\/(terminal|remove|changes)))/,
    'Shells, files and source code are for people: they may hold secrets.',
  ],
  [
    /^\w+ \/(chat|voice|v1|mcp|costs|f\/costs|claude\/relay|incidents\/:id\/investigation)\b/,
    'These routes are the assistant itself, and its costs.',
  ],
  [
    /^get \/(f\/:panel|live|wall|search|more|jobs\/:id\/live|api\/(state|summary|events)|metrics)\b/,
    'These routes repeat the readings of other pages in another form.',
  ],
  [
    /^\w+ \/(help|drills|runbooks|lab|static|healthz|readyz|f\/jarvis|api\/(tools|actions|openapi|push))\b/,
    'These routes serve Jarvis itself, its manual and its API, and show no cluster.',
  ],
]

const TABLES = { get: READINGS, post: BUTTONS }
const routes = (await allRoutes()).flatMap(({ method, path }) =>
  [method].flat().map((one) => ({ method: one, path, name: `${one} ${path}` })),
)
const listed = new Map(allTools.filter(({ hidden }) => !hidden).map((tool) => [tool.name, tool]))
const toolsOf = ({ method, path }) => TABLES[method]?.[path]?.split(' ')

test('each route has a listed tool or a reason', () => {
  const isExcepted = ({ name }) => EXCEPTIONS.some(([pattern]) => pattern.test(name))
  const unreached = routes.filter((route) => !toolsOf(route) && !isExcepted(route))
  assert.equal(
    unreached.map(({ name }) => name),
    [],
  )
  for (const route of routes)
    for (const tool of toolsOf(route) ?? [])
      assert.ok(listed.has(tool), `${route.name}: ${tool} is not listed`)
})

test('a reading is reached without changing anything', () => {
  for (const tool of Object.values(READINGS).flatMap((tools) => tools.split(' ')))
    assert.is(listed.get(tool).kind, 'read', tool)
})

test('the tables name no route that is gone', () => {
  const names = routes.map(({ name }) => name)
  for (const [method, table] of Object.entries(TABLES))
    for (const path of Object.keys(table)) assert.ok(names.includes(`${method} ${path}`), path)
  for (const [pattern, reason] of EXCEPTIONS)
    assert.ok(
      names.some((name) => pattern.test(name)),
      reason,
    )
})

/** A new button on an old route would pass the tables. `incident_repair` reaches those of incidents, and routes/safety only describes tools. */
test('a tool that a route calls by name is listed', () => {
  const hidden = allTools.filter((tool) => tool.hidden).map(({ name }) => name)
  const files = readdirSync(join(root, 'routes'), { recursive: true, encoding: 'utf8' })
  const found = files
    .filter((file) => file.endsWith('.ts') && !/^(incidents|safety)\//.test(file))
    .flatMap((file) => {
      const source = readFileSync(join(root, 'routes', file), 'utf8')
      return hidden.filter((name) => source.includes(`'${name}'`)).map((name) => `${file} ${name}`)
    })
  assert.equal(found, [])
})

test.run()
