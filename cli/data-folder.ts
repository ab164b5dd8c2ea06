import { locate } from '../lib/base/config/locate.ts'
import type { Io } from './io.ts'

/** The data folder that `serve` would use here. Throws if a configuration is named but missing. */
export const dataFolder = (io: Io): string => locate(io).data
