/** The shell functions around a script, with real files, real SQLite and real processes. */
import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import Database from 'libsql'
import * as assert from 'uvu/assert'
import { COMPARE_FILES, LIST_FILES } from '../../../../lib/jobs/trials/script/file-scripts.ts'
import { KEEP_FOLDERS, PUT_BACK } from '../../../../lib/jobs/trials/script/folder-scripts.ts'
import { RUN_SCRIPT } from '../../../../lib/jobs/trials/script/process-scripts.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding(
  'a script in a real shell',
  process.platform !== 'linux' && 'It needs Linux.',
)

const createDatabase = (path, rows) => {
  const db = new Database(path)
  db.exec(`create table notes (text); insert into notes values ${Array(rows).fill("('Quince')")}`)
  db.close()
}

/** The guest is one folder, and has neither Docker nor systemd. */
const inGuest = (work) => async () => {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'guest')))
  const sh = async (commands) => {
    const script = `exec 2>/dev/null; folder=${home}/kept/1-job-1 dir=${home}/kept name=$$; app=${home}/app
refuse() { echo "refused $1"; exit; }
docker() { return 1; }; systemctl() { return 1; }
${[KEEP_FOLDERS, PUT_BACK, LIST_FILES, COMPARE_FILES, RUN_SCRIPT].join('\n')}
list_mounts() { cat ${home}/mounts; }
find_files() { find "$app" "$@"; echo whole; }
${commands}`
    return (await promisify(execFile)('sh', ['-c', script], { cwd: home })).stdout
  }
  const keep = async (paths) => {
    const output = await sh(`keep_folders ${paths}; list_files ${paths}`)
    const [list, copies] = ['list', 'copies'].map(
      (word) => new RegExp(`^${word} (\\w+)`, 'm').exec(output)[1],
    )
    return {
      copies,
      compare: async () => (await sh(`compare_files ${list} ${copies}`)).replaceAll(home, ''),
    }
  }
  try {
    await sh(`mkdir -p $app/data/index $app/plugins/maps; cd $app; seq 400 >data/flows.json; seq 90 >data/index/0007.ldb
head -c 81920 /dev/zero >data/index/core; echo 1 >data/state; seq 9000 >data/app.log; echo code >plugins/maps/main.php; seq 50 >plugins/maps/readme.txt
echo "mount $app/data" >../mounts`)
    createDatabase(`${home}/app/data/notes.db`, 200)
    await work({ home, sh, keep })
  } finally {
    rmSync(home, { recursive: true, force: true })
  }
}

const CHANGES = [
  ['a state file and a log are deleted', 'rm data/state data/app.log', undefined],
  [
    'an index is rewritten under a new number',
    'mv data/index/0007.ldb data/index/0012.ldb',
    undefined,
  ],
  [
    'a crash writes a new core',
    'head -c 81920 /dev/zero >dump; mv dump data/index/core',
    undefined,
  ],
  ['a plugin is moved aside', 'mv plugins/maps plugins/maps.off', undefined],
  ['the flows are moved aside', 'mv data/flows.json data/flows.json.broken', 'kept /app/data'],
  ['the flows are emptied', "echo '[]' >data/flows.json", 'kept /app/data'],
  ['the database is made anew', 'mv data/notes.db data/old.db', 'kept /app/data'],
  ['no container mounts the data', ': >../mounts', 'unmounted /app/data'],
]

for (const [what, commands, lost] of CHANGES)
  test(
    `${lost ? 'data is lost' : 'no data is lost'} if ${what}`,
    inGuest(async ({ home, sh, keep }) => {
      const { compare } = await keep('$app/data $app/plugins/maps')
      await sh(`cd $app; ${commands}`)
      if (!existsSync(`${home}/app/data/notes.db`)) createDatabase(`${home}/app/data/notes.db`, 1)
      assert.is(/^lost (.*)/m.exec(await compare())?.[1], lost)
    }),
  )

test(
  'a database server may delete its small files, but not the tables of one database',
  inGuest(async ({ sh, keep }) => {
    await sh(`cd $app; mkdir -p server/base/1 server/base/5; seq 900 >server/pgstat.stat
for table in 1/1 1/2 1/3 1/4 1/5 1/6 5/1 5/2; do head -c 8192 /dev/zero >server/base/$table; done`)
    const { compare } = await keep('$app/server')
    await sh('rm $app/server/pgstat.stat')
    assert.not.match(await compare(), 'lost')
    await sh('rm -r $app/server/base/5')
    assert.match(await compare(), 'lost kept /app/server/base/5')
  }),
)

test(
  'the report names what was deleted or has shrunk, and a loss outside the kept folders',
  inGuest(async ({ sh, keep }) => {
    const { compare } = await keep('$app/plugins')
    await sh('cd $app; rm data/notes.db; seq 399 >data/flows.json')
    const output = await compare()
    for (const line of [
      /^total compared 1$/m,
      /^lost bare \/app\/data$/m,
      /^deleted \d+ 1 \/app\/data\/notes.db$/m,
      /^shrunk 4 1 .*flows/m,
    ])
      assert.match(output, line)
  }),
)

test(
  'folders, files and their modes come back, and what they replace is set aside',
  inGuest(async ({ home, sh, keep }) => {
    const paths = '$app/data $app/plugins/maps/main.php $app/new'
    const describe = "cd $app; find . -printf '%p %m\\n' -type f -exec cksum {} ';' | sort"
    await sh('chmod 750 $app/data')
    const before = await sh(describe)
    const { copies } = await keep(paths)
    await sh(
      'cd $app; rm -r data; mkdir data new; echo fresh >data/.hidden; echo other >plugins/maps/main.php',
    )
    assert.is(await sh(`put_back ${copies} '' ${paths}`), '')
    assert.is(await sh(describe), before)
    assert.is(readFileSync(`${home}/kept/1-job-1/folders/replaced/1/.hidden`, 'utf8'), 'fresh\n')
  }),
)

test(
  'copies that were touched do not come back, and a lack of room is refused',
  inGuest(async ({ sh, keep }) => {
    const { copies, compare } = await keep('$app/data')
    await sh('rm $folder/folders/kept/1/flows.json')
    assert.match(await compare(), 'tampered')
    assert.is(await sh(`put_back ${copies} '' $app/data`), 'refused copies-gone\n')
    assert.is(await sh('read_free() { echo 9000; }; keep_folders $app/data'), 'refused no-room\n')
  }),
)

test(
  'folders stay if a writer does not stop, or if its stop would delete its container',
  inGuest(async ({ home, sh, keep }) => {
    const { copies } = await keep('$app/data')
    const putBack = (standIns) =>
      sh(`control() { echo "$1" >>${home}/calls; }; ${standIns}
put_back ${copies} container:app $app/data; echo swapped`)
    assert.is(await putBack('docker() { echo true; }'), 'refused temporary\n')
    assert.not.ok(existsSync(`${home}/calls`))
    const writer = 'list_writers() { echo container:app 1; }'
    assert.is(await putBack(writer), 'refused still-writes\n')
    assert.is(readFileSync(`${home}/calls`, 'utf8'), 'stop\nstart\n')
    assert.is(await putBack(':'), 'swapped\n')
  }),
)

test(
  'a script that is ended while it is being started does not begin',
  inGuest(async ({ home, sh }) => {
    await sh(`mkdir -p $folder; echo 'touch ${home}/began' >$folder/script.waiting
mkfifo() { end_script && command mkfifo "$@"; }
run_script 60`)
    assert.equal(
      ['kept/1-job-1/pipe', 'began'].map((path) => existsSync(`${home}/${path}`)),
      [true, false],
    )
  }),
)

test(
  'a script runs once, keeps the end of a flood, and leaves no process behind',
  inGuest(async ({ home, sh }) => {
    const run = async (script, seconds) => {
      const output =
        await sh(`rm -rf $folder; mkdir -p $folder; echo '${script}' >$folder/script.waiting
run_script ${seconds}; (run_script ${seconds})`)
      const [, code, text] =
        /^code (\w+)\noutput (.*)\nrefused script-gone\n$/.exec(output) ??
        assert.unreachable(output)
      return { code, text: Buffer.from(text, 'base64').toString() }
    }
    const flood = await run('yes | head -c 30000000; echo last; false; echo never', 60)
    assert.equal([flood.code, flood.text.length, flood.text.slice(-5)], ['1', 8000, 'last\n'])
    const loop = 'while :; do read -r line <&3; done'
    const hang = await run(
      `mkfifo ${home}/idle; exec 3<>${home}/idle; trap "" TERM; setsid sh -c "${loop}" & echo $!; ${loop}`,
      1,
    )
    assert.is(hang.code, 'late')
    assert.not.match(await sh(`cat /proc/${hang.text.trim()}/stat || :`), /\) [^Z]/)
  }),
)

test.run()
