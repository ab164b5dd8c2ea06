/**
 * MySQL and MariaDB block a host after `max_connect_errors` unfinished handshakes, but do not count refused logins.
 * So a handshake outlasts its run, and is finished when a frozen server wakes up.
 */
import { once } from 'node:events'
import { createConnection, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { seconds } from '../../../base/clock.ts'
import { buildMysqlLogin, MYSQL_TLS_REQUEST } from '../protocols.ts'
import { type CheckAttempt, contextFor, type Destination } from './connection.ts'
import { converse } from './converse.ts'

/** The queue of a frozen MariaDB holds 80 connections by default, and that of MySQL 151. */
const MOST_UNFINISHED = 300
/** These end with their server, by keep-alive if its host is gone, or when newer ones need the room. */
const unfinished = new Set<Socket>()

/** An error is followed by the end of the connection. In a greeting, this captures the byte with CLIENT_SSL. */
const GREETING = /^.\0\0\0\n[^\0]*\0.{14}(.)/s
const CLIENT_SSL = 0x08

/** Returns all that the server has sent. */
export const greetMysql = async ({ signal }: CheckAttempt, to: Destination): Promise<string> => {
  let socket = createConnection({ host: to.address, port: to.port }).on('error', () => undefined)
  const linger = (): void => {
    const left = socket
    if (left.connecting) left.destroy()
    if (left.destroyed) return
    unfinished.add(left.unref().once('close', () => unfinished.delete(left)))
    if (unfinished.size > MOST_UNFINISHED) [...unfinished].find((one) => !one.destroyed)?.destroy()
  }
  signal.addEventListener('abort', linger, { once: true })
  try {
    await once(socket, 'connect', { signal })
    socket.setKeepAlive(true, seconds(60))
    const greeting = await converse(socket, { opening: '', replies: [], ends: GREETING })
    const flags = GREETING.exec(greeting)?.[1]
    if (!flags) return greeting
    // Under `require_secure_transport`, a login without TLS counts as an unfinished handshake.
    const isSecure = (flags.charCodeAt(0) & CLIENT_SSL) !== 0
    if (isSecure) {
      socket.write(MYSQL_TLS_REQUEST, 'latin1')
      // The login holds no secret, so any certificate will do.
      const secureContext = contextFor({ insecure: true })
      socket = connectTls({ socket, secureContext, rejectUnauthorized: false })
      socket.on('error', () => undefined)
    }
    return greeting + (await converse(socket, buildMysqlLogin(isSecure)))
  } finally {
    socket.destroy()
  }
}
