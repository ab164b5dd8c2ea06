/** Passwords are masked in the forms in which real programs show them, and ordinary output is unchanged. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { titleOf } from '../../../lib/assistant/chat/text.ts'
import {
  createLineMask,
  openKnownSecrets,
  withoutKnownSecrets,
  withoutSecrets,
} from '../../../lib/base/mask/mask.ts'
import { createCommandPolicy } from '../../../lib/safety/commands/command-policy.ts'
import { missing, suiteNeeding } from '../../support/requirements.ts'

const masks = suite('masking')

/** `§` stands for the password. */
const COMMANDS = [
  'mysql -uroot -p§ -h db',
  "mariadb-dump '-p§' shop",
  'mysqladmin -u root -p§ ping',
  'mongosh -u admin -p § shop',
  'redis-cli -h cache -a § ping',
  'redis-server --requirepass § --port 6379',
  'mosquitto_sub -u ha -P § -t #',
  'ipmitool -I lanplus -U ADMIN -P § chassis status',
  'ldapsearch -D cn=admin -w § -b dc=home',
  'docker login -u me -p § registry.home',
  'sshpass -p § ssh -p 2222 nas',
  'smbclient -U anna%§ //nas/share',
  'mount -t cifs //nas/x /mnt -o username=anna,password=§,vers=3.0',
  'cloudflared tunnel run --token § --no-autoupdate',
  'snmpwalk -v3 -u ro -A § -X § switch',
  'tailscale up --authkey=§',
  'openssl enc -passin pass:§ -in a',
  'java -Dspring.datasource.password=§ -jar app.jar',
  'env PGPASSWORD=§ MYSQL_PWD=§ DB_PASS=§ backup',
  'echo "root:§" | chpasswd',
  'curl https://discord.com/api/webhooks/§',
  'curl -H "X-Api-Key: §" http://sonarr',
  'docker inspect: "Env": ["POSTGRES_PASSWORD=§", "TZ=UTC"]',
  'psql postgres://app:§@db/app',
]
/** The wording is that of the programs' logs and sources. */
const LOGS = [
  '2020-04-20T03:14:46Z 5 [Note] [MY-010454] [Server] A temporary password is generated for root@localhost: §',
  '2024-05-26 07:29:27+00:00 [Note] [Entrypoint]: GENERATED ROOT PASSWORD: §',
  'The WebUI administrator password was not set. A temporary password is provided for this session: §',
  "Set the following 'random' passwords\nubuntu:§\nroot:§\n\nci-info: no keys",
  "[ 612.29] cloud-init[2027]: Set the following 'random' passwords\n[ 612.30] cloud-init[2027]: installer:§",
  // Community scripts, in the log of sudo and in their summary.
  `sudo: root : PWD=/root ; USER=postgres ; COMMAND=/usr/bin/psql -c "CREATE ROLE app WITH LOGIN PASSWORD '§';"`,
  "CREATE USER 'app'@'localhost' IDENTIFIED BY '§';",
  'App Database User: app\nApp Database Password: §\nApp API Key: §\nApp Database Name: app',
]

masks('passwords in command lines and logs, and nothing beside them', () => {
  for (const line of [...COMMANDS, ...LOGS]) {
    const shown = withoutSecrets(line.replaceAll('§', 'Xk7wq2Lm9'))
    assert.is(shown, line.replaceAll('§', '***'))
    assert.is(withoutSecrets(shown), shown, 'a second time changes nothing')
  }
})

masks('generated passwords with signs, and one on a later line', () => {
  for (const line of [LOGS[0]!, LOGS[1]!, COMMANDS[0]!, COMMANDS[5]!, 'Password: §', 'DB_PASS=§ x'])
    assert.is(
      withoutSecrets(line.replace('§', 'D6!h`y*J(O$P<S)q&3;e/7[')),
      line.replace('§', '***'),
    )
  const jenkins = 'Please use the following password to proceed to installation:\n\n§\n\nThis may'
  assert.is(withoutSecrets(jenkins.replace('§', '5f'.repeat(16))), jenkins.replace('§', '***'))
})

masks('ordinary output stays', () => {
  for (const line of [
    "Access denied for user 'root'@'localhost' (using password: YES)",
    'Failed password for invalid user admin from 192.168.1.9 port 50412 ssh2',
    'passwd[812]: pam_unix(passwd:chauthtok): password changed for root',
    'passwd: password updated successfully',
    'passwd:         files systemd',
    'cat: /etc/passwd: Permission denied',
    '/etc/passwd:root:x:0:0:root:/root:/bin/bash',
    'PasswordAuthentication no',
    'systemd-ask-password-wall.path loaded active waiting',
    'systemctl --no-ask-password status pveproxy',
    '  token: 3000',
    'Invalid token: the signature is wrong',
    'mysqld --port=3306 --pid-file=/run/mysqld/mysqld.pid',
    'mysql -u root -p shop',
    'docker run -u 1000:1000 -p 3306:3306 mysql',
    'docker run --name mysql -p3306:3306 mysql',
    'ssh -p 2222 nas; mkdir -p /mnt/x',
    'git@github.com:anna/app.git http://pve:8006/ anna@pve',
    'sk-ssh-ed25519@openssh.com',
  ])
    assert.is(withoutSecrets(line), line)
})

masks('a known secret is found in parts and encoded, until its store is closed', () => {
  const password = 'p@ss "wörd"/+&1'
  const known = openKnownSecrets()
  known.add([
    `http://hook:${encodeURIComponent(password)}@nas/api/Zx81-path?k=Qq77-query`,
    'homeassistant',
  ])
  const forms = [
    password,
    encodeURIComponent(password),
    JSON.stringify(password),
    'Zx81-path',
    'Qq77-query',
  ]
  try {
    for (const form of forms)
      assert.match(withoutKnownSecrets(`got ${form}.`), /^got "?\*\*\*"?\.$/)
    for (const before of ['', 'a:', 'hook:', 'hooks:', 'a']) {
      const encoded = Buffer.from(before + password).toString('base64')
      assert.match(withoutKnownSecrets(encoded), /^.{0,8}\*\*\*.{0,3}$/)
    }
    assert.is(withoutSecrets('homeassistant runs on nas'), 'homeassistant runs on nas')
    assert.is(withoutSecrets('no topic homeassistant', ['homeassistant']), 'no topic ***')
  } finally {
    known.close()
  }
  assert.is(withoutKnownSecrets('Zx81-path'), 'Zx81-path')
})

masks('a secret is not split between two pieces of a log', () => {
  const written: string[] = []
  const mask = createLineMask(['abc'], (text) => void written.push(text))
  for (const piece of ['got a', 'bc\nDatabase Pass', 'word: Xk7wq2Lm9']) mask.add(piece)
  mask.end()
  assert.equal(written, ['got ***\n', 'Database Password: ***'])
})

masks('text crafted against the patterns takes no more than linear time', () => {
  const pieces = [
    'token',
    'a.',
    ' -p',
    'mysql -p ',
    'password="',
    '--token ',
    '://a:',
    'a:b\n',
    ':',
    'echo a:',
    ' ',
  ]
  for (const piece of pieces) {
    const since = process.cpuUsage()
    withoutSecrets(piece.repeat(100_000 / piece.length))
    assert.ok(process.cpuUsage(since).user < 500_000, JSON.stringify(piece))
  }
})

masks('an echoed Basic header is masked whole', () => {
  const password = 'Wh@Pass-7731x'
  for (const user of ['hook', 'hooks', 'hookuser']) {
    const echo = `got "Basic ${btoa(`${user}:${password}`)}" for Basic setup`
    assert.is(withoutSecrets(echo, [password]), 'got "Basic ***" for Basic setup')
  }
})

masks('the title of a conversation is masked before it is cut', () => {
  assert.is(titleOf('run mysql -uroot -pS3cret on pve'), 'run mysql -uroot -p*** on pve')
  assert.not.match(titleOf(`open https://me:S3cret${'x'.repeat(60)}@example.test`), 'S3cret')
})

masks('a pipe that takes argument lists apart needs an approval', () => {
  const cuts = (line: string) => createCommandPolicy().judge(line).tier === 'RED'
  for (const line of [
    "ps aux | awk '{print $13}'",
    'ps -eo pid,args | cut -c 20-',
    'ps -ef | grep mysql | rev',
    'ps -f -u bruno | rev',
    "pgrep -a mysql | grep -o '[^ ]*$'",
    'top -bn1 -c | tail -c 20',
    'systemctl status mysql | tr -d p',
    'docker ps --no-trunc | cut -c 90-',
  ])
    assert.ok(cuts(line), line)
  for (const line of [
    'ps aux',
    'ps aux --sort=-rss | grep -v grep | head -n 5',
    "ps -eo pid,comm | awk '{print $2}'",
    'pgrep kvm | tr -d 1',
    'df -h | cut -c 1-20',
  ])
    assert.not.ok(cuts(line), line)
})

masks('the cookies in a quoted header are masked', () => {
  assert.not.match(withoutSecrets('< Set-Cookie: session=abc123; HttpOnly'), 'abc123')
  assert.not.match(withoutSecrets('Cookie: theme=dark; id=abc123'), 'abc123')
})

masks.run()

const processes = suiteNeeding(
  'masking of real process lists',
  missing('ps') ?? missing('pgrep') ?? missing('top'),
)

processes('ps, pgrep and top show no password', async () => {
  const args = [
    'mysql',
    '-uroot',
    '-pXk7wq2Lm9',
    '--db-password',
    'Xk7wq2Lm9',
    'redis://:Xk7wq2Lm9@cache',
  ]
  const child = spawn('sh', ['-c', 'echo; read x', ...args])
  await once(child.stdout, 'data')
  const pid = String(child.pid)
  try {
    for (const [program, ...rest] of [
      ['ps', 'uww', pid],
      ['ps', '-fww', '-p', pid],
      ['pgrep', '-a', '-P', String(process.pid)],
      ['top', '-bcn1', '-w512', '-p', pid],
    ]) {
      const output = execFileSync(program!, rest, { encoding: 'utf8' })
      assert.match(output, '-pXk7wq2Lm9')
      assert.is(withoutSecrets(output), output.replaceAll('Xk7wq2Lm9', '***'))
    }
  } finally {
    child.stdin.end()
  }
})

processes.run()

const folder = process.env.PVE_NODE_RECORDINGS
const nodes = suiteNeeding(
  'masking of real nodes',
  folder ? undefined : 'PVE_NODE_RECORDINGS is not set',
)

nodes('changes nothing in their output', () => {
  for (const name of readdirSync(folder!)) {
    const text = readFileSync(join(folder!, name), 'utf8')
    assert.is(withoutSecrets(text), text, name)
  }
})

nodes.run()
