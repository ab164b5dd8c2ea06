/** A real OpenID Connect provider on loopback (oidc-provider), and a browser that logs people in there. */
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'

/** Its people, by login, with their groups. Any password is right. */
export type People = Record<string, { name: string; groups: string[] }>

type Options = {
  people: People
  clientSecret: string
  /** The redirect URI; asked at the first request, because the port of a server may not be known before. */
  redirect(): string
}

export type TestProvider = {
  issuer: string
  people: People
  /**
   * Follows the address as a browser does, logs the person in and agrees. Returns the address here to which
   * the provider leads back.
   */
  visit(url: string, login: string): Promise<string>
  close(): Promise<void>
}

/** The package has no types. */
type Package = {
  default: new (issuer: string, configuration: object) => { callback(): RequestListener }
}

export const openProvider = async (options: Options): Promise<TestProvider> => {
  const server = createServer()
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  // Loaded before a browser waits for it, which takes long on a busy machine.
  const { default: Provider } = await quietly<Package>(() => import('oidc-provider' as string))
  let provider: Promise<RequestListener> | undefined
  server.on('request', async (request, response) => {
    provider ??= quietly(async () => new Provider(issuer, settings(options)).callback())
    ;(await provider)(request, response)
  })
  return {
    issuer,
    people: options.people,
    visit: (url, login) => visit(url, login, issuer),
    close: () =>
      new Promise((done) => {
        server.close(() => done())
        server.closeAllConnections()
      }),
  }
}

const settings = ({ people, clientSecret, redirect }: Options) => ({
  clients: [{ client_id: 'jarvis', client_secret: clientSecret, redirect_uris: [redirect()] }],
  claims: { openid: ['sub'], profile: ['preferred_username'], groups: ['groups'] },
  scopes: ['openid', 'profile', 'groups'],
  ttl: { Interaction: 600, Session: 600, Grant: 600, AccessToken: 600, IdToken: 600 },
  pkce: { required: () => true },
  findAccount: (_: unknown, id: string) => ({
    accountId: id,
    claims: () => ({ sub: id, preferred_username: people[id]?.name, groups: people[id]?.groups }),
  }),
})

/** The package warns about Node 20 and about its defaults, which are right for tests. */
const quietly = async <T>(work: () => Promise<T>): Promise<T> => {
  const { info, warn } = console
  Object.assign(console, { info: () => {}, warn: () => {} })
  try {
    return await work()
  } finally {
    Object.assign(console, { info, warn })
  }
}

const visit = async (url: string, login: string, issuer: string): Promise<string> => {
  const jar = new Map<string, string>()
  let next: { url: string; body?: URLSearchParams } = { url }
  for (let step = 0; step < 12; step += 1) {
    if (!next.url.startsWith(issuer)) return next.url
    const response = await fetch(next.url, {
      redirect: 'manual',
      headers: { cookie: [...jar].map(([name, value]) => `${name}=${value}`).join('; ') },
      ...(next.body && { method: 'POST', body: next.body }),
    })
    for (const line of response.headers.getSetCookie()) {
      const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(line) ?? []
      jar.set(name, value)
    }
    next = await afterPage(response, next.url, login)
  }
  throw new Error(`The provider does not lead back: ${next.url}`)
}

/** Follows a redirect, or fills in the form of the page. */
const afterPage = async (response: Response, url: string, login: string) => {
  const location = response.headers.get('location')
  if (location) return { url: new URL(location, url).href }
  const page = await response.text()
  const prompt = /name="prompt" value="(\w+)"/.exec(page)?.[1]
  const action = /<form[^>]* action="([^"]+)"/.exec(page)?.[1]
  if (!prompt || !action)
    throw new Error(`${response.status} at the provider: ${page.slice(0, 500)}`)
  const body = new URLSearchParams({ prompt, login, password: 'any' })
  return { url: new URL(action, url).href, body }
}
