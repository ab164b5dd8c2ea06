/** The files that make a folder a project, each with the language that it stands for. */
export const MARKERS: ReadonlyMap<string, string | undefined> = new Map([
  ['.git', undefined],
  ['package.json', 'JavaScript'],
  ['deno.json', 'TypeScript'],
  ['pyproject.toml', 'Python'],
  ['setup.py', 'Python'],
  ['requirements.txt', 'Python'],
  ['Cargo.toml', 'Rust'],
  ['go.mod', 'Go'],
  ['pom.xml', 'Java'],
  ['build.gradle', 'Java'],
  ['composer.json', 'PHP'],
  ['Gemfile', 'Ruby'],
  ['mix.exs', 'Elixir'],
  ['main.tf', 'Terraform'],
  ['ansible.cfg', 'Ansible'],
  ['Dockerfile', 'Docker'],
  ['Containerfile', 'Docker'],
  ['compose.yaml', 'Docker'],
  ['compose.yml', 'Docker'],
  ['docker-compose.yaml', 'Docker'],
  ['docker-compose.yml', 'Docker'],
  ['CMakeLists.txt', undefined],
  ['Makefile', undefined],
])

/** Languages by the ending of a file name. */
export const EXTENSIONS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    C: 'c',
    'C++': 'cc cpp',
    'C#': 'cs',
    Elixir: 'ex',
    Go: 'go',
    Java: 'java',
    JavaScript: 'js jsx mjs',
    Kotlin: 'kt',
    Lua: 'lua',
    Perl: 'pl pm',
    PHP: 'php',
    Python: 'py ipynb',
    Ruby: 'rb',
    Rust: 'rs',
    Shell: 'sh',
    Terraform: 'tf',
    TypeScript: 'ts tsx',
  }).flatMap(([language, endings]) => endings.split(' ').map((end) => [end, language] as const)),
)

/** The three endings with the most files decide, then the markers. */
export const languagesOf = (markers: string[], filesByEnding: [string, number][]): string[] => {
  const byFiles = [...filesByEnding]
    .sort(([a, ofA], [b, ofB]) => ofB - ofA || a.localeCompare(b))
    .slice(0, 3)
    .flatMap(([ending]) => EXTENSIONS.get(ending) ?? [])
  return [...new Set([...byFiles, ...markers.flatMap((marker) => MARKERS.get(marker) ?? [])])]
}
