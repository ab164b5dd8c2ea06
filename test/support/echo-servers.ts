/** Services on loopback that refuse every request and repeat its secrets in their error. */
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { SMTPServer } from 'smtp-server'
import { createCertificates } from '../../lab/proxmox/certificates.ts'

export const openEchoServers = async () => {
  /** What was repeated, and the bodies of the requests. */
  const echoes: string[] = []
  const bodies: string[] = []
  const refuse: RequestListener = async (request, response) => {
    const json = { 'content-type': 'application/json' }
    if (request.url!.endsWith('/openid-configuration'))
      return response
        .writeHead(200, json)
        .end(JSON.stringify({ issuer: url, authorization_endpoint: url, token_endpoint: url }))
    if (request.url === '/health') return response.end()
    const body = await text(request)
    const { authorization = '' } = request.headers
    const key = request.headers['x-api-key'] ?? request.headers['x-gotify-key']
    // Without the names of headers, by which a pattern would find them.
    const credential = authorization.replace(/^\w+ |^PVE.*=/, '')
    const decoded = authorization.startsWith('Basic ') ? atob(credential) : ''
    const topic = /"topic":"([^"]*)"/.exec(body)?.[1]
    const pushover = /"token":"(\w*)","user":"(\w*)"/.exec(body)?.slice(1) ?? []
    const message = [topic, ...pushover, key, decoded, request.url, credential]
      .filter(Boolean)
      .join(' ')
    echoes.push(message)
    bodies.push(body)
    const error = body.includes('grant_type') ? 'invalid_request' : { message }
    response
      .writeHead(400, json)
      .end(JSON.stringify({ message, error, error_description: message, errors: [{ message }] }))
  }
  const { ca, nodes } = createCertificates([{ name: 'echo', ip: '127.0.0.1' }], Date.now())
  const smtp = new SMTPServer({
    allowInsecureAuth: true,
    disableReverseLookup: true,
    disabledCommands: ['STARTTLS'],
    onAuth({ username, password }, _, done) {
      echoes.push(`${password} ${btoa(`\0${username}\0${password}`)}`)
      done(new Error(echoes.at(-1)))
    },
  })
  const servers = [createServer(refuse), createSecureServer(nodes.get('echo')!, refuse)]
  const [http, https, mail] = await Promise.all(
    [...servers, smtp.server].map(async (server) => {
      await once(server.listen(0, '127.0.0.1'), 'listening')
      return `127.0.0.1:${(server.address() as AddressInfo).port}`
    }),
  )
  const url: string = `http://${http}`
  return {
    url,
    /** Host and port; the certificate is from `ca`. */
    secure: https!,
    ca,
    mail: mail!,
    echoes,
    bodies,
    async close() {
      for (const server of servers) server.close().closeAllConnections()
      await new Promise<void>((done) => smtp.close(done))
    },
  }
}
export type EchoServers = Awaited<ReturnType<typeof openEchoServers>>
