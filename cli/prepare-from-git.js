/**
 * Makes `npm install -g GIT_URL` work. npm prepares its temporary clone with a second `npm install`, which
 * inherits `-g`: it installs no packages, and links the clone where the real installation is to go.
 * Plain JavaScript, because no package is installed yet.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, realpathSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'

const { npm_config_global, npm_config_global_prefix, npm_execpath, _PACOTE_NO_PREPARE_ } =
  process.env

if (npm_config_global === 'true' && _PACOTE_NO_PREPARE_) {
  const place = join(String(npm_config_global_prefix), 'lib/node_modules/jarvis')
  if (realpathSync(place) === realpathSync('.')) {
    unlinkSync(place)
    mkdirSync(place)
  }
  const args = ['ci', '--global=false', '--ignore-scripts', '--prefix', process.cwd()]
  execFileSync(process.execPath, [String(npm_execpath), ...args], { stdio: 'inherit' })
}
