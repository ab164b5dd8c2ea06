/** Scores of the answers to a hundred questions. */
import { household, nodeOff } from '../../test/lib/assistant/chat/scenes.ts'
import { scored } from '../../test/lib/assistant/chat/score.ts'
import { answering } from '../frame.ts'

answering({
  marks: () => [household(), nodeOff()].map(scored),
})
