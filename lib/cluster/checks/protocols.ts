/** The first step of each protocol, for a check and for the question from inside its guest. Bytes are Latin-1 text. Pure. */
// biome-ignore-all lint/suspicious/noControlCharactersInRegex: These protocols are binary.

import type { Protocol } from '../../base/config/checks.ts'
import type { ServiceOwner } from '../inside/types.ts'

/**
 * A refused login counts as `ready`. A server that is `barred` turns the address away before any login.
 * A Redis that is `locked` tells nothing more without its password. With `foreign`, the answer is not of this protocol.
 */
export type Readiness =
  | 'ready'
  | 'barred'
  | 'locked'
  | 'out-of-memory'
  | 'cannot-save'
  | 'refuses-writes'
  | 'starting'
  | 'full'
  | 'unavailable'
  | 'foreign'

/** Perl runs these patterns too, so they have no flags. They are tried on all that has been received. */
export type Dialogue = {
  opening: string
  /** The first reply whose pattern matches is sent, and no other after it. */
  replies: [RegExp, string][]
  ends: RegExp
  judge(received: string): Readiness
}

export const MOST_BYTES = 4096

const buildMysqlPacket = (sequence: number, body: string): string =>
  String.fromCharCode(body.length, 0, 0, sequence) + body

/** The flags are LONG_PASSWORD, PROTOCOL_41, SECURE_CONNECTION, PLUGIN_AUTH and perhaps SSL. */
const buildMysqlFlags = (isSecure: boolean): string =>
  `\x01${isSecure ? '\x8a' : '\x82'}\x08\0\0\0\0\x01\x21${'\0'.repeat(23)}`

export const MYSQL_TLS_REQUEST = buildMysqlPacket(1, buildMysqlFlags(true))

const judgeMysql = (received: string): Readiness => {
  if (!/^.\0\0[\0\x01][\n\xff]/s.test(received)) return 'foreign'
  const error = /\0\0[\0-\x05]\xff(..)/s.exec(received)?.[1]
  const code = error && Buffer.from(error, 'latin1').readUInt16LE()
  // These are ER_HOST_IS_BLOCKED and ER_HOST_NOT_PRIVILEGED.
  if (code === 1129 || code === 1130) return 'barred'
  // These are ER_CON_COUNT_ERROR, ER_CANT_CREATE_THREAD and ER_SERVER_SHUTDOWN.
  if (code === 1040 || code === 1135) return 'full'
  return code === 1053 ? 'unavailable' : 'ready'
}

/** The login has no user name, because the filter mysqld-auth of fail2ban matches only lines with one. */
export const buildMysqlLogin = (isSecure: boolean): Dialogue => {
  const first = isSecure ? 2 : 1
  return {
    opening: buildMysqlPacket(first, `${buildMysqlFlags(isSecure)}\0\0mysql_native_password\0`),
    replies: [
      [/\0\0[\x02\x03]\xfeclient_ed25519/, buildMysqlPacket(first + 2, '\0'.repeat(64))],
      [/\0\0[\x02\x03]\xfe\w+\0/, buildMysqlPacket(first + 2, '')],
      // A server that lets anybody in gets COM_QUIT.
      [/\x07\0\0[\x02\x03]\0\0\0/, buildMysqlPacket(0, '\x01')],
    ],
    // The server hangs up after a refusal, so only a further packet after the reply has to end the wait.
    ends: /\0\0[\x02\x03]\xfe\w+\0[\s\S]*\0\0[\x04\x05][\s\S]{3}/,
    judge: judgeMysql,
  }
}

const mysql = buildMysqlLogin(false)

/** PostgreSQL logs nothing about a client that leaves when it is asked for a password. */
const postgres: Dialogue = {
  opening: '\0\0\0\x27\0\x03\0\0user\0jarvis\0database\0postgres\0\0',
  replies: [[/Z\0\0\0\x05I/, 'X\0\0\0\x04']],
  ends: /^[^RE]|^R[\s\S]{7}[^\0]|\0C\w{5}\0(?:[^\0]+\0)*\0|Z\0\0\0\x05I/,
  judge(received) {
    if (!/^[RE]\0\0/.test(received)) return 'foreign'
    // These codes are cannot_connect_now and too_many_connections.
    if (received.includes('\0C57P03\0')) return 'starting'
    if (received.includes('\0C53300\0')) return 'full'
    if (received.includes('\0C28000\0') && received.includes('pg_hba.conf')) return 'barred'
    return /\0C(?:5[38]|XX)\w{3}\0/.test(received) ? 'unavailable' : 'ready'
  },
}

/** These answers come from a replica, another shard, an ACL or a server that lacks the command, so they are intended. */
const INTENDED_REFUSAL = /^-(?:READONLY|MOVED|ASK|NOPERM|WRONGTYPE|ERR unknown command)/

/**
 * A Redis that refuses writes may still answer PING. SETRANGE with an empty value passes all tests
 * for a write, and neither creates nor changes a key (redis, t_string.c, `setrangeCommand`).
 */
export const REDIS_WRITE = ['SETRANGE', 'jarvis:check', '0', '']

const encodeRedis = (words: string[]): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`

const redis: Dialogue = {
  opening: encodeRedis(['PING']),
  replies: [[/^\+PONG\r\n/, encodeRedis(REDIS_WRITE)]],
  ends: /^(?!\+PONG\r)[^\n]*\n|\n[^\n]*\n/,
  judge(received) {
    const hasPong = received.startsWith('+PONG')
    const answer = received.replace(/^\+PONG\r\n/, '')
    if (answer.startsWith('-DENIED')) return 'barred'
    if (answer.startsWith('-NOAUTH')) return 'locked'
    if (answer.startsWith('-OOM')) return 'out-of-memory'
    if (answer.startsWith('-MISCONF')) return 'cannot-save'
    if (answer.startsWith('-LOADING')) return 'starting'
    if (answer.startsWith('-ERR max number of clients')) return 'full'
    if (/^-(?:BUSY|MASTERDOWN|CLUSTERDOWN)/.test(answer)) return 'unavailable'
    if (!hasPong) return /^-[A-Z]+ /.test(answer) ? 'ready' : 'foreign'
    return answer.startsWith('-') && !INTENDED_REFUSAL.test(answer) ? 'refuses-writes' : 'ready'
  },
}

/** MQTT 3.1.1, 3.1 and 3.2. Without a client ID, the check can never take over the session of another client. */
const mqtt: Dialogue = {
  opening: '\x10\x0c\0\x04MQTT\x04\x02\0\x3c\0\0',
  replies: [[/^\x20\x02\0\0/, '\xe0\0']],
  ends: /^[\s\S]{4}/,
  judge(received) {
    if (!/^\x20\x02../s.test(received)) return 'foreign'
    return received[3] === '\x03' ? 'unavailable' : 'ready'
  },
}

/** Mail servers punish a client that speaks first, or that leaves without a word. */
const greeting: Dialogue = {
  opening: '',
  replies: [
    [/(?:^|\n)220 [^\n]*\n|^\+OK[^\n]*\n/, 'QUIT\r\n'],
    [/^\* OK[^\n]*\n/, 'a LOGOUT\r\n'],
  ],
  ends: /(?:^|\n)(?!\d{3}-)[^\n]*\n/,
  judge: (received) => (/^(?:4\d\d[ -]|\* BYE|-ERR)/.test(received) ? 'unavailable' : 'ready'),
}

export const DIALOGUES: Record<Protocol, Dialogue> = { redis, mqtt, mysql, postgres, greeting }

const SERVERS: { protocol: Protocol; ports: number[]; names: RegExp }[] = [
  { protocol: 'redis', ports: [6379], names: /redis|valkey|keydb/i },
  { protocol: 'mqtt', ports: [1883], names: /mosquitto|emqx|nanomq|(?<![a-z\d])mqtt/i },
  { protocol: 'mysql', ports: [3306], names: /mysql|mariadb|percona/i },
  { protocol: 'postgres', ports: [5432], names: /postgres(?!t)|postgis|pgvector|timescale/i },
  { protocol: 'greeting', ports: [21, 25, 110, 143, 587], names: /postfix|exim|dovecot|ftpd/i },
]
/** These ports begin with TLS, and carry mail, files, LDAP, DNS or MQTT. */
export const TLS_PORTS = [465, 636, 853, 990, 993, 995, 8883]
/** The others belong to the replication of Galera and Redis. */
const OTHER_PORTS = [...TLS_PORTS, 4444, 4567, 4568, 16_379]
const COMPANION = /exporter|admin|commander|insight|explorer/i

export const guessProtocol = (
  port: number,
  owner: ServiceOwner['name'] = '',
): Protocol | undefined => {
  const byPort = SERVERS.find(({ ports }) => ports.includes(port))
  if (byPort || OTHER_PORTS.includes(port) || COMPANION.test(owner)) return byPort?.protocol
  return SERVERS.find(({ names }) => names.test(owner))?.protocol
}
