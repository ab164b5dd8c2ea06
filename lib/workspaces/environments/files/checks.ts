/** Mistakes that concern several settings of an environment at once. */
import { BlockList, isIPv4 } from 'node:net'
import { parseNetwork } from '../../../base/address.ts'
import { unsupportedSettings } from '../../../base/agents.ts'
import type { Mistake, Path, YamlText } from '../../../base/yaml/parse-yaml.ts'
import { identities } from './merge.ts'
import type { EnvironmentSettings } from './schema.ts'

type Found = { path: Path; text: string; good?: string }

/** `yaml`: the file itself, for the lines; `raw`: what it says. */
export const checkSettings = (settings: EnvironmentSettings, yaml: YamlText): Mistake[] =>
  [...leaseMistakes(settings), ...networkMistakes(settings), ...agentMistakes(settings)].map(
    (found) => at(found, yaml),
  )

/** Elements with the same name would merge into one without a word. */
export const findDuplicates = (raw: unknown, yaml: YamlText): Mistake[] =>
  Object.entries(identities).flatMap(([list, identity]) => {
    const path = list.split('.')
    const items = path.reduce((value, key) => (value as never)?.[key], raw)
    if (!Array.isArray(items)) return []
    const names = items.map((item) => item?.[identity])
    return names.flatMap((name, i) =>
      name !== undefined && names.indexOf(name) < i
        ? [at({ path: [...path, i, identity], text: `${name} exists twice` }, yaml)]
        : [],
    )
  })

const SECRET_NAME = /(key|token|secret|password|passwd)$/i
const SECRET_VALUE =
  /\b(sk-ant-|ghp_|github_pat_|glpat-|jv_)[\w-]{8,}|-----BEGIN [A-Z ]*PRIVATE KEY/

/** Files are shown on pages, so a secret must not stand in them. */
export const findSecrets = (raw: unknown, yaml: YamlText, path: Path = []): Mistake[] => {
  if (typeof raw === 'object' && raw !== null)
    return Object.entries(raw).flatMap(([key, value]) => findSecrets(value, yaml, [...path, key]))
  if (typeof raw !== 'string') return []
  const name = String(path.at(-1))
  const isNamed = path.at(-2) === 'env' && SECRET_NAME.test(name) && !raw.includes('$')
  if (!isNamed && !SECRET_VALUE.test(raw)) return []
  const reference = name.toUpperCase().replace(/[^A-Z0-9]+/g, '_')
  const good = path.at(-2) === 'env' ? `\${${reference}}` : undefined
  const text = 'looks like a secret; store it in the settings and name it here'
  return [{ ...at({ path, text }, yaml), good }]
}

const leaseMistakes = ({ at_end, lifetime }: EnvironmentSettings): Found[] =>
  at_end === 'delete' && !lifetime
    ? [{ path: ['at_end'], text: 'delete needs a lifetime', good: 'lifetime: 7d' }]
    : []

const agentMistakes = ({ claude }: EnvironmentSettings): Found[] =>
  (claude ? unsupportedSettings(claude) : []).map(({ key, reason }) => ({
    path: ['claude', key],
    text: reason,
  }))

const networkMistakes = ({ network }: EnvironmentSettings): Found[] => {
  const { ipv4, gateway } = network
  const path = ['network', 'gateway']
  if (!gateway) return []
  const own = parseNetwork(ipv4)
  if (!own) return [{ path, text: 'only a fixed address needs it', good: 'ipv4: 192.168.1.60/24' }]
  const subnet = new BlockList()
  subnet.addSubnet(own.address, own.bits, 'ipv4')
  return isIPv4(gateway) && subnet.check(gateway, 'ipv4')
    ? []
    : [{ path, text: `is not in the network of ${ipv4}` }]
}

const at = ({ path, ...found }: Found, yaml: YamlText): Mistake => ({
  ...found,
  path: path.join('.'),
  line: yaml.where(path),
  range: yaml.rangeOf(path, 'value'),
})
