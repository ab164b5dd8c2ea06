/** The part of a new channel in which its owner subscribes to the topic that Jarvis has generated. */
import { html } from 'hono/html'
import type { Subscription } from '../../lib/incidents/alerts/types.ts'
import type { QrCode } from '../../lib/safety/accounts/factors/qr-code.ts'
import { qrDrawing } from '../account/qr-drawing.ts'
import type { Html } from '../layout.ts'

export type ShownSubscription = Subscription & { qr: QrCode }

export const subscriptionPart = ({ link, topic, qr }: ShownSubscription): Html =>
  html`${qrDrawing(qr, 'QR code of the link below')}<p class="note">Install the ntfy app. On Android, scan this code or <a href="${link}">open the app</a>. On an iPhone, subscribe to this topic in the app:</p>
<p><code>${topic}</code></p><p class="note">Anybody who knows the topic can read your alerts, so Jarvis shows it only for half an hour.</p>`
