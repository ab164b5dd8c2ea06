import type { SoftwareVersion } from '../../cluster/changes/working-version.ts'
import { imageKeeper } from './image/keeper.ts'
import { packageKeeper } from './packages/keeper.ts'
import { programKeeper } from './program/keeper.ts'
import type { VersionKeeper } from './types.ts'

export const KEEPERS: Partial<Record<SoftwareVersion['kind'], VersionKeeper>> = {
  program: programKeeper,
  package: packageKeeper,
  image: imageKeeper,
}
