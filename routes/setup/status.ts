/** The set-up page of a connected cluster: connections and checks. */

import { join } from 'node:path'
import { readMigrations } from '../../lib/base/db/migrate.ts'
import { paths } from '../../lib/base/urls.ts'
import { levels } from '../../lib/safety/levels.ts'
import { newestBackup, runChecks, runtime } from '../../lib/startup/setup/doctor/doctor.ts'
import { checksPage, connectionPage } from '../../views/setup/status.ts'
import type { AppContext } from '../context.ts'
import { type Ctx, formOf, sendPage, sendUndeclaredJson, varies } from '../http/respond.ts'
import { briefSafety } from '../safety/status.ts'

/** `GET /setup` if a cluster is connected. Changes nothing. */
export const showConnection = (c: Ctx, app: AppContext) => {
  const { cluster, clusters, file } = app.config
  if (clusters.some(({ id }) => id !== undefined)) return c.redirect(paths.sites(), 303)
  return sendPage(
    c,
    app,
    connectionPage({
      file,
      name: app.cluster.snapshot().cluster.name,
      nodes: (cluster?.nodes ?? []).map((n) => ({ ...n, mac: n.mac ?? app.macOf?.(n.name) })),
      ca: cluster?.ca !== undefined,
      tokens: (cluster?.tokens ?? []).map(({ id, roles }) => ({ id, roles })),
    }),
  )
}

/**
 * `GET /setup/checks`: the report of `jarvis doctor`. It reads from every node, so it may take
 * seconds.
 */
export const showChecks = async (c: Ctx, app: AppContext) => {
  const { config, clock, auditLog } = app
  const findings = await runChecks({
    config: () => config,
    clock,
    runtime: runtime(),
    server: async () => ({ pid: process.pid, safety: briefSafety(app) }),
    safety: async () => undefined,
    levels,
    newest: readMigrations(join(config.root, 'migrations')).length,
    verifyAuditLog: async () => (await auditLog.check(c.get('caller')?.name ?? 'somebody')).verdict,
    lastBackup: async () => newestBackup(auditLog),
  })
  varies(c)
  if (formOf(c) !== 'html') return sendUndeclaredJson(c, { findings })
  return sendPage(c, app, checksPage(findings))
}
