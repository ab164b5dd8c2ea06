/** What a person reads before approving a build or a change of a file. */
import { lineDiff, linesOf } from '../../base/line-diff.ts'
import type { EnvironmentFileChange } from '../../workspaces/environments/files/environment-files.ts'
import type {
  EnvironmentScript,
  EnvironmentSettings,
} from '../../workspaces/environments/files/schema.ts'
import type { Listing } from '../define-tool.ts'

export const changeListing = ({ name, before, after }: EnvironmentFileChange): Listing => ({
  title: `Changes in ${name}.yaml`,
  lines: lineDiff(before, after),
  isDiff: true,
})

/** After `extends` and `from`, in the order of the build. A written file can be a script too. */
export const scriptListings = ({ provision, on_start }: EnvironmentSettings): Listing[] => [
  ...provision.files.map(({ path, mode, owner, content }) => ({
    title: `File ${path} of ${owner}, mode ${mode}`,
    lines: linesOf(content),
  })),
  ...provision.scripts.map((script) => scriptListing(script, 'in the build')),
  ...on_start.map((script) => scriptListing(script, 'after every start')),
]

const scriptListing = ({ name, user, env, run }: EnvironmentScript, when: string): Listing => ({
  title: `Script ${name}, as ${user} ${when}`,
  lines: [
    ...Object.entries(env).map(([key, value]) => `${key}=${JSON.stringify(value)}`),
    ...linesOf(run),
  ],
})
