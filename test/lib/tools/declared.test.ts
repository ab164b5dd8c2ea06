/** What tools declare: the files that are generated from it, and what holds for an unknown tool. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { actionName } from '../../../lib/base/action-names.ts'
import { isOpenEvent } from '../../../lib/base/events/open-events.ts'
import { HIDDEN_LABEL, hideCommand } from '../../../lib/base/hidden-commands.ts'
import type { ToolRules } from '../../../lib/base/tools/types.ts'
import { createCommandPolicy } from '../../../lib/safety/commands/command-policy.ts'
import { createPolicy, type PolicyContext } from '../../../lib/safety/policy.ts'
import { taintOfResult } from '../../../lib/safety/taint-sources.ts'
import { rankOf, type Tier } from '../../../lib/safety/tiers.ts'
import { roleToApprove } from '../../../lib/tools/approvers.ts'
import type { Tool } from '../../../lib/tools/define-tool.ts'
import { toolsTable } from '../../../lib/tools/docs-table.ts'
import { guestStart } from '../../../lib/tools/guests/power.ts'
import { toolNamed, tools } from '../../../lib/tools/registry.ts'
import { keepCurrent, keepTableCurrent, UPDATE } from '../../support/generated.ts'

const declared = suite('what tools declare')
const root = join(import.meta.dirname ?? '.', '../../..')

declared('docs/reference/tools.md is up to date', () => {
  keepTableCurrent('docs/reference/tools.md', toolsTable())
})

const lineOf = (tool: Tool): string => {
  if (tool.kind !== 'action') return `  ${tool.name}: ${JSON.stringify({ rules: tool.rules })},`
  const { noun: _noun, doing: _doing, afterFailure: _afterFailure, ...words } = tool.words
  return `  ${tool.name}: ${JSON.stringify({ rules: tool.rules, words })},`
}

declared('the copy for modules that may not import the tools is up to date', () => {
  keepCurrent(
    'lib/base/tools/generated.ts',
    () => `/** Generated from the definitions in lib/tools/. Do not edit: ${UPDATE} */
import type { Declared } from './types.ts'

// biome-ignore format: one line per tool
const all = {
${tools.map(lineOf).join('\n')}
} satisfies Record<string, Declared>

export type ToolName = keyof typeof all
export const declared: Readonly<Record<string, Declared>> = all
`,
  )
})

declared('every action names its target, and no button is cut off', () => {
  for (const { name, words, proof } of tools.filter((tool) => tool.kind === 'action')) {
    assert.ok(proof && words.doing && words.button, name)
    assert.match(words.action, '{label}', name)
    assert.not.match(words.button, / (?:the|an?|of|to)$/, name)
  }
})

declared('no name of an action shows its template', () => {
  for (const { name: tool } of tools)
    assert.not.match(actionName({ tool, label: '303 nas' }), /[[\]{}]/, tool)
})

declared('a label is never read as a template', () => {
  const label = '[ {name}] $&'
  assert.is(actionName({ tool: 'guest_snapshot', label }), `Take a snapshot of ${label}`)
})

declared('tools that their target can raise say how far', () => {
  const names = ['guest_unlock', 'service_start', 'environment_create']
  const highest = names.map((name) => toolNamed(name)?.rules.tier.highest)
  assert.equal(highest, ['RED', 'BLACK', 'RED'])
})

/** Reads the source, because a `minimum` shows only in a state of the target that calls for it. */
declared('no tool sets a minimum above the highest tier that it declares', () => {
  const folder = join(root, 'lib/tools')
  const checked: string[] = []
  for (const file of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (!/\/.*\.ts$/.test(file)) continue
    const text = readFileSync(join(folder, file), 'utf8')
    const defined = [...text.matchAll(/^ {2}name: '(\w+)',$/gm)].flatMap(
      ([, name]) => toolNamed(name!) ?? [],
    )
    if (defined.length === 0 || !/\b(?:minimum|whyRed)[:,(]/.test(text)) continue
    const rising = defined.filter(({ rules }) => 'when' in rules.tier)
    assert.ok(rising.length > 0, `${file} raises a tier: set highest and when`)
    for (const [, tier] of text.matchAll(/\btier: '([A-Z]+)'/g))
      assert.ok(
        rising.some(({ rules }) => rankOf(tier as Tier) <= rankOf(rules.tier.highest)),
        `${file} raises a tier to ${tier}`,
      )
    checked.push(...rising.map(({ name }) => name))
  }
  for (const name of ['guest_unlock', 'service_start', 'claude_dispatch', 'environment_create'])
    assert.ok(checked.includes(name), `${name} was not checked`)
})

const judge = createPolicy({ shell: createCommandPolicy() })
const said = (tool: string, rules: ToolRules | undefined, over: Partial<PolicyContext>): string => {
  const usual = { level: 4, tainted: false, readOnly: false, stopped: false, hour: 12 } as const
  const { verdict, rule } = judge({
    ...{ tool, rules, args: {}, targets: [] },
    caller: { kind: 'machine', scope: 'operate' },
    context: { ...usual, quorate: true, protection: undefined, ...over },
  })
  return `${verdict} ${rule}`
}

declared('the policy follows the rules that it is handed; quorum and protection are apart', () => {
  const exempt = (...exemptions: ToolRules['exemptions']) => ({ ...guestStart.rules, exemptions })
  assert.is(said('new', exempt('quorum'), { quorate: false }), 'ask protection')
  assert.is(said('new', exempt('protection'), { quorate: false }), 'refuse quorum')
  assert.is(said('new', exempt('quorum', 'protection'), { quorate: false }), 'run level')
})

declared('an unknown tool gets the strictest rules, and still has a name', () => {
  for (const tool of ['old_tool', 'constructor']) {
    assert.is(said(tool, undefined, {}), 'refuse tool')
    assert.is(roleToApprove({ tool }), 'admin')
    assert.is(taintOfResult(tool, { state: 'done' }), tool)
    assert.is(hideCommand({ tool, label: 'secret' }).label, HIDDEN_LABEL)
    assert.not.ok(isOpenEvent({ kind: 'action.finished', payload: { tool } }))
    assert.is(actionName({ tool, label: '303 nas' }), `${tool}: 303 nas`)
  }
})

declared.run()
