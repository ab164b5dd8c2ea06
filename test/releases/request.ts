/** Sends requests to a running Jarvis of any release. The recorder and the tests share it. */

/** What the release gave out; worthless outside its recorded data. */
export type Access = { cookie: string; token: string; wallKey: string }

export type Product = Pick<Access, 'cookie' | 'token'> & { url: string }

/** `alice POST /chat {"text":"hello"}`, or with `token`. A body is sent as a form. */
export const request = (product: Product, line: string): Promise<Response> => {
  const [, who, method = '', path = '', json] = /^(\w+) (\w+) (\S+) ?(.+)?$/.exec(line) ?? []
  const { url, cookie, token } = product
  const isJson = /^\/(api|v1)\//.test(path)
  return fetch(url + path, {
    method,
    redirect: 'manual',
    headers: {
      accept: 'application/json',
      ...(isJson && { 'content-type': 'application/json' }),
      ...(who === 'alice' ? { cookie, origin: url } : { authorization: `Bearer ${token}` }),
    },
    ...(json && { body: isJson ? json : new URLSearchParams(JSON.parse(json)) }),
  })
}
