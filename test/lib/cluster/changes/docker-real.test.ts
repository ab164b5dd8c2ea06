/** Which paths a survey follows for a container under real Docker and Compose. */
import * as assert from 'uvu/assert'
import { chooseRoots } from '../../../../lib/cluster/changes/services/roots.ts'
import { runOn } from '../../../../lib/cluster/machine.ts'
import { FIND_FILES_PATIENTLY } from '../../../support/patient-survey.ts'
import { noDocker, startDocker } from '../../../support/real-docker.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding('the paths of a real container', noDocker())

const PROJECT = `publish app true; mkdir -p /var/log/p/sub /var/log/shared /run/films /run/other; cd /var/log/p
printf 'FAR=/var/log/shared\\nNEAR=./sub\\n' >stack.env; touch plain prod ../shared/a sub/b own /run/other/file
mkdir /run/disk; mount -t tmpfs none /run/disk
cat >compose.yaml <<'END'
services:
  web:
    image: 127.0.0.1:5001/app
    container_name: web
    network_mode: none
    volumes: [/run/films:/films, /run/other/file:/file, /run/disk:/disk]
    env_file: [plain, "\${FAR}/a", $NEAR/b, "\${STAGE:-prod}", $OF_SHELL]
END
OF_SHELL=own docker compose --env-file stack.env create`

test('Compose fills in the path of an env_file, and a mounted folder in /run is followed', async () => {
  const docker = await startDocker()
  try {
    await docker.sh(PROJECT)
    const call = { script: FIND_FILES_PATIENTLY, args: ['container:web'], timeoutMs: 60_000 }
    const { stdout } = await runOn(docker.site.ssh, docker.ref, call)
    const paths = chooseRoots(stdout, 'app', []).map(({ path }) => path)
    assert.equal(paths.filter((path) => !/compose|\.env$/.test(path)).sort(), [
      '/run/films',
      '/var/log/p/plain',
      '/var/log/p/prod',
      '/var/log/p/sub/b',
      '/var/log/shared/a',
    ])
  } finally {
    await docker.close()
  }
})

test.run()
