/** `/settings/ssh`: creates the SSH key, tests it, and pins the host keys that a person confirms. */

import * as z from 'zod'
import { editConfigFile } from '../../lib/base/config/edit-file.ts'
import { AppError, errorText } from '../../lib/base/errors.ts'
import { refIn } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { createIdentity } from '../../lib/cluster/ssh/identity.ts'
import { checkSsh } from '../../lib/startup/setup/check-ssh.ts'
import { keyFileFrom, keyFor, loginFrom } from '../../lib/startup/setup/ssh-key.ts'
import { toPart } from '../../views/account/parts.ts'
import { type SshPage, sshPage, sshSavedPage } from '../../views/setup/ssh-settings.ts'
import { demandPassword, ownPassword } from '../account/demand-password.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { statusOf } from '../http/errors.ts'
import { maybe } from '../http/fields.ts'
import { known } from '../http/form-errors.ts'
import { type Ctx, sendPage } from '../http/respond.ts'
import { type FormMistake, route } from '../http/route.ts'

const sshForm = () =>
  z
    .object({ user: maybe(64), port: maybe(5), ...ownPassword() })
    .catchall(maybe(100).meta({ description: '`agree.NODE`: the fingerprint of its host key.' }))
type SshForm = z.infer<ReturnType<typeof sshForm>>

const servicesOf = ({ ssh, machines, config }: AppContext) => {
  const named = config.clusters.flatMap(({ id, nodes }) =>
    id === undefined ? [] : nodes.map((node) => ({ ...node, name: refIn(id, node.name) })),
  )
  const nodes = [...(machines.cluster?.nodes ?? []), ...named]
  if (nodes.length > 0) return { ssh, nodes, ...machines.ssh }
  throw new AppError('conflict', 'No cluster is connected yet.')
}

export const sshPart = (c: Ctx, app: AppContext, more: Partial<SshPage> = {}) => {
  const { user = 'root', port = 22 } = app.config.ssh.hosts[0] ?? {}
  const account = c.get('caller')!.name
  return sshPage({ account, hasKey: Boolean(app.hasSshKey), login: { user, port }, ...more })
}

const showForm = (c: Ctx, app: AppContext, more: Partial<SshPage>, error?: AppError) => {
  const page = sshPart(c, app, { fault: error && errorText(error), ...more })
  const status = error ? (statusOf[error.kind] as 422) : 200
  return sendPage(c, app, { ...page, status })
}

const inPerson = {
  scope: 'admin',
  person: 'Only a person connects SSH.',
  types: ['text/html'],
} as const

const again = ({ c, error, typed: { user = '', port = '' } }: FormMistake, app: AppContext) =>
  showForm(c, app, { login: { user, port } }, error)

/** The key in use, or else a new one with the changes that the configuration needs for it. */
const accessFor = async (app: AppContext, form: SshForm) => {
  const { identity } = servicesOf(app)
  if (app.hasSshKey) {
    const keys = await createIdentity(identity).publicKeys()
    return { identity, line: keys.map((key) => `restrict,pty ${key}`).join('\n') }
  }
  const { file } = app.config
  if (!file) throw new AppError('conflict', 'This server has no configuration file.')
  const login = loginFrom(form.user ?? 'root', form.port ?? '22')
  const { keyFile, line } = await keyFor(file, undefined)
  const changes = {
    'ssh.keyFile': keyFileFrom(file, keyFile),
    'ssh.user': login.user,
    'ssh.port': login.port,
  }
  return { identity: { keyFile }, line, login, edit: { file, changes } }
}

/** Addresses come from the configuration alone, and a node's own user or port outranks the form. */
const checkNodes = async (app: AppContext, form: SshForm) => {
  const { ssh, nodes } = servicesOf(app)
  const { identity, login, ...access } = await accessFor(app, form)
  const pinned = new Map(ssh.state().map(({ name, accepted }) => [name, accepted]))
  const checks = nodes.map(({ name, ssh: own }) => {
    const host = { ...ssh.host(name), ...login }
    return checkSsh(
      { ...host, user: own?.user ?? host.user, port: own?.port ?? host.port },
      { identity, clock: app.clock, pinned: pinned.get(name), confirmed: form[`agree.${name}`] },
    )
  })
  return { ...access, ...(login && { login }), checks: await Promise.all(checks) }
}
type Checked = Awaited<ReturnType<typeof checkNodes>>

/** Throws `conflict` and changes nothing if no login works, an action runs, or the file is read-only. */
const save = (c: Ctx, app: AppContext, { checks, edit }: Checked) => {
  if (!checks.some(({ state }) => state === 'works'))
    throw new AppError('conflict', 'The login works on no node, so nothing was saved.')
  if (edit && app.tools.running().length > 0)
    throw new AppError('conflict', 'An action is running, and connecting restarts Jarvis.', {
      next: 'Try again when it has ended.',
    })
  if (edit) editConfigFile(edit.file, edit.changes)
  const confirmed = checks.filter(({ isPinned }) => isPinned === false)
  for (const { node, key } of confirmed)
    servicesOf(app).ssh.accept(node, key!, c.get('caller')!.name)
  const pinned = confirmed.map(({ node, key }) => `${node} ${key?.fingerprint}`).join(', ')
  record(c, app, 'ssh.connect', 'done', { ...edit?.changes, pinned })
}

export const show = route(
  {
    ...inPerson,
    method: 'get',
    path: paths.sshSettings(),
    summary: 'The form that connects SSH.',
    movedTo: toPart('ssh'),
  },
  ({ c }, app) => showForm(c, app, {}),
)

export const test = route(
  {
    ...inPerson,
    method: 'post',
    path: paths.sshTest(),
    summary: 'Creates an SSH key if there is none, reads the host keys, and tests the login.',
    body: sshForm,
    again,
  },
  async ({ c, body }, app) => {
    const checked = await checkNodes(app, body)
    record(c, app, 'ssh.test', 'done', { ...checked.login })
    return showForm(c, app, checked)
  },
)

export const connect = route(
  {
    ...inPerson,
    method: 'post',
    path: paths.sshSettings(),
    summary:
      'Pins the confirmed host keys. A new key goes into the configuration, and Jarvis restarts.',
    body: sshForm,
    outcomes: { 409: 'No login works, an action runs, or the configuration cannot be changed.' },
    again,
  },
  async ({ c, body }, app) => {
    const checked = await checkNodes(app, body)
    const saving = demandPassword(c, app, body.password).then(() => save(c, app, checked))
    const { error } = await known(saving)
    if (error) return showForm(c, app, checked, error)
    if (!checked.edit && app.sites.all.every(({ hasSsh }) => hasSsh))
      return sendPage(c, app, sshSavedPage('pinned'))
    if (!app.restart) return sendPage(c, app, sshSavedPage('needsRestart'))
    app.restart()
    c.header('Refresh', `5; url=${paths.hud()}`)
    return sendPage(c, app, sshSavedPage('restarting'))
  },
)
