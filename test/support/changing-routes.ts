/** Every route that takes more than GET: with a request that reaches the guards, or with the reason why STOP lets it pass. */

type Change = {
  /** With its parameters filled in, if `1` does not do. */
  path?: string
  json?: object
  /** What the table lacks for it. Under STOP it then shows only that nothing changes. */
  needs?: string
}

const guest = (action: string, json: object = {}) => ({
  [`/guests/:vmid/${action}`]: { path: `/guests/303/${action}`, json },
})
const environment = (action: string, json: object = {}) => ({
  [`/environments/:name/${action}`]: { path: `/environments/web/${action}`, json },
})

export const changes: Record<string, Change> = {
  ...guest('start'),
  ...guest('shutdown'),
  ...guest('reboot'),
  ...guest('snapshot', { name: 'before' }),
  ...guest('backup'),
  ...guest('migrate', { target: 'agent' }),
  ...guest('rollback', { snapshot: 'before' }),
  '/snapshots/:vmid/delete': { path: '/snapshots/100/delete', json: { snapshot: 'fresh' } },
  ...guest('stop'),
  ...guest('delete'),
  ...guest('unlock'),
  ...Object.fromEntries(
    ['test', 'find', 'restore', 'restore-over', 'add-to-job', 'prune'].map((action) => [
      `/backups/:vmid/${action}`,
      {
        path: `/backups/302/${action}`,
        json: action === 'prune' ? { storage: 'cluster-backup', last: 1 } : {},
        needs: 'SSH',
      },
    ]),
  ),
  '/backups/schedule': { json: { everyDays: 7 }, needs: 'SSH' },
  '/guests/:vmid/units/restart': { json: { unit: 'cron' }, needs: 'SSH' },
  '/guests/:vmid/files/edit': {
    json: { path: '/etc/a', passage: 'a', replacement: 'b' },
    needs: 'SSH',
  },
  '/nodes/:node/files/edit': {
    json: { path: '/etc/a', passage: 'a', replacement: 'b' },
    needs: 'SSH',
  },
  '/guests/:vmid/docker': { json: { container: 'web', action: 'stop' }, needs: 'SSH' },
  ...guest('edit', { cores: 1 }),
  '/incidents/:id/revert': { json: { change: 1 }, needs: 'a change before an incident' },
  '/updates/guests': { json: { verb: 'update', vmid: [303] }, needs: 'SSH' },
  '/updates/schedule': { json: { day: 'sunday' }, needs: 'SSH' },
  '/updates/versions/free': { json: { guest: '303' }, needs: 'a kept version' },
  '/updates/versions/go-back': { json: { guest: '303', id: 'a' }, needs: 'a kept version' },
  '/updates/holds': { json: { vmid: 303, job: 1 }, needs: 'an update' },
  '/updates/probations': { json: { id: 'a', verb: 'accept' }, needs: 'an update' },
  '/updates/nodes': { json: { node: ['agent'] }, needs: 'SSH' },
  '/backup-servers/:server/run': { json: { kind: 'gc', id: 'main' }, needs: 'a backup server' },
  '/backup-servers/:server/verify': { json: { datastore: 'main' }, needs: 'a backup server' },
  '/guests/bulk': { json: { verb: 'shutdown', vmid: [303] } },
  '/nodes/:node/reboot': { path: '/nodes/agent/reboot' },
  '/nodes/:node/shutdown': { path: '/nodes/agent/shutdown' },
  '/power/wake/all': { needs: 'a node that is off' },
  '/power/wake/:node': { path: '/power/wake/agent' },
  '/api/tools/execute': { json: { tool: 'guest_shutdown', args: { vmid: 303 } } },
  '/apps/:id/restart': { needs: 'an application' },
  '/apps/:id/stop': { needs: 'an application' },
  '/incidents/:id/space': { json: { item: 'packages' }, needs: 'a full disk' },
  '/incidents/:id/repair': { needs: 'a problem with a runbook' },
  '/incidents/:id/command': { json: { key: 'none' }, needs: 'a problem with a command' },
  '/incidents/:id/fix': { json: { state: 'permanent' }, needs: 'a fix that ends with a reboot' },
  '/incidents/:id/investigation': {},
  '/incidents/:id/investigation/plan': { json: { job: 1 }, needs: 'the plan of a model' },
  '/incidents/:id/investigation/fix': { json: { job: 1 }, needs: 'the proposal of a model' },
  '/incidents/:id/investigation/mandate': { needs: 'an outage, and a paid model' },
  '/claude': { json: { environment: 'dev-web', prompt: 'Fix it.' } },
  '/claude/:id/terminal': { needs: 'an environment with SSH' },
  '/claude/:id/answer': { json: { question: 'a', answer: 'allow' } },
  '/claude/:id/resume': {},
  '/claude/:id/remove': {},
  '/claude/:id/commit': { json: { branch: 'fix', message: 'Fix it' } },
  '/claude/:id/discard': {},
  '/claude/:id/undo-discard': {},
  '/claude/:id/push': { json: { branch: 'fix' } },
  '/projects/scan': { needs: 'SSH' },
  '/projects/context': {},
  '/projects/:id/environment': { needs: 'a project' },
  '/jobs/:id/retry': {},
  '/jobs/:id/skip': {},
  '/jobs/:id/follow-up': { needs: 'a job that has ended badly' },
  '/jobs/:id/undo': { needs: 'a revert that is still in place' },
  '/environments': { json: { name: 'new' } },
  ...environment('file', { text: 'platform: { cores: 2 }\n', version: 'a' }),
  ...environment('file/rename', { name: 'other' }),
  ...environment('file/delete'),
  ...environment('build'),
  ...environment('prepare'),
  ...environment('apply'),
  ...environment('start'),
  ...environment('stop'),
  ...environment('reset'),
  ...environment('retry'),
  ...environment('extend', { lifetime: '1h' }),
  ...environment('destroy'),
  ...environment('forget'),
  '/approvals/:id/open': { needs: 'a browser; the row for approvals opens one' },
  '/approvals/:id/approve': {
    needs: 'a browser; it opens and confirms, as the row for approvals does',
  },
  '/approvals/:id/confirm': { json: { nonce: 'a', hash: 'b' } },
}

/** They answer under STOP, and their calls are refused. The table has a row for each. */
export const carriers = ['/chat', '/chat/:id', '/v1/chat/completions', '/mcp']

export const exceptions: Record<string, string> = {
  'logs in or out, which STOP must not prevent': `
    /login /login/second /login/passkey/options /login/passkey /login/provider /logout /welcome
    /invitation`,
  'changes who has access, which an owner needs most under STOP': `
    /settings/sessions/others /settings/sessions/:id /settings/password /settings/own-keys
    /settings/tokens /settings/tokens/:id /settings/wall-keys /settings/wall-keys/:id
    /settings/users/:id/role /settings/users/:id/remove /settings/users/:id/confirm
    /settings/users/:id/refuse /settings/invitations /settings/invitations/:id
    /settings/login/password /settings/login/app /settings/login/app/confirm
    /settings/login/second-passkey /settings/login/codes /settings/login/passkey-options
    /settings/login/passkeys /settings/login/passkeys/:id /settings/login/provider
    /settings/alerts/:id/pair /settings/alerts/:id/unpair`,
  'a setting of Jarvis itself': `
    /setup/restore /look /settings/appearance /settings/ssh /settings/models /settings/models/:kind/disconnect
    /settings/secrets /settings/secrets/:name /settings/https/authority
    /settings/names /settings/names/remove
    /settings/model-permissions /settings/model-permissions/withdraw /settings/model-permissions/local
    /settings/model-files /settings/https/renew /settings/alerts /settings/alerts/quiet-hours /settings/alerts/topics
    /settings/alerts/:id /settings/alerts/:id/remove /settings/automation/level
    /settings/automation/away /settings/automation/reading /settings/automation/night /settings/automation/limits
    /settings/automation/raises /settings/automation/raises/:id /settings/automation/exceptions
    /settings/automation/exceptions/:id /settings/automation/mend /settings/automation/repairs
    /apps/:id/settings /apps/:id/join /apps/:id/split /settings/protection/mark
    /settings/protection/unmark /settings/protection/again /guests/:vmid/restart-policy
    /services /services/proposals /services/import /services/status-page /checks/:name /checks/:name/delete /checks/:name/pause /checks/:name/move
    /updates/versions /guests/:vmid/work /guests/:vmid/files /nodes/:node/files /incidents/limits /settings/sites/:site/remove`,
  'a record in Jarvis that runs nothing': `
    /incidents/noticed /incidents/:id/off /incidents/:id/removed /incidents/:id/meant /incidents/quiet /incidents/maintenance
    /incidents/leave-alone /incidents/leave-alone/end /apps/:id/broken /apps/:id/works
    /incidents/:id/check /incidents/:id/dismiss /incidents/:id/note /incidents/:id/keep /incidents/notes/:id/delete
    /incidents/:id/hold /incidents/:id/investigation/conversation /chat/:id/summary /chat/:id/name
    /chat/:id/delete /memory /memory/:id /memory/:id/pin /memory/:id/verify /memory/:id/forget
    /memory/:id/restore /api/push/:token /api/push/:token/:result`,
  'only reads, checks or plans': `
    /checks/:name/run /settings/ssh/test /settings/models/test /settings/alerts/:id/test /guests/bulk/review
    /api/tools/plan /environments/:name/file/check /audit/check /voice/speech /voice/transcript`,
  'ends something': `
    /stop /stop/link /jobs/:id/cancel /approvals/:id/deny /chat/:id/turns/:turn/stop
    /claude/:id/stop`,
  'a person releases STOP': '/stop/release',
  'a person acts directly: what Jarvis refuses they can still do in a terminal': `
    /terminals /terminals/tmux /terminals/:id/ticket /terminals/:id/name /terminals/:id/end
    /guests/:vmid/console/ticket /claude/login`,
  'opens only to the token of a run, which ends with the run': `
    /claude/relay/v1/messages /claude/relay/v1/messages/count_tokens`,
  'only before a cluster is connected': '/setup/:stage /setup/demo',
  'only in demo mode': '/lab/scenarios/:name',
}
