/** A proxy in Docker names its upstreams as Compose does. */
import * as assert from 'uvu/assert'
import { findProxySite } from '../../../../lib/incidents/diagnosis/evidence/proxy-site.ts'
import { suite } from '../../../support/uvu.ts'

const test = suite('the containers behind a proxy')

const owner = { kind: 'container', name: 'wiki-caddy-1' }
const state = { owner, check: { http: 'https://wiki.lan/', guest: 302, port: 443 } }
const find = (host, ...names) => {
  const containers = [owner.name, ...names].map((name) => ({
    name,
    member: { project: name.split('-')[0] },
  }))
  const { application, upstream } = findProxySite(state, {
    snapshot: { guests: [], nodes: [] },
    checks: [],
    insideOf: () => ({ containers, ports: [{ port: 443, owner }] }),
    virtualHostsOf: () => [{ name: 'wiki.lan', ports: [443], upstream: { host, port: 80 } }],
  })
  return [application?.service.name, upstream?.host]
}

test("the exact name comes first, and then the proxy's own project", () => {
  assert.equal(find('server', 'authentik-server-1', 'server'), ['server', 'server'])
  assert.equal(find('app', 'blog-app-1', 'wiki-app-1'), ['wiki-app-1', 'app'])
})

test('an upstream that fits no container, or several, counts as unknown', () => {
  assert.equal(find('immich-server', 'immich_server'), [undefined, undefined])
  assert.equal(find('app', 'blog-app-1', 'shop-app-1'), [undefined, undefined])
})

test.run()
