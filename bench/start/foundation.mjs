// What Jarvis stands on, without any code of its own: Hono, libSQL, TLS and time zones.
import { createSecureContext } from 'node:tls'
import { serve } from '@hono/node-server'
import { Hono } from 'hono'
import Database from 'libsql'

new Database(':memory:').prepare('select 1').all()
createSecureContext({ ca: [] })
new Intl.DateTimeFormat().format()
const { fetch } = new Hono().get('/healthz', (c) => c.text('ok'))
serve({ fetch, port: Number(process.argv[2]), hostname: '127.0.0.1' })
