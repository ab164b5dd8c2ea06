/** How a compose project is started again, from what real versions of Docker and Compose print. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AppError } from '../../../lib/base/errors.ts'
import { composeWords } from '../../../lib/cluster/inside/compose.ts'
import { changeOf, findProject } from '../../../lib/tools/containers/compose-project.ts'
import type { ToolContext } from '../../../lib/tools/define-tool.ts'

type Labels = Record<string, string>
type Said = { stdout?: string; stderr?: string; code?: number }

const project = 'media'
const labelled = (service: string, more: Labels = {}): Labels => ({
  'com.docker.compose.project': project,
  'com.docker.compose.service': service,
  'com.docker.compose.config-hash': `hash-of-${service}`,
  ...Object.fromEntries(
    Object.entries({
      config_files: '/opt/media/compose.yaml',
      working_dir: '/opt/media',
      ...more,
    }).map(([key, value]) => [
      key.includes('.') ? key : `com.docker.compose.project.${key}`,
      value,
    ]),
  ),
})

/** A host with these containers, and an answer for `docker compose … config`. */
const hostWith = (all: Labels[], config: Said = {}) => {
  const asked: string[] = []
  const answer = (words: string): Said => {
    if (words.includes(' ps '))
      return {
        stdout: all
          .map((labels, i) =>
            JSON.stringify({
              ID: `${i}`.repeat(12),
              Names: `media-${i}`,
              State: 'running',
              Status: 'Up 2 days',
              Labels: Object.entries(labels)
                .map(([k, v]) => `${k}=${v}`)
                .join(','),
            }),
          )
          .join('\n'),
      }
    if (words.includes(' inspect ')) return { stdout: all.map((l) => JSON.stringify(l)).join('\n') }
    return config
  }
  const exec = async (_host: string, words: string[]) => {
    asked.push(words.join(' '))
    const { stdout = '', stderr = '', code = 0 } = answer(`${words.join(' ')} `)
    return { stdout, stderr, code, lost: false, timedOut: false }
  }
  return { context: { ssh: { exec } } as unknown as ToolContext, asked }
}
const wordsFor = async (...all: Labels[]) =>
  composeWords(await findProject(hostWith(all).context, 'nas', project)).join(' ')
const refusal = async (...all: Labels[]): Promise<string> => {
  try {
    return await wordsFor(...all)
  } catch (error) {
    if (error instanceof AppError) return error.message
    throw error
  }
}

const compose = suite('compose projects')

compose('files, folder and variables are those of the first start', async () => {
  assert.is(await wordsFor(labelled('db')), 'compose -p media -f /opt/media/compose.yaml')
  const env = { environment_file: '/opt/media/prod.env,/opt/media/secret.env' }
  assert.is(
    await wordsFor(labelled('db', env)),
    'compose -p media --env-file /opt/media/prod.env --env-file /opt/media/secret.env -f /opt/media/compose.yaml',
  )
  assert.is(
    await wordsFor(
      labelled('db', { working_dir: '/srv', config_files: '/opt/a.yaml,/opt/b.yaml' }),
    ),
    'compose -p media --project-directory /srv -f /opt/a.yaml -f /opt/b.yaml',
  )
  // docker-compose 1.x
  assert.is(
    await wordsFor(
      labelled('db', { config_files: 'docker-compose.yml', environment_file: '.env2' }),
    ),
    'compose -p media --env-file /opt/media/.env2 -f /opt/media/docker-compose.yml',
  )
})

compose('what cannot be repeated is refused with the reason', async () => {
  const other = labelled('web', { environment_file: '/opt/media/test.env' })
  assert.match(await refusal(labelled('db'), other), 'were started with different files')
  const once = { 'com.docker.compose.oneoff': 'True', working_dir: '/root' }
  assert.match(await refusal(labelled('db'), labelled('db', once)), /^compose -p media -f/)
  assert.match(await refusal(labelled('db', { config_files: '-' })), 'unusual path: -')
  assert.match(await refusal(labelled('db', { config_files: '' })), 'none reported')
})

const changeWith = async (config: Said) => {
  const { context } = hostWith([labelled('db'), labelled('web')], config)
  return changeOf(context, 'nas', await findProject(context, 'nas', project))
}
const same = 'db hash-of-db\nweb hash-of-web\n'
const blank = (name: string) =>
  `time="2026-11-20T12:00:00Z" level=warning msg="The \\"${name}\\" variable is not set. Defaulting to a blank string."\n`

compose('containers that would be recreated are named', async () => {
  assert.equal((await changeWith({ stdout: same })).recreated, [])
  const changed = await changeWith({ stdout: 'db hash-of-db\nweb new\nadded 1\n' })
  assert.equal([changed.recreated, changed.whyNot], [['web'], undefined])
})

compose('a blank variable is refused only if it changes something', async () => {
  const always = await changeWith({ stdout: same, stderr: blank('OPTIONAL') })
  assert.is(always.whyNot, undefined)
  const stdout = 'db new\nweb hash-of-web\n'
  for (const stderr of [blank('TAG'), 'The TAG variable is not set. Defaulting to a blank string.'])
    assert.is(
      (await changeWith({ stdout, stderr })).whyNot,
      'TAG would be blank in the new containers of media. Set the variables in /opt/media/.env on nas.',
    )
})

compose('a file that is not on the host is told before anything starts', async () => {
  // Portainer keeps compose files in its own container.
  const stderr = 'open /data/compose/12/docker-compose.yml: no such file or directory\n'
  for (const code of [1, 14])
    assert.match(
      (await changeWith({ stderr, code })).whyNot ?? '',
      'Compose cannot read the configuration of media on nas.',
    )
  const old = "docker: 'compose' is not a docker command.\nSee 'docker --help'\n"
  const error = await changeWith({ stderr: old, code: 1 }).catch((e: unknown) => e)
  assert.match(error instanceof AppError ? error.message : '', 'has no compose plugin')
})

compose.run()
