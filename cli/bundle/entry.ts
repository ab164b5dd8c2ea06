/** Becomes dist/jarvis.js, a CommonJS script: Node starts those faster than ES modules. */
import { join } from 'node:path'
import { openArchive } from './archive.ts'
import { createLoader } from './loader.ts'

createLoader(openArchive(join(__dirname, 'jarvis.parts')), __filename).load(0)
