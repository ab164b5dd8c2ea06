/** The doctor warns where a service can set cookies for Jarvis. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Config } from '../../../../lib/base/config/config.ts'
import { checkServiceDomain } from '../../../../lib/startup/setup/doctor/service-domain.ts'

const domains = suite('the domain of services')
const warns = (server: Partial<Config['server']>) =>
  checkServiceDomain({ server: { hosts: [], ...server } } as Config).length > 0

domains('a shared domain is a warning, a separate one is not', () => {
  const cases = [
    ['https://jarvis.example.com', 'env.jarvis.example.com', true],
    ['http://jarvis.example.com:4000', 'apps.example.com', true],
    ['http://jarvis.home', 'env.jarvis.home', true],
    ['https://jarvis.example.co.uk', 'example.co.uk', true],
    ['https://jarvis.example.co.uk', 'other.co.uk', false],
    ['https://jarvis.example.com', 'example.net', false],
    ['http://jarvis.home', 'env.home', false],
    ['http://192.168.1.10:4000', 'env.home', false],
  ] as const
  assert.equal(
    cases.map(([url, serviceDomain]) => [url, serviceDomain, warns({ url, serviceDomain })]),
    cases,
  )
  assert.ok(warns({ hosts: ['jarvis.example.net'], serviceDomain: 'example.net' }))
  assert.not.ok(warns({ url: 'https://jarvis.example.com' }), 'there are no environments')
})

domains.run()
