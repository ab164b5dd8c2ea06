/**
 * All URLs of the product as functions. No other file writes a URL by hand;
 * `test/lib/base/urls.test.ts` has the list.
 */
import { isNodeRef } from './keys.ts'

/**
 * Replaces lone surrogates, for which encodeURIComponent throws. Keeps `:id`, which declares a
 * parameter of a route.
 */
const part = (text: string) =>
  /^:\w+$/.test(text) ? text : encodeURIComponent(text.replace(/\p{Cs}/gu, '\ufffd'))

/** An id of the database, or the parameter of a declared route. */
type Id = number | ':id'

export const panels = [
  'nodes',
  'guests',
  'storage',
  'quorum',
  'tasks',
  'temperatures',
  'backups',
  'power',
  'events',
  'incidents',
  'jarvis',
  'costs',
  'environments',
  'approvals',
  'checks',
] as const
export type PanelName = (typeof panels)[number]
/**
 * What a page can follow: panels, the newest conversation of the caller, one of the caller's
 * conversations, or a job and its log.
 */
export type LiveName =
  | PanelName
  | HudBlock
  | 'conversation'
  | `conversation-${number}`
  | `job-${number}`
  | `job-log-${number}`
/** Blocks of the overview that are no panels of their own. */
export const backupActions = [
  'test',
  'find',
  'restore',
  'restore-over',
  'add-to-job',
  'prune',
] as const
export type BackupAction = (typeof backupActions)[number]

export type HudBlock = 'hud-guests' | 'noticed' | 'workspaces' | 'hud-checks' | 'hud-ring' | 'ring'
export const isPanel = (name: string): name is PanelName =>
  (panels as readonly string[]).includes(name)

/** Visitors can read wall screens, so approvals and environments are not shown there. */
export type WallPanelName = Exclude<PanelName, 'approvals' | 'environments'>
export const isForHall = (name: PanelName): name is WallPanelName =>
  name !== 'approvals' && name !== 'environments'
export const wallPanels: readonly WallPanelName[] = panels.filter(isForHall)

/** Actions on a guest that have a form of their own. */
export const guestActions = [
  'start',
  'shutdown',
  'reboot',
  'snapshot',
  'backup',
  'migrate',
  'rollback',
  'stop',
  'delete',
] as const
export type GuestAction = (typeof guestActions)[number]

export const environmentActions = [
  'build',
  'prepare',
  'apply',
  'start',
  'stop',
  'reset',
  'retry',
  'extend',
  'destroy',
  'forget',
] as const
export type EnvironmentAction = (typeof environmentActions)[number]

/** The only path that Jarvis answers itself under the host name of a service. */
export const SERVICE_LOGIN = '/.jarvis/login'

/** Parameters of a page: `?node=pve&outcome=failed`; undefined values are left out. */
export type Query = Record<string, string | number | undefined>

const asked = (path: string, query: Query = {}) => {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '')
  const text = given.map(([name, value]) => `${part(name)}=${part(String(value))}`).join('&')
  return text ? `${path}?${text}` : path
}

const spanned = (path: string, span: string | undefined) => asked(path, { span })

const locateFiles = (ref: string): string =>
  `/${isNodeRef(ref) && ref !== ':vmid' ? 'nodes' : 'guests'}/${part(ref)}/files`

export const paths = {
  hud: () => '/',
  jarvis: () => '/jarvis',
  guests: () => '/guests',
  guest: (vmid: number | string, span?: string) => spanned(`/guests/${part(String(vmid))}`, span),
  nodes: () => '/nodes',
  nodesAt: (panel: 'power' | 'temperatures' | 'storage', site?: string) =>
    `${asked('/nodes', { site })}#panel-${panel}`,
  node: (name: string, span?: string) => spanned(`/nodes/${part(name)}`, span),
  storages: () => '/storage',
  /** By its id: `Home/local`, or only the name for a shared one. */
  storage: (id: string, span?: string) =>
    spanned(`/storage/${id.split('/').map(part).join('/')}`, span),
  activity: (query?: Query) => asked('/activity', query),
  tasks: (query?: Query) => asked('/tasks', query),
  task: (upid: string, query?: Query) => asked(`/tasks/${part(upid)}`, query),
  eventLog: (query?: Query) => asked('/events', query),
  audit: (query?: Query) => asked('/audit', query),
  auditAs: (as: 'txt' | 'json' | 'csv' | 'jsonl', query?: Query) => asked(`/audit.${as}`, query),
  auditCheck: () => '/audit/check',
  incidents: (query?: Query) => asked('/incidents', query),
  /** Accepts what is only worth knowing. */
  acceptNoticed: () => '/incidents/noticed',
  incident: (id: Id) => `/incidents/${id}`,
  /** Says nothing about an object for some hours. */
  quiet: () => '/incidents/quiet',
  leaveAlone: () => '/incidents/leave-alone',
  endLeaveAlone: () => '/incidents/leave-alone/end',
  /** From which values on something is a problem of an object. */
  maintenance: () => '/incidents/maintenance',
  limits: () => '/incidents/limits',
  revertChange: (id: Id) => `/incidents/${id}/revert`,
  /** A browser opens the fold around the field that the fragment names. */
  guestEditForm: (vmid: number | string) => `/guests/${part(String(vmid))}#edit-cores`,
  guestEdit: (vmid: number | string) => `/guests/${part(String(vmid))}/edit`,
  fileEditor: (ref: string, query?: Query) => asked(`${locateFiles(ref)}/edit`, query),
  guestFiles: locateFiles,
  guestWork: (vmid: string, incident?: number) =>
    `/guests/${part(vmid)}/work${incident ? `?incident=${incident}` : ''}`,
  restartPolicy: (vmid: number | string) => `/guests/${part(String(vmid))}/restart-policy`,
  /** Runs of Claude Code. `as`: text or json. */
  claude: (query?: Query) => asked('/claude', query),
  claudeLogin: (environment?: string) => asked('/claude/login', { environment }),
  /** `ANTHROPIC_BASE_URL` of runs. */
  claudeRelay: (endpoint = '') => `/claude/relay${endpoint}`,
  claudeRun: (id: Id, as?: 'text' | 'json') => asked(`/claude/${id}`, { as }),
  claudeChanges: (id: Id, as?: 'patch') => `/claude/${id}/changes${as ? `.${as}` : ''}`,
  claudeAction: (
    id: Id,
    action:
      | 'answer'
      | 'resume'
      | 'stop'
      | 'remove'
      | 'commit'
      | 'push'
      | 'discard'
      | 'undo-discard'
      | 'terminal',
  ) => `/claude/${id}/${action}`,
  incidentLook: (id: Id, look: 'log' | 'prune' | 'space') => `/incidents/${id}/${look}`,
  incidentAction: (
    id: Id,
    action: 'dismiss' | 'note' | 'keep' | 'hold' | 'off' | 'removed' | 'meant' | 'repair' | 'check',
  ) => `/incidents/${id}/${action}`,
  incidentRepair: (id: Id, runbook: string, shown?: string) =>
    asked(`/incidents/${id}/repair`, { runbook, shown }),
  incidentCommand: (id: Id) => `/incidents/${id}/command`,
  incidentFix: (id: Id) => `/incidents/${id}/fix`,
  deleteKeptNote: (id: Id) => `/incidents/notes/${id}/delete`,
  apps: (query?: Query) => asked('/apps', query),
  app: (id: string) => `/apps/${part(id)}`,
  appLog: (id: string) => `/apps/${part(id)}/log`,
  appAction: (
    id: string,
    verb: 'restart' | 'stop' | 'broken' | 'works' | 'settings' | 'join' | 'split',
  ) => `/apps/${part(id)}/${verb}`,
  services: (query?: Query) => asked('/services', query),
  backups: () => '/backups',
  guestBackups: (ref: string | number) => `/backups/${part(String(ref))}`,
  backupServers: () => '/backup-servers',
  backupServerPanels: () => '/backups#backup-servers',
  backupServerAction: (name: string, action: 'run' | 'verify') =>
    `/backup-servers/${part(name)}/${action}`,
  /** `path` is base64, as Proxmox lists it. */
  backupFiles: (guest: string | number, volid?: string, path?: string) =>
    asked(`/backup-files/${part(String(guest))}`, { backup: volid, path }),
  backupDownload: (guest: string | number, volid?: string, path?: string) =>
    asked(`/backup-files/${part(String(guest))}/download`, { backup: volid, path }),
  backupAction: (ref: string, action: BackupAction) => `/backups/${part(ref)}/${action}`,
  backupSchedule: () => '/backups/schedule',
  newCheck: (query?: Query) => asked('/services/new', query),
  checkProposals: () => '/services/proposals',
  statusPageChecks: () => '/services/status-page',
  checkImport: () => '/services/import',
  check: (name: string) => `/checks/${part(name)}`,
  checkAction: (name: string, action: 'run' | 'pause' | 'move' | 'delete') =>
    `/checks/${part(name)}/${action}`,
  /** As in Uptime Kuma, so that a job needs only another host name. */
  checkPush: (token: string) => `/api/push/${part(token)}`,
  dailyReport: () => '/activity?report=open#panel-report',
  fileConsent: () => '/settings/model-files',
  modelPermissions: (action?: 'withdraw' | 'local') =>
    `/settings/model-permissions${action ? `/${action}` : ''}`,
  investigation: (id: Id, action?: 'plan' | 'fix' | 'conversation' | 'mandate') =>
    `/incidents/${id}/investigation${action ? `/${action}` : ''}`,
  updates: () => '/updates',
  versions: () => '/updates/versions',
  keptVersions: () => '/updates?versions=open#kept-versions',
  versionAction: (verb: 'free' | 'go-back') => `/updates/versions/${verb}`,
  /** With all guests or nodes of a site selected. */
  /** `all`: the table of `cluster` in which every row is selected. */
  updatesAt: (where: {
    all?: 'guests' | 'nodes'
    cluster?: string
    site?: string
    page?: number
    from?: number
  }) => {
    const given = Object.entries(where).filter(([, value]) => value !== undefined)
    const query = given.map(([name, value]) => `${name}=${part(String(value))}`).join('&')
    return query ? `/updates?${query}` : '/updates'
  },
  updatesOf: (what: 'guests' | 'nodes' | 'schedule' | 'probations' | 'holds') => `/updates/${what}`,
  drills: () => '/drills',
  runbooks: () => '/runbooks',
  runbook: (name: string) => `/runbooks/${part(name)}`,
  jobs: () => '/jobs',
  job: (id: Id, as?: 'txt' | 'json') => `/jobs/${id}${as ? `.${as}` : ''}`,
  jobLive: (id: Id) => `/jobs/${id}/live`,
  jobAction: (id: Id, action: 'cancel' | 'retry' | 'skip' | 'follow-up' | 'undo') =>
    `/jobs/${id}/${action}`,
  projects: (query?: Query) => asked('/projects', query),
  projectRegistry: () => '/projects/registry.json',
  contextFiles: () => '/projects/context',
  projectScan: () => '/projects/scan',
  project: (id: Id) => `/projects/${id}`,
  projectEnvironment: (id: Id) => `/projects/${id}/environment`,
  environments: () => '/environments',
  environment: (name: string) => `/environments/${part(name)}`,
  environmentAction: (name: string, action: EnvironmentAction) =>
    `/environments/${part(name)}/${action}`,
  environmentService: (name: string, service: string, next?: string) =>
    asked(`/environments/${part(name)}/services/${part(service)}`, { next }),
  environmentFile: (name: string) => `/environments/${part(name)}/file`,
  environmentFileAction: (name: string, action: 'check' | 'rename' | 'delete') =>
    `/environments/${part(name)}/file/${action}`,
  guestComparison: (vmid: number | string, query: { with?: string; span?: string } = {}) =>
    asked(`/guests/${part(String(vmid))}/compare`, query),
  guestUnitRestart: (vmid: number | string) => `/guests/${part(String(vmid))}/units/restart`,
  guestDocker: (vmid: number | string) => `/guests/${part(String(vmid))}/docker`,
  guestLog: (vmid: number | string, query: { lines?: string } = {}) =>
    asked(`/guests/${part(String(vmid))}/log`, query),
  guestDockerLog: (vmid: number | string, query: { container?: string } = {}) =>
    asked(`/guests/${part(String(vmid))}/docker/log`, query),
  guestsTogetherReview: () => '/guests/bulk/review',
  guestsTogether: () => '/guests/bulk',
  nodeAction: (name: string, verb: 'reboot' | 'shutdown') => `/nodes/${part(name)}/${verb}`,
  powerStatus: (as: 'txt' | 'json') => `/power/status.${as}`,
  search: (q?: string) => asked('/search', { q }),
  help: () => '/help',
  /** `page`: `install` for docs/install.md, `reference-zfs` for docs/reference/zfs.md. */
  manual: (page: string, section?: string) => `/help/${page}${section ? `#${section}` : ''}`,
  tour: (step = 1, page = '/') => asked(page, { tour: step }),
  costs: () => '/costs',
  wakeNode: (name: string) => `/power/wake/${part(name)}`,
  wakeAll: (site?: string) => asked('/power/wake/all', { site }),
  look: () => '/look',
  chat: (query?: Query) => asked('/chat', query),
  /** The newest conversation, or the list if there is none. */
  lastConversation: () => '/chat/last',
  conversation: (id: Id, query?: Query) => asked(`/chat/${id}`, query),
  conversationAction: (id: Id, action: 'name' | 'delete') => `/chat/${id}/${action}`,
  conversationSummary: (id: Id) => `/chat/${id}/summary`,
  conversationFile: (id: Id) => `/chat/${id}/conversation.md`,
  conversationLive: (id: Id, as?: 'text' | 'json' | 'html') => asked(`/chat/${id}/live`, { as }),
  turnStop: (id: Id, turn: number | ':turn') => `/chat/${id}/turns/${turn}/stop`,
  voice: (part: 'speech' | 'transcript' | 'headline') => `/voice/${part}`,
  memory: (query?: Query) => asked('/memory', query),
  memoryFile: (as: 'md' | 'txt' | 'json', query?: Query) => asked(`/memory.${as}`, query),
  memoryEntry: (id: Id) => `/memory/${id}`,
  memoryAction: (id: Id, action: 'pin' | 'verify' | 'forget' | 'restore') =>
    `/memory/${id}/${action}`,
  /** `at` is the target of a terminal: `node/pve`, `guest/303`; redirects to an open one. */
  terminals: (at?: string) => asked('/terminals', { at }),
  terminal: (id: string, mode?: 'watch') => asked(`/terminals/${part(id)}`, { mode }),
  terminalText: (id: string) => `/terminals/${part(id)}.txt`,
  terminalScreen: (id: string) => `/terminals/${part(id)}/screen`,
  terminalLive: (id: string) => `/terminals/${part(id)}/live`,
  terminalTicket: (id: string) => `/terminals/${part(id)}/ticket`,
  terminalName: (id: string) => `/terminals/${part(id)}/name`,
  terminalEnd: (id: string) => `/terminals/${part(id)}/end`,
  terminalSocket: (id: string) => `/ws/terminal/${part(id)}`,
  console: (vmid: number | string) => `/guests/${part(String(vmid))}/console`,
  consoleTicket: (vmid: number | string) => `/guests/${part(String(vmid))}/console/ticket`,
  consoleSocket: (vmid: number | string) => `/ws/console/${part(String(vmid))}`,
  tmuxInstall: () => '/terminals/tmux',
  statusPage: () => '/wall/status',
  wall: (name?: WallPanelName) => (name ? `/wall/${name}` : '/wall'),
  /** The stream for the script of the wall. */
  wallStream: (name?: WallPanelName) => `/live?panels=${name ? `wall-${name}` : 'wall'}&as=wall`,
  live: (names?: readonly string[], since?: string, site?: string) =>
    names
      ? `/live?panels=${names.join()}${since ? `&since=${since}` : ''}${site ? `&site=${part(site)}` : ''}`
      : '/live',
  login: (next?: string) => (next ? `/login?next=${part(next)}` : '/login'),
  /** The second factor, after the password. */
  secondStep: () => '/login/second',
  passkeyLogin: () => '/login/passkey',
  passkeyLoginOptions: () => '/login/passkey/options',
  providerLogin: () => '/login/provider',
  /** Providers know this address as redirect URI. */
  providerAnswer: () => '/login/provider/answer',
  logout: () => '/logout',
  welcome: (code?: string) => (code ? `/welcome?code=${part(code)}` : '/welcome'),
  setup: (stage?: string) => (stage ? `/setup/${part(stage)}` : '/setup'),
  settings: () => '/settings',
  password: () => '/settings/password',
  loginSettings: () => '/settings/login',
  loginSetting: (
    what: 'password' | 'app' | 'app/confirm' | 'codes' | 'second-passkey' | 'provider',
  ) => `/settings/login/${what}`,
  passkeys: () => '/settings/login/passkeys',
  passkey: (id: string) => `/settings/login/passkeys/${part(id)}`,
  passkeyOptions: () => '/settings/login/passkey-options',
  session: (id: string) => `/settings/sessions/${part(id)}`,
  otherSessions: () => '/settings/sessions/others',
  tokens: () => '/settings/tokens',
  token: (id: string) => `/settings/tokens/${part(id)}`,
  wallKeys: () => '/settings/wall-keys',
  wallKey: (id: string) => `/settings/wall-keys/${part(id)}`,
  alerts: () => '/settings/alerts',
  alertChannel: (id: Id) => `/settings/alerts/${id}`,
  alertTest: (id: Id) => `/settings/alerts/${id}/test`,
  alertPairing: (id: Id) => `/settings/alerts/${id}/pair`,
  alertUnpairing: (id: Id) => `/settings/alerts/${id}/unpair`,
  alertRemoval: (id: Id) => `/settings/alerts/${id}/remove`,
  schedule: () => '/settings/schedule',
  snapshots: () => '/snapshots',
  deleteSnapshot: (vmid: string) => `/snapshots/${part(vmid)}/delete`,
  extras: () => '/settings/https#part-extras',
  alertTopics: () => '/settings/alerts/topics',
  alertQuiet: () => '/settings/alerts/quiet-hours',
  appearance: () => '/settings/appearance',
  hosts: () => '/settings/names',
  hostRemoval: () => '/settings/names/remove',
  https: () => '/settings/https',
  httpsAction: (what: 'authority' | 'renew') => `/settings/https/${what}`,
  /** Helps a device to trust Jarvis' own certificate. */
  trust: () => '/trust',
  trustCheck: () => '/trust/check',
  authorityFile: (as: 'crt' | 'mobileconfig') => `/trust/jarvis.${as}`,
  sites: () => '/settings/sites',
  removeSite: (site: string) => `/settings/sites/${part(site)}/remove`,
  renewSite: (site: string) => `/setup/address?renew=${part(site)}`,
  sshSettings: () => '/settings/ssh',
  sshTest: () => '/settings/ssh/test',
  modelSettings: () => '/settings/models',
  modelTest: () => '/settings/models/test',
  modelDisconnect: (kind: string) => `/settings/models/${part(kind)}/disconnect`,
  secrets: () => '/settings/secrets',
  secret: (name: string) => `/settings/secrets/${part(name)}`,
  /** Keys that the viewer's account made. */
  ownKeys: () => '/settings/own-keys',
  users: () => '/settings/users',
  user: (id: Id) => `/settings/users/${id}`,
  userAction: (id: Id, action: 'role' | 'remove' | 'confirm' | 'refuse') =>
    `/settings/users/${id}/${action}`,
  invitations: () => '/settings/invitations',
  withdrawInvitation: (id: string) => `/settings/invitations/${part(id)}`,
  invitation: (code?: string) => (code ? `/invitation?code=${part(code)}` : '/invitation'),
  machines: () => '/settings/automation',
  machinesAction: (
    what:
      | 'level'
      | 'away'
      | 'reading'
      | 'night'
      | 'limits'
      | 'raises'
      | 'exceptions'
      | 'repairs'
      | 'mend',
  ) => `/settings/automation/${what}`,
  /** Its row on the page Automation. */
  repair: (name: string) =>
    `${asked('/settings/automation', { repair: name })}#repair-${part(name)}`,
  repairs: () => '/settings/automation#repairs-title',
  exception: (id: string) => `/settings/automation/exceptions/${part(id)}`,
  override: (id: string) => `/settings/automation/raises/${part(id)}`,
  protection: () => '/settings/protection',
  protectionAction: (what: 'mark' | 'unmark' | 'again') => `/settings/protection/${what}`,
  lab: () => '/lab',
  labScenario: (name: string) => `/lab/scenarios/${part(name)}`,
  panel: (name: PanelName, as?: 'txt' | 'json') => `/f/${name}${as ? `.${as}` : ''}`,
  guestAction: (vmid: number | string, verb: GuestAction | 'unlock') =>
    `/guests/${part(String(vmid))}/${verb}`,
  stop: () => '/stop',
  stopRelease: () => '/stop/release',
  /** In messages: presses STOP without a login, after a confirmation. */
  stopLink: (code?: string) => asked('/stop/link', { code }),
  stopState: () => '/api/stop',
  tools: () => '/api/tools',
  models: () => '/v1/models',
  model: (id: string) => `/v1/models/${part(id)}`,
  completions: () => '/v1/chat/completions',
  execute: () => '/api/tools/execute',
  plan: () => '/api/tools/plan',
  mcp: () => '/mcp',
  action: (id: Id) => `/api/actions/${id}`,
  approvals: (query?: Query) => asked('/approvals', query),
  approvalsAs: (as: 'txt' | 'json') => `/approvals.${as}`,
  approval: (id: Id, as?: 'text') => asked(`/approvals/${id}`, { as }),
  approvalOpen: (id: Id) => `/approvals/${id}/open`,
  approvalApprove: (id: Id) => `/approvals/${id}/approve`,
  approvalConfirm: (id: Id) => `/approvals/${id}/confirm`,
  approvalDeny: (id: Id) => `/approvals/${id}/deny`,
  applications: () => '/api/applications',
  summary: () => '/api/summary',
  state: () => '/api/state',
  events: () => '/api/events',
  openapi: () => '/api/openapi.json',
  health: () => '/healthz',
  ready: () => '/readyz',
  metrics: () => '/metrics',
  asset: (file: string) => `/static/${file}`,
} as const
