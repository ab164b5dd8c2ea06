/** Jarvis changes a tag in the files of a project, with real Docker. The tests build on each other. */

import * as assert from 'uvu/assert'
import { newRunName } from '../../../../lib/jobs/steps/detached.ts'
import { pullImages, recreate } from '../../../../lib/jobs/updates/images/images.ts'
import { findReleaseNotes, listAsFiled } from '../../../../lib/jobs/updates/images/look.ts'
import { planRetag } from '../../../../lib/jobs/updates/images/retag.ts'
import { writeTags } from '../../../../lib/jobs/updates/images/tag-file.ts'
import { isDatabaseStep } from '../../../../lib/jobs/updates/images/tags.ts'
import { loneStep } from '../../../support/job-step.ts'
import { noDocker, startDocker } from '../../../support/real-docker.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const real = suiteNeeding('a new tag with real Docker', noDocker())
const AT = '127.0.0.1:5001'

let docker: Awaited<ReturnType<typeof startDocker>>
const plan = async (image, tag) => {
  const target = { site: docker.site, ref: docker.ref, label: 'it' }
  const wanted = { image: `${AT}/${image}`, tag }
  return (await planRetag(target, await listAsFiled(target), wanted)).waiting
}
const whyRefused = (image, tag) => plan(image, tag).catch(({ message }) => message)
const install = async (wanted, prove = async () => {}) => {
  const packages = await pullImages(docker.site, loneStep(), docker.ref, 'it', wanted)
  return recreate(docker.site, loneStep(), docker.ref, { run: newRunName(), packages }, prove)
}
const bytesOf = async (file) => Buffer.from(await docker.sh(`base64 ${file}`), 'base64').toString()
const versionIn = (name) => docker.sh(`docker exec ${name} busybox cut -d ";" -f 1 /start`)

const COMPOSE = [
  '# Café 1.0.0',
  'x-base: &base',
  `  image: "${AT}/app:1.0.0" # was 1.0.0`,
  '  network_mode: none',
  'services:',
  '  web: *base',
  '  worker: *base',
].join('\r\n')

real.before(async () => {
  docker = await startDocker()
  await docker.sh(`for tag in 1.0.0 1.10.0; do publish app:$tag ": $tag"; publish ml:$tag ": $tag"; publish server:$tag ": $tag"; done
mkdir shop photos; echo ${Buffer.from(COMPOSE).toString('base64')} | base64 -d >shop/compose.yaml; chmod 640 shop/compose.yaml
(cd shop; docker compose up -d); cd photos; printf '%s\\n' PASSWORD=1.0.0 APP_VERSION=1.0.0 >.env
for name in server ml; do printf '%s\\n' "  $name:" "    image: ${AT}/$name:"'\${APP_VERSION:-1.0.0}' '    network_mode: none'; done | sed '1i services:' >compose.yaml
docker compose up -d`)
})
real.after(() => docker.close())

real(
  'a file stays as it was if it changes after the card, or the update cannot begin',
  async () => {
    const wanted = await plan('app:1.0.0', '1.10.0')
    const refused = await install(wanted, () => Promise.reject(new Error('No snapshot.'))).catch(
      String,
    )
    assert.equal([refused, await bytesOf('shop/compose.yaml')], ['Error: No snapshot.', COMPOSE])
    await docker.sh("sed -i '1s/Caf/Bar/' shop/compose.yaml")
    const { text, isUnchanged } = await install(wanted)
    assert.match(text, 'has been edited since the approval')
    assert.equal([isUnchanged, await versionIn('shop-web-1')], [true, ': 1.0.0'])
    await docker.sh("sed -i '1s/Bar/Caf/' shop/compose.yaml")
  },
)

real('only the bytes of the tag change, also with an anchor, comments and CRLF', async () => {
  const wanted = await plan('app:1.0.0', '1.10.0')
  // The jobs of release 0.4.0 lack these fields.
  delete wanted[0].otherEdits
  delete wanted[0].edit.laterLines
  assert.is(await install(wanted), undefined)
  assert.is(await bytesOf('shop/compose.yaml'), COMPOSE.replace('app:1.0.0', 'app:1.10.0'))
  assert.is(await docker.sh('stat -c %a shop/*'), '640')
  assert.is(await versionIn('shop-worker-1'), ': 1.10.0')
})

real('a file in git, an older tag and a missing one are refused', async () => {
  await docker.sh('mkdir photos/.git; printf "DIRC\\0.env\\0" >photos/.git/index')
  assert.match(await whyRefused('ml:1.0.0', '1.10.0'), 'belongs to git')
  await docker.sh('printf "DIRC\\0compose.yaml\\0" >photos/.git/index')
  assert.match(await whyRefused('ml:1.0.0', '0.9.0'), 'not take 0.9.0 for a newer')
  assert.match(await whyRefused('ml:1.0.0', '1.11.0'), '1.11.0')
})

real('a variable updates all images that it serves', async () => {
  const wanted = await plan('ml:1.0.0', '1.10.0')
  assert.equal(wanted.map(({ name }) => name).sort(), [`${AT}/ml:1.10.0`, `${AT}/server:1.10.0`])
  assert.is(await install(wanted), undefined)
  assert.is(await bytesOf('photos/.env'), 'PASSWORD=1.0.0\nAPP_VERSION=1.10.0\n')
  assert.is(await versionIn('photos-server-1'), ': 1.10.0')
})

const serviceOf = (name: string, image: string): string =>
  `  ${name}:\n    image: ${image}\n    network_mode: none\n`
const filesWith = (tag: string): string[] => [
  [
    'services:\n',
    serviceOf('server', `\${IMAGE:-${AT}/auth}:\${TAG:-${tag}}`),
    serviceOf('proxy', `${AT}/auth-proxy:1.0.0`),
    serviceOf('worker', `${AT}/auth:\${TAG:-${tag}}`),
  ].join(''),
  `services:\n${serviceOf('cron', `${AT}/auth:${tag}`)}`,
  'OTHER_VERSION=1.0.0\n',
]
const FILES = ['auth/compose.yaml', 'auth/compose.override.yaml', 'auth/.env']
const readFiles = () => Promise.all(FILES.map(bytesOf))

real('all lines of an image change together, or none does', async () => {
  const old = filesWith('1.0.0')
  await docker.sh(`for name in shop photos; do (cd $name; docker compose down -t 0); done; mkdir auth
for image in auth:1.0.0 auth:1.10.0 auth-proxy:1.0.0; do publish $image ": $image"; done
${FILES.map((file, i) => `printf %s '${old[i]}' >${file}`).join('\n')}
cd auth; docker compose up -d`)
  const wanted = await plan('auth:1.0.0', '1.10.0')
  const packages = await pullImages(docker.site, loneStep(), docker.ref, 'it', wanted)
  const run = (packages, prove = async () => {}) =>
    recreate(docker.site, loneStep(), docker.ref, { run: newRunName(), packages }, prove)

  await run(packages, () => Promise.reject(new Error('No snapshot.'))).catch(String)
  assert.equal(await readFiles(), old)

  const incomplete = await run([{ ...packages[0], otherEdits: [] }])
  assert.match(incomplete.text, 'the tag of auth-cron-1')
  assert.equal(await readFiles(), old)

  await docker.sh(`echo >>${FILES[1]}`)
  assert.match((await run(packages)).text, /^\S+ has been edited since the approval$/)
  await docker.sh(`truncate -s -1 ${FILES[1]}`)
  assert.equal(await readFiles(), old)

  // Jarvis has died after the first file.
  await writeTags(docker.site, docker.ref, [wanted[0].edit], 'new')
  assert.is(await run(packages), undefined)
  assert.equal(await readFiles(), filesWith('1.10.0'))
  for (const name of ['server', 'worker', 'cron'])
    assert.is(await versionIn(`auth-${name}-1`), ': auth:1.10.0')
})

real('a major step of a database is known', () => {
  const steps = [
    ['postgres:16.4', '17.2'],
    ['ghcr.io/immich-app/postgres:14-vectorchord0.4.3', '15-vectorchord0.4.3'],
    ['mariadb:11.4.2', '11.8.1'],
    ['postgres:16.4', '16.6'],
    ['grafana/grafana:11.0.0', '12.0.0'],
  ]
  assert.equal(
    steps.map(([image, tag]) => isDatabaseStep(image, tag)),
    [true, true, true, false, false],
  )
})

real('only a repository on a known forge becomes a link to release notes', () => {
  const linkOf = (source) =>
    findReleaseNotes({ image: 'a', labels: { 'org.opencontainers.image.source': source } })[0]?.url
  assert.is(linkOf('https://github.com/a/b.js.git'), 'https://github.com/a/b.js/releases')
  assert.equal(['javascript:alert(1)', 'https://example.org/a/b'].map(linkOf), [
    undefined,
    undefined,
  ])
})

real.run()
