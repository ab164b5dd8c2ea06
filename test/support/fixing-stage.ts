/** An outage of Home Assistant that a script can end, and a paid model that gives the listed answers. */
import * as assert from 'uvu/assert'
import { minutes } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { alice as account } from './cast.ts'
import { openChecked } from './checked-stage.ts'
import { approveIn } from './people-on-stage.ts'

export const CONFIG = '/etc/homeassistant/configuration.yaml'
export const STATE = '/var/lib/homeassistant/state.db'
export const CURE = {
  purpose: 'Correct the option.',
  script: `sed -i s/timeuot/timeout/ ${CONFIG}`,
  keep: ['/etc/homeassistant'],
}

export const runs = (args) => ({
  calls: [{ name: 'guest_script', args: { purpose: 'Try it.', ...args } }],
})
export const reports = (args = {}) => ({
  calls: [
    { name: 'report', args: { diagnosis: 'An option is misspelt.', evidence: [1], ...args } },
  ],
})

const isOfOutage = ({ body }) => JSON.stringify(body.messages).includes('The failing service is')

export const openFixing = async (open, answers = [], options = {}) => {
  const asked = []
  const model = (request) => {
    if (!isOfOutage(request)) return reports()
    if (request.face === 'llama') return { status: 500 }
    const answer = answers[asked.push(request) - 1] ?? reports()
    return typeof answer === 'function' ? answer(request) : answer
  }
  const checked = await openChecked((usual) => open({ ...usual, model, ...options }), ['home'], {
    level: 3,
  })
  const { stage, alice } = checked
  const until = async (isReached, ms = minutes(30)) =>
    assert.ok(await stage.pass(ms, isReached), `${isReached}`)
  const t = {
    ...checked,
    asked,
    until,
    incident: 0,
    textOf: (path) => stage.world.guest(303).data.files[path].text,
    newest: () => stage.investigations.of(t.incident, { kind: 'person', scope: 'admin' }),
    scripts: () => stage.jobs.list({ kind: 'change-revert' }).reverse(),
    permit: (guest = '303', browser = alice) =>
      browser.post(paths.modelPermissions(), { guest, password: account.password }),
    async breakIt() {
      stage.scenarios.on('config-typo', '303')
      await until(() => checked.outages().length > 0)
      t.incident = checked.outages()[0].incident
    },
    awaitModel: () => until(() => t.newest()?.job.endedAt),
    /** Returns the card. */
    async approve(pressed) {
      const url = pressed.headers.get('location')
      assert.match(
        url ?? (await pressed.text()).split('<main')[1]?.replace(/<[^>]*>|\n/g, ''),
        '/approvals/',
      )
      const card = await alice.read(url.replace(/\/open$/, ''))
      await approveIn(stage, alice, Number(/\d+/.exec(url)[0]))
      return card
    },
  }
  return t
}
