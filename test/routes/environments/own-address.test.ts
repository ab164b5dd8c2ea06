/** The address of Jarvis that the files of environments can refer to. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { alice, explain, settingsOf } from '../../support/environments.ts'
import { openTestJarvis } from '../../support/test-jarvis.ts'

const ADDRESS = 'https://192.168.1.10:4000'

test('it is the address of alerts, which does not permit a public service', async () => {
  const jarvis = await openTestJarvis({ probes: 'all', ssh: 'real' })
  try {
    jarvis.alerts.start(ADDRESS)
    const environments = jarvis.environments!
    // A simulated container runs nothing, but prints each line that begins with echo.
    const scripts = [{ name: 'tell', run: 'true', env: { TEXT: `\necho at \${JARVIS_URL}` } }]
    const { id } = environments.create(settingsOf('blog', { provision: { scripts } }), alice)
    const job = await jarvis.jobs.ended(id)
    assert.is(job.state, 'done', explain(job))
    assert.match(JSON.stringify(jarvis.db.all('select text from job_log')), `at ${ADDRESS}`)
    const shop = settingsOf('shop', { services: [{ name: 'web', port: 80, expose: 'public' }] })
    assert.match(await environments.plan(shop).then(String, String), 'needs HTTPS')
  } finally {
    await jarvis.close()
  }
})

test.run()
