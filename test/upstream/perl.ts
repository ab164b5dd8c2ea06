/** Finds the calls of the API in Proxmox' Perl sources, without running them. */
import { findAll } from './texts.ts'

/** Placeholders are emptied, because their names are not part of a request. */
export const shapeOf = (call: string): string => call.replace(/\{[\w-]+\}/g, '{}')

/** Returns the text of each `register_method` by its call. */
export const findHandlers = (files: string[]): Map<string, string> => {
  const packages = files.flatMap((file) => file.split(/^(?=package )/m))
  const handlers = new Map<string, string>()
  const visit = (name: string, base: string) => {
    const text = packages.find((one) => one.startsWith(`package ${name};`)) ?? ''
    for (const [block] of text.matchAll(/^( *)\S+->register_method ?\(.*?^\1\}?\);/gms)) {
      const field = (key: string) =>
        new RegExp(`^ +${key} => ['"]?(.*?)['"]?,$`, 'm').exec(block)?.[1]
      const [path = '', subclass] = [field('path'), field('subclass')]
      // A loop registers these, such as the commands of the guest agent, from names in its file.
      const isLoop = path.startsWith('$')
      for (const end of isLoop ? findAll(text, /'([\w-]+)'/g) : [path]) {
        const whole = shapeOf(`${base}/${end}`.replace(/\/$/, ''))
        if (subclass) visit(subclass, whole)
        else
          for (const verb of isLoop ? ['GET', 'POST'] : [field('method')])
            if (!isLoop || !handlers.has(`${verb} ${whole}`))
              handlers.set(`${verb} ${whole}`, block)
      }
    }
  }
  visit('PVE::API2', '')
  return handlers
}

/** Whether the name stands as the key of a hash or in quotes, and not just as a word of a sentence. */
export const hasKey = (perl: string, name: string): boolean => {
  const key = name.replace('[n]', '(\\$\\w+|\\d+)?')
  return new RegExp(
    `['"{]${key}\\\\?['"}]|[\\s({]${key} +=>|qw\\W[\\w\\s-]*\\b${key}\\b|DS:${key}:`,
  ).test(perl)
}

/** Returns the part of a handler that declares its parameters, and whether no helper adds to them. */
export const findParameters = (handler: string) => {
  const text = /^( +)parameters =>.*?(?=^\1\w+ =>)/ms.exec(handler)?.[0] ?? ''
  return {
    text,
    isComplete: /^ {8}properties => \{/m.test(text) && !/%[{$*]|^ {12}[\w:&$>-]+\(/m.test(text),
  }
}
