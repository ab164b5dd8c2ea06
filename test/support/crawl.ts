/** Finds the pages of the demo by following its links. */
import { minutes } from '../../lib/base/clock.ts'
import { allRoutes } from '../../routes/index.ts'
import type { CheckedDemo } from './checked-demo.ts'

/** `kind` is the path of its route, such as `/guests/:vmid`. */
export type FoundPage = { kind: string; url: URL; html: string }

const patterns = (await allRoutes())
  .filter(({ method }) => [method].flat().includes('get'))
  .map(({ path }) => ({ path, shape: new RegExp(`^${path.replace(/:\w+(\{.*\})?/g, '[^/]+')}$`) }))

const kindOf = (url: URL) => patterns.find(({ shape }) => shape.test(url.pathname))?.path

/** A form that only loads a page counts as a link. */
export const linksIn = (page: string): string[] =>
  [
    ...page.matchAll(/<a\s[^>]*?href="([^"]+)"|<form\s[^>]*?method="get"[^>]*?action="([^"]+)"/g),
  ].map(([, href, action]) => (href ?? action)!.replaceAll('&amp;', '&'))

/** Lets the clock run until the answer has come. */
export const requestPage = async (
  demo: CheckedDemo,
  url: URL,
  headers: Record<string, string>,
): Promise<Response> => {
  let answer: Response | undefined
  const asked = demo.website().site.request(url, { headers: { accept: 'text/html', ...headers } })
  void Promise.resolve(asked).then((got) => (answer = got))
  await demo.pass(minutes(1), () => answer)
  return answer!
}

/** Follows the links from the dashboard as an admin. `visits`: how many links of that kind came before. */
export const crawlPages = async (
  demo: CheckedDemo,
  mayRead: (url: URL, kind: string | undefined, visits: number) => boolean,
): Promise<FoundPage[]> => {
  const cookie = `jv_session=${demo.session()}`
  const queue = new Set([`${demo.url}/`])
  const visits = new Map<string | undefined, number>()
  const found: FoundPage[] = []
  for (const address of queue) {
    const url = new URL(address)
    const kind = kindOf(url)
    const before = visits.get(kind) ?? 0
    visits.set(kind, before + 1)
    if (!mayRead(url, kind, before)) continue
    const answer = await requestPage(demo, url, { cookie })
    const location = answer.headers.get('location')
    const isPage = answer.ok && answer.headers.get('content-type')?.startsWith('text/html')
    const html = (isPage ? await answer.text() : await answer.body?.cancel()) ?? ''
    if (html.startsWith('<!doctype html>')) found.push({ kind: kind ?? url.pathname, url, html })
    for (const link of location ? [location] : linksIn(html)) {
      const next = new URL(link, url)
      if (next.origin === url.origin) queue.add(next.origin + next.pathname + next.search)
    }
  }
  return found
}
