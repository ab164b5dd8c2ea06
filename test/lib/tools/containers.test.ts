/** Actions on containers of a Docker host: strict names, and states that are read back. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { call, callAllowed, person } from '../../support/actions.ts'
import { actionRow, openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const containers = suite<{ jarvis: TestJarvis }>('actions on containers')
containers.before.each(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true })
})
containers.after.each((t) => t.jarvis.close())

const on = (jarvis: TestJarvis, tool: string, container: string) =>
  call(jarvis, tool, { host: 'docker', container }, { as: person })
const stateOf = ({ lab }: TestJarvis, name: string) => {
  const { docker } = lab.world
  return docker.stateOf(docker.find(name)!)
}

containers(
  'start, stop and restart are each confirmed by the state of the container',
  async ({ jarvis }) => {
    const name = 'monitoring-grafana-1'
    const started = await on(jarvis, 'docker_start', name)
    assert.is(started.state, 'done', started.text)
    assert.match(started.text, /monitoring-grafana-1 on docker is running/)
    const before = stateOf(jarvis, name).since
    const again = await on(jarvis, 'docker_restart', name)
    assert.is(again.state, 'done', again.text)
    assert.ok(stateOf(jarvis, name).since > before)
    const stopped = await on(jarvis, 'docker_stop', name)
    assert.equal([stopped.state, stopped.data?.state], ['done', 'exited'], stopped.text)
    assert.is(stateOf(jarvis, name).running, false)
  },
)

containers('an action whose result is already in place is not repeated', async ({ jarvis }) => {
  assert.match((await on(jarvis, 'docker_start', 'uptime-kuma')).text, /is already running/)
  assert.match((await on(jarvis, 'docker_stop', 'monitoring-grafana-1')).text, /is not running/)
})

containers(
  'only container names that the host knows reach the command line',
  async ({ jarvis }) => {
    for (const container of [
      '-f',
      '--all',
      'a b',
      'a;reboot',
      '$(id)',
      'a\nb',
      '../x',
      '',
      'x'.repeat(200),
    ])
      for (const tool of ['docker_start', 'docker_stop', 'docker_restart'])
        assert.is((await on(jarvis, tool, container)).error?.kind, 'invalid', container)
    for (const project of ['-f', 'AI', 'a b', 'a;b', '../ai', ''])
      assert.is(
        (await call(jarvis, 'compose_up', { host: 'docker', project })).error?.kind,
        'invalid',
        project,
      )
    const near = await on(jarvis, 'docker_stop', 'uptime-kumma')
    assert.equal([near.error?.kind, near.error?.next], ['not-found', 'Did you mean uptime-kuma?'])
    const host = await call(jarvis, 'docker_stop', { host: 'pve', container: 'uptime-kuma' })
    assert.is(host.error?.kind, 'not-found', 'a node is not a host with containers')
    const project = await call(jarvis, 'compose_up', { host: 'docker', project: 'monitorin' })
    assert.is(project.error?.next, 'Did you mean monitoring?')
  },
)

containers(
  'compose up waits for approval, and the card shows the file and what is running',
  async ({ jarvis }) => {
    const args = { host: 'docker', project: 'monitoring' }
    const { plan } = await jarvis.tools.dryRun({ tool: 'compose_up', args, caller: person })
    assert.equal(plan?.calls, [
      'ssh docker docker compose -p monitoring -f /opt/stacks/monitoring/compose.yaml up -d',
    ])
    assert.match(plan?.before ?? '', /monitoring-grafana-1 exited \(0\)/)
    assert.is((await call(jarvis, 'compose_up', args)).state, 'needs-approval')
    const done = await callAllowed(jarvis, 'compose_up', args)
    assert.is(done.state, 'done', done.text)
    assert.ok(stateOf(jarvis, 'monitoring-grafana-1').running)
  },
)

const planOf = ({ tools }: TestJarvis, project = 'monitoring') =>
  tools.dryRun({ tool: 'compose_up', args: { host: 'docker', project }, caller: person })
const stack = {
  files: ['/opt/stacks/media/compose.yaml', '/opt/stacks/media/gpu.yaml'],
  directory: '/srv/media',
  envFiles: ['/opt/stacks/media/prod.env'],
  variables: [] as string[],
}

containers(
  'compose up gives the files that the project was started with, variables included',
  async ({ jarvis }) => {
    const { stacks } = jarvis.lab.world.docker
    stacks.set('monitoring', { ...stack, variables: ['DB_PASSWORD'] })
    const { plan, whyNot } = await planOf(jarvis)
    assert.equal(
      [plan?.calls, whyNot],
      [
        [
          'ssh docker docker compose -p monitoring --project-directory /srv/media --env-file /opt/stacks/media/prod.env -f /opt/stacks/media/compose.yaml -f /opt/stacks/media/gpu.yaml up -d',
        ],
        undefined,
      ],
    )
    assert.match(plan?.goes ?? '', /^Only a container whose image/)
  },
)

containers(
  'compose up is refused to everybody if a variable would become blank',
  async ({ jarvis }) => {
    // Started as `TAG=2 DB_PASSWORD=… docker compose up`
    const shellVariables = ['TAG', 'DB_PASSWORD']
    jarvis.lab.world.docker.stacks.set('monitoring', { ...stack, shellVariables })
    const why =
      'TAG, DB_PASSWORD would be blank in the new containers of monitoring. Set the variables in /srv/media/.env on docker.'
    assert.is((await planOf(jarvis)).whyNot, why)
    const done = await call(
      jarvis,
      'compose_up',
      { host: 'docker', project: 'monitoring' },
      { as: person },
    )
    assert.equal([done.state, done.error?.message], ['refused', why])
  },
)

containers('compose up is refused if the start cannot be repeated', async ({ jarvis }) => {
  const { docker } = jarvis.lab.world
  for (const [file, why] of [
    ['-', 'unusual path'],
    ['/data/../etc/compose.yaml', 'unusual path'],
    ['', 'none reported'],
  ] as const) {
    docker.stacks.set('monitoring', { ...stack, files: [file] })
    const done = await call(jarvis, 'compose_up', { host: 'docker', project: 'monitoring' })
    assert.match(done.error?.message ?? '', why, file)
  }
})

containers('an unreachable host is reported as such', async ({ jarvis }) => {
  jarvis.lab.scenarios.on('node-down', 'pve', { settled: true })
  const { error } = await on(jarvis, 'docker_stop', 'uptime-kuma')
  assert.match(error?.message ?? '', /docker/)
  assert.match(error?.kind ?? '', /unreachable|timeout/)
})

containers(
  'after a server crash during a restart the state of the container is checked',
  async (t) => {
    const { jarvis } = t
    const asked = on(jarvis, 'docker_stop', 'uptime-kuma')
    await until(() => actionRow(jarvis.db, 1) !== undefined)
    const { lab, folder } = jarvis
    await jarvis.drop()
    await asked.catch(() => undefined)
    const { docker } = lab.world
    docker.stop(docker.find('uptime-kuma')!)
    t.jarvis = await openTestJarvis({ lab, folder, ssh: true })
    await t.jarvis.tools.recover()
    const row = actionRow(t.jarvis.db, 1)
    // The container was found stopped, which is the desired state; who stopped it does not matter.
    assert.is(row?.state, 'done', row?.text ?? '')
  },
)

containers.run()
