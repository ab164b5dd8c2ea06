/** Every page of Jarvis, with the steps that fill it. A test fails if a route is missing here. */
import { LAB_PASSWORD } from '../../lab/proxmox/access.ts'
import { alice } from '../support/cast.ts'
import { go, type Scene, type Screen } from './scene.ts'
import {
  confirmApp,
  converse,
  enter,
  follow,
  LONG_WORD,
  logOut,
  openInvitation,
  openStopLink,
  post,
  press,
  see,
  steps,
  submit,
  wizardStep,
  writeRunbook,
} from './steps.ts'

/** Routes that answer HTML, but no page that a person stays on. */
export const notPages = [
  '/f/:panel',
  // The page of an incident loads these into a panel.
  '/incidents/:id/log',
  '/incidents/:id/prune',
  '/incidents/:id/space',
  '/login/provider/answer',
  '/environments/:name/services/:service',
]

const screen = (name: string, route: string, open: Screen['open'] = route): Screen => ({
  name,
  route,
  open,
})
const plain = (...routes: string[]) =>
  routes.map((route) => screen(route.slice(1).replaceAll('/', '-'), route))

const cluster: Screen[] = [
  screen(
    'lab',
    '/lab',
    steps(post('/lab/scenarios/guest-crashed', { on: '1', target: '302' }), '/lab'),
  ),
  ...plain('/jarvis', '/guests', '/nodes', '/activity', '/help'),
  screen('guest', '/guests/:vmid', '/guests/303'),
  screen('guest-docker', '/guests/:vmid', '/guests/103'),
  screen(
    'guest-docker-log',
    '/guests/:vmid/docker/log',
    '/guests/103/docker/log?container=ai-llama-1',
  ),
  screen('apps', '/apps'),
  screen('app', '/apps/:id', '/apps/303-home-assistant'),
  screen('node-files', '/nodes/:node/files', '/nodes/pve/files'),
  screen('node-file-editor', '/nodes/:node/files/edit', '/nodes/pve/files/edit'),
  screen('file-editor', '/guests/:vmid/files/edit', '/guests/303/files/edit'),
  screen('kept-versions', '/updates', '/updates/versions'),
  screen('guest-files', '/guests/:vmid/files', '/guests/303/files'),
  screen('app-log', '/apps/:id/log', steps('/apps/303-home-assistant/log', see('#app-log li'))),
  screen('guest-log', '/guests/:vmid/log', '/guests/303/log'),
  screen('guest-stopped', '/guests/:vmid', '/guests/100?span=month'),
  screen('guests-compared', '/guests/:vmid/compare', '/guests/303/compare?with=103'),
  screen('node', '/nodes/:node', '/nodes/pve'),
  screen('storage-shared', '/storage/:storage', '/storage/cluster-backup'),
  screen('storage-local', '/storage/:node/:storage', '/storage/Home/local?span=week'),
  ...['incidents', 'jobs', 'approvals', 'tasks', 'events'].map((show) =>
    screen(`activity-${show}`, '/activity', `/activity?show=${show}`),
  ),
  screen('activity-report', '/activity', '/activity?report=open'),
  screen('task', '/tasks/:upid', steps('/activity?show=tasks', follow('/tasks/UPID'))),
  screen('manual', '/help/:page', '/help/checks'),
  screen('more', '/search'),
  screen('search', '/search', '/search?q=home'),
  screen(
    'console-vm',
    '/guests/:vmid/console',
    steps('/guests/103/console', see('#console[data-state=open]')),
  ),
  screen(
    'console-container',
    '/guests/:vmid/console',
    steps('/guests/303/console', see('#console[data-state=open]')),
  ),
  screen(
    'terminal',
    '/terminals/:id',
    steps(submit('/terminals', { target: 'node/pve' }), see('.xterm-rows')),
  ),
  screen('terminal-screen', '/terminals/:id/screen', ({ page }) =>
    go(page, `${page.url()}/screen`),
  ),
  screen(
    'services',
    '/services',
    steps('/services', see('#proposals'), press('Add selected checks'), see('table.checks')),
  ),
  screen(
    'check',
    '/checks/:name',
    steps('/services', ({ page }) => page.click('table.checks tbody th a'), see('#edit')),
  ),
  ...plain('/services/new', '/wall/status'),
  ...plain('/snapshots'),
  ...plain('/backups'),
  screen('guest-backups', '/backups/:vmid', '/backups/302'),
  screen(
    'backup-files',
    '/backup-files/:guest',
    steps(
      '/backups/302',
      follow('/backup-files/'),
      press('root.pxar.didx/'),
      press('etc/'),
      see('text=hostname'),
    ),
  ),
  screen('hud', '/'),
  ...plain('/terminals', '/incidents', '/wall'),
  screen('wall-panel', '/wall/:panel', '/wall/guests'),
  { name: 'no-such-guest', open: ({ page }) => page.goto('/guests/999') },
  { name: 'no-such-page', open: ({ page }) => page.goto('/nothing/here') },
]

const environments: Screen[] = [
  screen('claude-empty', '/claude'),
  screen(
    'environment',
    '/environments/:name',
    steps('/claude', press('Create claude-dev'), see('.new-task')),
  ),
  screen(
    'claude-question',
    '/claude/:id',
    steps(
      press('Limits, model and mode'),
      press('thumbnails'),
      ({ page }) => page.waitForURL(/saved=/),
      press('Start'),
      see('text=Claude wants to run a command'),
    ),
  ),
  screen(
    'claude-done',
    '/claude/:id',
    steps(
      press('Allow'),
      see('text=Claude wants to edit a file'),
      press('Allow'),
      see('text=Tell Claude what to do next'),
    ),
  ),
  screen(
    'claude-changes',
    '/claude/:id/changes',
    steps('/claude/1/changes', press('Side by side'), see('.cm-merge-b')),
  ),
  screen('claude-login', '/claude/login', '/claude/login?environment=claude-dev'),
  ...plain('/claude', '/environments'),
  ...plain('/projects'),
  screen('project', '/projects/:id', '/projects/1'),
  screen('job', '/jobs/:id', '/jobs/1'),
  screen(
    'environment-file',
    '/environments/:name/file',
    steps('/environments/docker-host/file', see('.cm-content')),
  ),
]

const assistant: Screen[] = [
  screen(
    'incident',
    '/incidents/:id',
    steps('/', follow('/incidents/'), press('Investigate'), press('[2]'), see('#reading-2')),
  ),
  {
    name: 'incident-note',
    open: steps(
      '/',
      follow('/incidents/'),
      ({ page }) => page.getByText('Evidence, earlier incidents and notes').click(),
      ({ page }) => page.fill('#kept-note', `The lists were too long: ${LONG_WORD}`),
      press('Save note'),
      see('.kept-note'),
    ),
  },
  screen('conversation', '/chat/:id', converse),
  screen('hud-conversation', '/'),
  { name: 'approval-armed', open: submit('/guests/100/delete') },
  screen('approval', '/approvals/:id', '/approvals/1'),
  screen(
    'memory',
    '/memory',
    steps(
      post('/memory', { tier: 'fact', text: `A plum: ${LONG_WORD}`, about: 'guest/303' }),
      post('/memory', { tier: 'fact', text: 'gone' }),
      '/memory',
      ({ page }) => page.click('li:has-text("gone") >> text="Forget"'),
      see('text="Restore"'),
    ),
  ),
  screen('memory-entry', '/memory/:id', follow('/memory/')),
  screen('memory-search', '/memory', '/memory?q=plum'),
  screen('runbook', '/settings/automation', steps(writeRunbook, '/runbooks/media')),
  ...plain('/updates', '/approvals', '/chat', '/costs', '/audit'),
]

const tabs = 'users sites models https alerts automation'

const settings: Screen[] = [
  ...plain('/settings', ...tabs.split(' ').map((tab) => `/settings/${tab}`)),
  screen('trust', '/trust', async ({ page }) => {
    // This browser lacks the authority, so the page's own check would print an error.
    await page.route('**/trust/check', (check) => check.fulfill({ status: 204 }))
    await go(page, '/trust')
  }),
  ...plain('/setup'),
  screen('setup-checks', '/setup/:stage', '/setup/checks'),
  ...plain('/setup/restore'),
  screen(
    'settings-factors',
    '/settings',
    steps(
      '/settings',
      enter('[action="/settings/login/password"] [name=password]', alice.password),
      see('text=Set up an authenticator app'),
    ),
  ),
  screen('settings-app', '/settings/login/app', press('Set up an authenticator app')),
  { name: 'recovery-codes', open: confirmApp },
  screen('invitation', '/invitation', openInvitation),
  screen('login', '/login', steps(logOut, '/login')),
  screen('login-second', '/login/second', enter('[name=password]', alice.password)),
  screen('stop-link', '/stop/link', openStopLink),
]

const setup: Screen[] = [
  screen('welcome', '/welcome', ({ page, welcomeCode }) =>
    go(page, `/welcome?code=${welcomeCode}`),
  ),
  screen('setup-address', '/setup/:stage', (visit) =>
    steps(post('/welcome', { code: visit.welcomeCode!, ...alice }), '/setup/address')(visit),
  ),
  wizardStep('address', 'plan', ({ lab }) => ({
    address: lab!.nodes[0]!.address,
    sshPort: String(lab!.ssh?.hosts[0]?.port ?? 9),
    'role.operate': 'yes',
    way: 'password',
    password: LAB_PASSWORD,
  })),
]

export const scenes: Scene[] = [
  { name: 'cluster', server: 'demo', screens: cluster },
  { name: 'environments', server: 'demo', screens: environments },
  { name: 'assistant', server: 'connected', screens: assistant },
  { name: 'settings', server: 'connected', screens: settings },
  { name: 'setup', server: 'fresh', screens: setup },
]
