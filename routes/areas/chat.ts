import * as chat from '../chat/chat.ts'
import { showCosts } from '../chat/costs.ts'
import * as memory from '../chat/memory.ts'
import type { Route } from '../http/route.ts'
import * as live from '../live/routes.ts'
import * as voice from '../voice/voice.ts'

/** Chat. Voice. Memory. */
export const routes = (): Route[] => [
  // Chat
  chat.list,
  chat.ask,
  chat.goToLast,
  chat.show,
  chat.askInConversation,
  chat.download,
  chat.rename,
  chat.remove,
  chat.stop,
  live.conversationStream,
  showCosts,

  // Voice
  voice.speak,
  voice.transcribe,
  voice.speakHeadline,

  // Memory
  memory.list,
  memory.add,
  memory.markdown,
  memory.asText,
  memory.asJson,
  memory.show,
  memory.edit,
  memory.pin,
  memory.verify,
  memory.forget,
  memory.restore,
]
