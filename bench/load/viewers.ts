/** Requests as open pages send them. The streams end with the server. */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { createGunzip } from 'node:zlib'
import { hudBlocks } from '../../views/cluster/hud.ts'

export const HUD_STREAM = `/live?as=html&panels=sentence,${hudBlocks.join()}`

export const times = <T>(length: number, work: () => Promise<T>): Promise<T[]> =>
  Promise.all(Array.from({ length }, work))

export const createViewers = (url: string, token: string) => {
  const headers = {
    authorization: `Bearer ${token}`,
    accept: 'text/html',
    'x-refetch': '1',
    'accept-encoding': 'gzip, deflate',
  }
  const request = (path: string) =>
    new Promise<IncomingMessage>((resolve, reject) =>
      get(url + path, { headers }, resolve).on('error', reject),
    )
  return {
    /** Throws unless the page is served. */
    async load(path: string) {
      const response = await request(path)
      await once(response.resume(), 'end')
      if (response.statusCode !== 200) throw new Error(`${path}: ${response.statusCode}`)
    },
    /** Resolves when the stream has shown `text`, or was refused. Returns whether it is still open. */
    async follow(path: string, text: string): Promise<() => boolean> {
      const response = await request(path)
      if (response.statusCode !== 200) return () => false
      let seen = ''
      for await (const chunk of response.pipe(createGunzip())) {
        seen = seen.slice(-text.length) + chunk
        if (seen.includes(text)) break
      }
      response
        .unpipe()
        .on('data', () => {})
        .resume()
      return () => !response.closed
    },
  }
}
