/** The configuration of a backup comes back without a loss. */
import * as assert from 'uvu/assert'
import { planConfig } from '../../../../lib/base/db/backup-config.ts'
import { suite } from '../../../support/uvu.ts'

const test = suite('the configuration in a backup')

test('a file in another encoding keeps its bytes, and its secrets come back too', () => {
  const text = '# Büro\nllm:\n  claude:\n    apiKeyFile: /nowhere/key\n'
  const [content, key] = [Buffer.from(text, 'latin1'), Buffer.from('key')]
  const files = [
    { path: '/config/jarvis.yaml', content },
    { path: '/config/llm.claude.apiKeyFile', content: key },
  ]
  assert.equal(planConfig(files, '/nowhere/new/jarvis.yaml', false).writes, [
    { path: '/nowhere/new/secrets/llm-claude-apiKey', content: key },
    { path: '/nowhere/new/jarvis.yaml', content },
  ])
})

test.run()
