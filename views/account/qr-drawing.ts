import { html } from 'hono/html'
import type { QrCode } from '../../lib/safety/accounts/factors/qr-code.ts'
import type { Html } from '../layout.ts'

/** Modules of white that readers need around a QR code (ISO 18004). */
const MARGIN = 4

/** Black on white in every theme; `label` is for screen readers. */
export const qrDrawing = ({ size, path }: QrCode, label: string): Html => {
  const width = size + 2 * MARGIN
  return html`<svg class="qr" viewBox="${`${-MARGIN} ${-MARGIN} ${width} ${width}`}" role="img" aria-label="${label}"><path d="${path}"/></svg>`
}
