import type { Version } from '../../cluster/changes/working-version.ts'
import { imageKeeper } from './image/keeper.ts'
import { packageKeeper } from './packages/keeper.ts'
import { programKeeper } from './program/keeper.ts'
import type { Keeper } from './types.ts'

export const KEEPERS: Partial<Record<Version['kind'], Keeper>> = {
  program: programKeeper,
  package: packageKeeper,
  image: imageKeeper,
}
