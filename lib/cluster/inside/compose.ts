/** How a compose project was started, from the labels of its containers. Pure. */

export type ContainerLabels = Record<string, string>
export const PREFIX = 'com.docker.compose.'

/** Absolute paths. */
export type ComposeStart = { files: string[]; directory: string; envFiles: string[] }

/** Older versions of compose wrote paths relative to the directory; `-` is standard input. */
export const startOf = (labels: ContainerLabels): ComposeStart => {
  const directory = labels[`${PREFIX}project.working_dir`] ?? ''
  const pathsIn = (label: string) =>
    (labels[`${PREFIX}project.${label}`] ?? '')
      .split(',')
      .filter(Boolean)
      .map((path) => (/^[/-]/.test(path) ? path : `${directory}/${path}`))
  const files = pathsIn('config_files')
  return {
    files,
    directory: directory || folderOf(files[0] ?? ''),
    envFiles: pathsIn('environment_file'),
  }
}

const folderOf = (file: string) => file.slice(0, Math.max(1, file.lastIndexOf('/')))

/** The beginning of every compose command for the project. */
export const composeWords = ({
  name,
  files,
  directory,
  envFiles,
}: ComposeStart & { name: string }): string[] => [
  'compose',
  '-p',
  name,
  ...(directory === folderOf(files[0]!) ? [] : ['--project-directory', directory]),
  ...envFiles.flatMap((file) => ['--env-file', file]),
  ...files.flatMap((file) => ['-f', file]),
]

export const unusualPathIn = ({ files, directory, envFiles }: ComposeStart): string | undefined =>
  [...files, directory, ...envFiles].find(
    (path) => !/^\/[\w./@+ -]+$/.test(path) || path.includes('..'),
  )

/** From `config --hash`: each service with the hash of its configuration. */
export const parseHashes = (output: string): (readonly [string, string])[] =>
  output.split('\n').flatMap((line) => {
    const [service = '', hash] = line.trim().split(/\s+/)
    return hash ? [[service, hash] as const] : []
  })
