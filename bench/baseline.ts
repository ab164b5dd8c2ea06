/** `npm run bench -- baseline`: what the comparison of 100,000 files with their baseline costs. It needs root. */
import { COMPARE_BASELINE } from '../lib/cluster/changes/baseline/compare-script.ts'
import { parseComparison } from '../lib/cluster/changes/baseline/comparisons.ts'
import { TAKE_BASELINE } from '../lib/jobs/versions/baseline-script.ts'
import { openBaselineRoot } from '../test/support/baseline-root.ts'

const ROUNDS = 5
const TARGET_S = 3

/** All files belong to a package, so the comparison reads as many checksums. They are empty, because it reads no sound file. */
const FILL = `umask 022; cd /; seq -f srv/library/part-%g 1000 | xargs mkdir -p
for part in srv/library/*; do seq -f "$part/module-%g.py" 100; done >/tmp/names
xargs touch -d '1 day ago' </tmp/names
sed 's,^,/,' /tmp/names >/var/lib/dpkg/info/library.list; xargs md5sum </tmp/names >/var/lib/dpkg/info/library.md5sums`

const CASES: Record<string, string> = {
  'one deleted program': 'rm /opt/shop/shop',
  'the same after an upgrade of 5,000 files': 'cd /; head -n 5000 /tmp/names | xargs touch',
}

/** `times` prints the user and system time of the shell, and then those of its children. */
const sumTimes = (output: string): number =>
  [...output.matchAll(/(\d+)m([\d.]+)s/g)].reduce(
    (sum, [, minutes, rest]) => sum + 60 * Number(minutes) + Number(rest),
    0,
  )

const root = openBaselineRoot()
try {
  root.install('1')
  root.sh(FILL)
  root.sh(TAKE_BASELINE, 'take', '')
  for (const [name, damage] of Object.entries(CASES)) {
    root.sh(damage)
    const costs = Array.from({ length: ROUNDS }, () => {
      const [output = '', times = ''] = root
        .sh(`${COMPARE_BASELINE}\ntimes`, '0')
        .split(/(?<=^end\n)/m)
      const paths = parseComparison(output, 0, Date.now())?.files.map(({ path }) => path)
      if (`${paths}` !== '/opt/shop/shop') throw new Error(`The comparison has found: ${paths}`)
      return sumTimes(times)
    })
    const median = costs.sort((a, b) => a - b)[Math.floor(ROUNDS / 2)]!
    console.log(`${name}: ${median.toFixed(2)} s of CPU time (target ${TARGET_S})`)
    if (median > TARGET_S) process.exitCode = 1
  }
} finally {
  root.close()
}
