/** All providers. A paid one is a file in this folder and a name in the list. */
import { AppError } from '../../../base/errors.ts'
import { claude } from './claude.ts'
import type { CloudProvider } from './cloud.ts'
import { gemini } from './gemini.ts'
import { openai } from './openai.ts'
import { openrouter } from './openrouter.ts'

export const cloudProviders: readonly CloudProvider[] = [claude, openai, gemini, openrouter]

/** Throws `invalid` for an unknown name. */
export const cloudProviderNamed = (name: string): CloudProvider => {
  const found = cloudProviders.find((provider) => provider.name === name)
  if (found) return found
  throw new AppError('invalid', `llm.cloud.provider: there is no provider called ${name}.`, {
    next: `Use one of ${cloudProviders.map((provider) => provider.name).join(', ')}.`,
  })
}

/** A well-known server for local models, its usual port, and how to start it for Jarvis. */
export type LocalPreset = { name: string; title: string; port: number; advice: string }

export const localPresets: readonly LocalPreset[] = [
  {
    name: 'llama-cpp',
    title: 'llama.cpp',
    port: 8080,
    advice: 'Start llama-server with --jinja -c 16384 -np 1 -b 512.',
  },
  {
    name: 'ollama',
    title: 'Ollama',
    port: 11434,
    advice: 'Set OLLAMA_CONTEXT_LENGTH=16384, and OLLAMA_HOST if it runs on another machine.',
  },
  {
    name: 'vllm',
    title: 'vLLM',
    port: 8000,
    advice: 'Start it with --enable-auto-tool-choice and the --tool-call-parser of your model.',
  },
  {
    name: 'lm-studio',
    title: 'LM Studio',
    port: 1234,
    advice: 'Load a model with a context length of 16384, and serve it on the local network.',
  },
]
