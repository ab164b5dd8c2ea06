import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { listPasswords, maskPasswords } from '../../../../lib/base/mask/repeated.ts'
import { maskedDifference } from '../../../../lib/cluster/changes/difference.ts'

const mask = (content: string, line: string): string =>
  maskPasswords(line, listPasswords({ path: '/etc/shop/shop.conf', content }))

for (const setting of [
  'requirepass Plum7+Jam',
  '  - DB_PASSWORD=Plum7+Jam',
  '{"apiKey": "Plum7+Jam", "port": 80}',
  "define( 'DB_PASSWORD', 'Plum7+Jam' );",
  "$conf['secret'] = 'Plum7+Jam';",
  '<Token>Plum7+Jam</Token>',
  'url: postgres://shop:Plum7+Jam@db/shop',
])
  test(`the password of ${setting} is masked without its name`, () => {
    assert.is(mask(setting, 'error near "Plum7+Jam"'), 'error near "***"')
  })

test('paths, addresses and switches stay readable', () => {
  const content =
    'password shop\nssl_key /etc/shop/tls\nproxy_pass http://app;\nauth true\nauth = file'
  const line = '/etc/shop/tls http://app true: No such file or directory'
  assert.is(mask(content, line), line)
})

test('a difference hides hashes and keys that have no name', () => {
  const added = [
    'alice:$2y$10$N9qo.8uLOickgx2Z/MRZoMye',
    'peer xTIBA5rboUvnH4htodjb6e697QjLERt1NAB4mZqp8Dg=',
  ]
  const shown = maskedDifference('/etc/shop/shop.conf', 'port 80', added.join('\n'))
  assert.equal(shown, ['- port 80', '+ alice:***', '+ peer ***'])
})

test.run()
