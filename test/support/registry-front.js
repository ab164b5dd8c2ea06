/** Passes requests to the real registry and logs them, unless the file `fault` names a fault. */
import { readFileSync } from 'node:fs'
import { createServer, request } from 'node:http'

const LOGIN = `Basic ${Buffer.from('owner:se"cr\\et: 1').toString('base64')}`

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
  if (fault === 'down') return asked.socket.destroy()
  if (fault === 'rate-limit' && url.includes('/manifests/'))
    return refuse(429, 'TOOMANYREQUESTS', 'You have reached your pull rate limit.')
  if (fault === 'login' && headers.authorization !== LOGIN)
    return refuse(401, 'UNAUTHORIZED', 'authentication required')
  const passed = request({ host: '127.0.0.1', port: 5000, method, path: url, headers }, (real) =>
    real.pipe(answer.writeHead(real.statusCode, real.headers)),
  )
  asked.pipe(passed)
}).listen(5001, '127.0.0.1')
