/** What the page needs to add the browser that shows it as a channel. */

import { exportsOf } from '../../lib/base/exports-of.ts'
import { PUSH_KEYS } from '../../lib/incidents/alerts/alerts.ts'
import type { PushKeys } from '../../lib/incidents/alerts/types.ts'
import { browserName } from '../../lib/safety/accounts/sessions.ts'
import type { ThisDevice } from '../../views/alerts/this-device.ts'
import type { AppContext } from '../context.ts'
import type { Ctx } from '../http/respond.ts'
import { assetsOf } from '../http/static-files.ts'

/** Browsers treat addresses of the machine itself like https. */
const LOOPBACK = /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])(:\d+)?$/

export const thisDevice = async (c: Ctx, app: AppContext): Promise<ThisDevice> => {
  const { https, host } = c.get('client')
  return {
    name: browserName(c.req.header('user-agent') ?? ''),
    key: https || LOOPBACK.test(host) ? await pushKey(app) : undefined,
    script: assetsOf(app.config.root).url('push.js'),
  }
}

/** The public key of this server, made when somebody first needs it. */
const pushKey = async ({ secrets }: AppContext): Promise<string | undefined> => {
  if (!secrets.has(PUSH_KEYS)) {
    const { generateVAPIDKeys } = exportsOf(await import('web-push'))
    secrets.set(PUSH_KEYS, JSON.stringify(generateVAPIDKeys()), 'Jarvis')
  }
  const stored = secrets.read(PUSH_KEYS, { usedBy: 'Settings, Alerts' })
  return stored === undefined ? undefined : (JSON.parse(stored) as PushKeys).publicKey
}
