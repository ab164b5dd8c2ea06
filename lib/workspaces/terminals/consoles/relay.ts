/**
 * Copies a console between a browser and Proxmox. Binary frames carry RFB or terminal bytes. Text
 * frames carry JSON: `ConsoleStatus` to the browser, `{cols, rows}` from it.
 */
import type { Duplex } from 'node:stream'
import type { WebSocket } from 'ws'
import * as z from 'zod'
import { type Clock, seconds } from '../../../base/clock.ts'
import { termproxy } from '../../../cluster/proxmox/console.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'

export type ConsoleEnd = { state: 'off' | 'closed' | 'failed'; message: string }
export type ConsoleStatus = { state: 'open'; password?: string | undefined } | ConsoleEnd

/** termproxy ends a connection that stays silent. */
const PING_MS = seconds(30)

/** Resolves when either side has ended. A slow side pauses the other one. */
export const relay = async (
  browser: WebSocket,
  guest: Duplex,
  { kind, clock }: { kind: GuestRef['kind']; clock: Clock },
): Promise<void> => {
  const forward = (data: Buffer, isBinary: boolean) => {
    // After a logout, a client that ignores the close frame can still send.
    if (browser.readyState !== browser.OPEN) return
    const frame = kind === 'lxc' ? terminalFrame(data, isBinary) : isBinary && data
    if (frame && !guest.write(frame)) browser.pause()
  }
  browser.on('message', forward)
  guest.on('drain', () => browser.resume())
  const stopPings = kind === 'lxc' ? keepAlive(guest, clock) : undefined
  try {
    for await (const chunk of guest) await new Promise((sent) => browser.send(chunk, sent))
  } catch {
    // A broken connection ends the console like a closed one.
  } finally {
    stopPings?.()
    browser.off('message', forward).resume()
  }
}

const terminalFrame = (data: Buffer, isBinary: boolean) => {
  if (isBinary) return termproxy.input(data)
  try {
    const cells = z.int().min(1).max(1000)
    const { cols, rows } = z.object({ cols: cells, rows: cells }).parse(JSON.parse(String(data)))
    return termproxy.resize(cols, rows)
  } catch {
    return undefined
  }
}

const keepAlive = (guest: Duplex, clock: Clock): (() => void) => {
  const ping = () => {
    guest.write(termproxy.ping)
    cancel = clock.after(PING_MS, ping)
  }
  let cancel = clock.after(PING_MS, ping)
  return () => cancel()
}
