/** The problems of applications in guests, as they apply to nodes. A failed unit is `service.failed`. */
import { isOpen } from '../../diagnosis/scene.ts'
import { subject } from '../define.ts'
import { defineOnNodes } from '../inside-rules.ts'
import type { ProblemRule } from '../types.ts'
import { isMutedOnHost } from './host-containers.ts'
import { insideProblems } from './inside.ts'
import { containerProblems } from './inside-containers.ts'
import { lostFolderProblems } from './inside-lost-folders.ts'
import { missingDataProblems } from './inside-missing-data.ts'
import { notEnabledProblems } from './inside-not-enabled.ts'
import { rejectedFileProblems } from './inside-rejected-files.ts'

const loop = defineOnNodes(
  insideProblems.problems['guest.docker-loop'],
  'Docker restart loop on a node',
)

/** An open incident stays, because it would otherwise be called resolved. */
const findUnmutedLoops: ProblemRule['find'] = (scene) =>
  loop.rule
    .find(scene)
    .filter(
      (one) =>
        !isMutedOnHost(one, scene) ||
        isOpen(scene, 'node.docker-loop', one.object, one.detail ?? ''),
    )

export const nodeApplicationProblems = subject({
  'node.docker-down': defineOnNodes(
    containerProblems.problems['guest.docker-down'],
    'Docker container on a node down',
  ),
  'node.docker-loop': { ...loop, rule: { ...loop.rule, find: findUnmutedLoops } },
  'node.file-rejected': defineOnNodes(
    rejectedFileProblems.problems['guest.file-rejected'],
    'Configuration on a node rejected',
  ),
  'node.data-missing': defineOnNodes(
    missingDataProblems.problems['guest.data-missing'],
    'Started on a node without its data',
  ),
  'node.unit-not-enabled': defineOnNodes(
    notEnabledProblems.problems['guest.unit-not-enabled'],
    'Service on a node does not start at boot',
  ),
  'node.folder-not-kept': defineOnNodes(
    lostFolderProblems.problems['guest.folder-not-kept'],
    'Folder on a node lost at boot',
  ),
})
