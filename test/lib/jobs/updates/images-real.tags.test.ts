/** Version tags and the way back to old images, with real Docker. The tests build on each other. */
import * as assert from 'uvu/assert'
import { newRunName } from '../../../../lib/jobs/steps/detached.ts'
import { pullImages, recreate, recreationBy } from '../../../../lib/jobs/updates/images/images.ts'
import { readImages } from '../../../../lib/jobs/updates/images/look.ts'
import { recreateOld } from '../../../../lib/jobs/updates/images/old-images.ts'
import { readTags } from '../../../../lib/jobs/updates/images/tag-look.ts'
import { loneStep } from '../../../support/job-step.ts'
import { noDocker, startDocker } from '../../../support/real-docker.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const real = suiteNeeding('version tags with real Docker', noDocker())
const APP = '127.0.0.1:5001/app'

let docker: Awaited<ReturnType<typeof startDocker>>
const read = () => readImages(docker.site, docker.ref, 'it')
const running = () => docker.sh('docker exec shop-web-1 busybox cut -d ";" -f 1 /start')
const proven = async () => {}
const update = async (step = loneStep(), run = newRunName()) => {
  const packages = await pullImages(docker.site, loneStep(), docker.ref, 'it')
  assert.is(await recreate(docker.site, step, docker.ref, { run, packages }, proven), undefined)
  return packages
}

real.before(async () => {
  docker = await startDocker()
  await docker.sh(`for tag in 1.0.0 1.1.0 2.0.0; do publish app:$tag ": $tag"; done
mkdir shop; cd shop; printf '%s\\n' PASSWORD=1.0.0 APP_VERSION=1.0.0 >.env
printf '%s\\n' services: '  web:' '    image: ${APP}:$APP_VERSION' '    network_mode: none' '    env_file: .env' >compose.yaml
docker compose up -d`)
})
real.after(() => docker.close())

real(
  'the newer tags and the line are named, also among 10,000, but not at a rate limit',
  async () => {
    const { versioned } = await read()
    const ask = async (fault) => {
      await docker.sh(`echo ${fault} >fault`)
      return (await readTags(docker.site, docker.ref, versioned))[0]
    }
    assert.is((await ask('many-tags')).newer.tag, '1.9.999')
    assert.match((await ask('rate-limit')).whyUnknown, 'limits requests')
    assert.match((await ask('login')).whyUnknown, 'only after a login')
    const { newer, changes } = await ask('')
    assert.equal(newer, { tag: '2.0.0', isMajor: true, minorTag: '1.1.0' })
    assert.equal(changes, [
      { file: `${docker.home}/shop/.env`, line: 2, text: 'APP_VERSION=1.1.0' },
    ])
  },
)

real('a changed tag is applied, but no other edit with it', async () => {
  await docker.sh('sed -i s/1.0.0/1.1.0/ shop/.env')
  assert.match((await read()).left[0].text, 'has other settings than its files give')
  await docker.sh('sed -i 1s/1.1.0/1.0.0/ shop/.env')
  assert.is((await update())[0].replaces, `${APP}:1.0.0`)
  assert.is(await running(), ': 1.1.0')
})

real(
  'in the guest of Jarvis a project goes back to its old image, and its own is left alone',
  async () => {
    docker.site.runsIn = () => true
    await docker.sh('publish app:1.1.0 exit')
    const [run, saved] = [newRunName(), {}]
    const packages = await update(
      { ...loneStep(), save: (data) => Object.assign(saved, data) },
      run,
    )
    const undone = { run, packages, ...recreationBy({ savedBy: () => saved }, '') }
    assert.is(await recreateOld(docker.site, loneStep(), docker.ref, undone, proven), undefined)
    assert.is(await running(), ': 1.1.0')
    await docker.sh('docker rename shop-web-1 jarvis')
    const { waiting, left } = await read()
    assert.equal([waiting, left[0].reason], [[], 'needed'])
  },
)

real.run()
