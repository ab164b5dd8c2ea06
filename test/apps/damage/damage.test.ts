/** The drawing of faults for `--damage`, and its commands in a real shell. */
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stringify } from 'yaml'
import { seeded } from '../../../lab/world/random.ts'
import { parseFault } from '../fault-files.ts'
import { readGuests } from '../guest-files.ts'
import { readApplications } from './applications.ts'
import { drawFault, listFileDamages, writePrelude } from './draw.ts'
import { planSlots } from './make-faults.ts'
import { listOpened } from './survey.ts'

const damage = suite('damage')
const guests = readGuests([join(process.cwd(), 'test/apps/guests')])
const applications = readApplications(guests)
const redis = applications.find(({ name }) => name === 'redis')

damage('a third of the faults is in the running state, and a quarter is on the node', () => {
  const slots = planSlots(applications, 7, 60)
  assert.is(slots.filter(({ hitsState }) => hitsState).length, 20)
  assert.is(slots.filter(({ application }) => application.guest === 'node').length, 15)
  assert.is(new Set(slots.map(({ application }) => application)).size, applications.length)
  assert.not.equal(slots, planSlots(applications, 8, 60))
})

damage('a seed gives the same fault again, with commands that bash can read', () => {
  for (const [seed, application] of applications.entries())
    for (const hitsState of [false, true]) {
      const draw = () => drawFault(application, ["/opt/it's here/a b"], hitsState, seeded(seed))
      assert.equal(draw(), draw())
      const [{ run }] = parseFault('drawn', stringify(draw()), guests).break
      execFileSync('bash', ['-n'], { input: run })
    }
})

damage('each damage of a file does what its title says, and data is never lost', () => {
  const outcomes = (isData) => {
    const top = fs.mkdtempSync(join(tmpdir(), 'damage-'))
    const [folder, old] = [join(top, "it's é"), join(top, "it's é.old")]
    const application = { ...redis, data: isData ? [top] : [] }
    const all = listFileDamages(application, join(folder, 'a b')).map(({ run }) => {
      fs.mkdirSync(folder, { mode: 0o700 })
      fs.writeFileSync(join(folder, 'a b'), 'Plum jam', { mode: 0o600 })
      execFileSync('bash', ['-ec', `${writePrelude(application, 0)}\n${run}`])
      const place = fs.existsSync(old) ? old : folder
      const isClosed = (path) => (fs.statSync(path).mode & 0o777) === 0
      const said = [place === old && 'moved', isClosed(place) && 'closed folder']
      fs.chmodSync(place, 0o700)
      for (const name of fs.readdirSync(place))
        said.push(isClosed(join(place, name)) && 'closed', `${fs.statSync(join(place, name)).size}`)
      fs.rmSync(place, { recursive: true })
      return said.filter(Boolean).join(' ')
    })
    fs.rmdirSync(top)
    return all
  }
  assert.equal(outcomes(true), ['closed 8', 'closed folder 8', 'moved 8'])
  assert.equal(outcomes(false).slice(3), ['', '0', '4'])
})

damage('the trace gives the whole path of each file that was opened or run', () => {
  const hex = (text) => Buffer.from(text).toString('hex').replace(/../g, '\\x$&')
  const trace = [
    `71 execve("${hex('/usr/bin/rackup')}", ["${hex('rackup')}"], 0x55 /* 9 vars */) = 0`,
    `71 openat(AT_FDCWD<${hex('/opt/café')}>, "${hex('./settings.json')}", O_RDONLY) = 5<${hex('/x')}>`,
    `71 openat(4<${hex('/opt')}>, "${hex('/etc/a "b"')}", O_RDONLY) = 5<${hex('/y')}>`,
    `71 openat(AT_FDCWD<${hex('/')}>, "${hex('/proc/self/maps')}", O_RDONLY) = 5<${hex('/z')}>`,
  ].join('\n')
  assert.equal(listOpened(trace), ['/etc/a "b"', '/opt/café/settings.json', '/usr/bin/rackup'])
})

damage.run()
