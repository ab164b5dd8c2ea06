/** Passes requests to the real registry and logs them, unless the file `fault` names a fault. */
import { readFileSync } from 'node:fs'
import { createServer, request } from 'node:http'

const LOGIN = `Basic ${Buffer.from('owner:se"cr\\et: 1').toString('base64')}`

/** 10,000 tags in ten pages, behind an anonymous token. */
const listManyTags = ({ url, headers }, answer) => {
  if (url.startsWith('/token?')) return answer.end('{"token":"anonymous"}')
  const realm = 'Bearer realm="http://127.0.0.1:5001/token",service="test"'
  if (headers.authorization !== 'Bearer anonymous')
    return answer.writeHead(401, { 'www-authenticate': realm }).end()
  const page = Number(/last=(\d+)/.exec(url)?.[1] ?? 0)
  if (page < 9) answer.setHeader('link', `</v2/app/tags/list?last=${page + 1}&n=1000>; rel="next"`)
  answer.end(JSON.stringify({ tags: Array.from({ length: 1000 }, (_, i) => `1.${page}.${i}`) }))
}

createServer((asked, answer) => {
  const { method, url, headers } = asked
  const fault = readFileSync('fault', { encoding: 'utf8', flag: 'a+' }).trim()
  const refuse = (status, code, message) =>
    answer
      .writeHead(status, {
        'content-type': 'application/json',
        'www-authenticate': 'Basic realm="test"',
      })
      .end(JSON.stringify({ errors: [{ code, message }] }))
  console.log(method, url)
  if (url === '/token') return answer.end('{"token":"anonymous"}')
  if (fault === 'hangs') return
  if (fault === 'many-tags') return listManyTags(asked, answer)
  if (fault === 'down') return asked.socket.destroy()
  if (fault === 'rate-limit' && /\/(manifests|tags)\//.test(url))
    return refuse(429, 'TOOMANYREQUESTS', 'You have reached your pull rate limit.')
  if (fault === 'login' && headers.authorization !== LOGIN)
    return refuse(401, 'UNAUTHORIZED', 'authentication required')
  const passed = request({ host: '127.0.0.1', port: 5000, method, path: url, headers }, (real) =>
    real.pipe(answer.writeHead(real.statusCode, real.headers)),
  )
  asked.pipe(passed)
}).listen(5001, '127.0.0.1')
