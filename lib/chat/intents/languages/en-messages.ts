/** Kinds of English messages that need no topic to be recognised. All patterns expect lower case. */

/** Its group is what the person wants to do. */
export const HOW_TO =
  /\b(?:how (?:do|can|would|should) (?:i|we|you)|how to|where (?:do|can) (?:i|we)|is there a way to|is it possible to|what'?s the command to) (.*)/

export const WHERE_IS =
  /\b(where('?s| is| are)|go to|take me to|link to|page|settings?|tab)\b|^open /

export const COMPLAINT =
  /\b(can'?t|cannot|unable|won'?t|not|no|isn'?t|aint|down|dead|died|broken?|borked|hangs?|hanging|hung|frozen|froze|stuck|slow|weird|flaky|acting|playing up|unreachable|offline|timeouts?|timing out|times out|50[0234]|spinning|loading|wrong|up with|deal with|happy|alive|ok|okay|good|fine|up|runs?|running|works?|working|status|doing|look|check|there|back|healthy|reach\w*|respon\w*)\b/

/** About everything, if the message names nothing else. */
export const WORRY =
  /\b(damage|quiet|yellow|red|green|dashboard|dying|worr\w+|smooth\w*|attention|urgent|concern\w*|situation|nominal|going on|anything (bad|wrong|broken|off|important)|things|everything|all (good|ok|well)|to-?do|health\w*|state of|shape|holding up|explod\w+|blow up|blew up)\b/

export const PLEASANTRIES: readonly (readonly [RegExp, string])[] = [
  [
    /^((ok|cool|great|nice|perfect|awesome)\W+)?(thanks?|thx|ty|cheers)( (you|mate|man|jarvis|a lot|buddy|dude))*\W*$/,
    'You are welcome.',
  ],
  [
    /\bremind me (to|in|at|on|tomorrow|later|about)\b/,
    'I cannot remind you, and nothing was changed. An order with an exact time, such as "restart 302 at 23:30", runs by itself.',
  ],
  [
    /\b(not|never) (touch|mess with)\b|^leave .* (alone|as is|be)\W*$/,
    'Nothing was changed. To make every change of a guest or node need your approval, protect it under Settings, Protection.',
  ],
  [
    /^((lol|haha|nice|cool|great|perfect|awesome|sweet|good|got it|ok|okay|k)\b\W*)+$/,
    'Very well.',
  ],
  [
    /^(hi|hey|hello|yo|(good )?(morning|evening))( there| jarvis)?\W*$/,
    'Hello. Ask me how things are, or give me an order.',
  ],
  [
    /^((actually|oh|no|nah)\W+)*(nvm|never ?mind|forget it|no|nah|nope|cancel( that)?|leave it|do not)( thanks)?\W*$/,
    'Very well. This message changes nothing. An order that is planned or waits ends when you press Stop below it.',
  ],
]

export const YES =
  /^((y|yes|yeah|yep|yup|ok|okay|sure|alright|fine|then|do it|do that|go ahead|go for it|please|pls|ja|s[ií]|oui)\b\W*){1,4}$/i
/** Its group is the order that a question has considered. */
export const CONSIDERED = /\b(?:if (?:i|we)|safe to|(?:can|should) (?:i|we)(?: safely)?) (.+?)\W*$/i

const OPENER = String.raw`(?:what|which|who|how|when|where|why|is|are|was|were|do|does|did|has|have|any\w*|can i|show)(?:'?s)?\b`
const NEXT_QUESTION = new RegExp(
  String.raw`(?:\?+|,? (?:and|&|plus|also)|[,.;])(?: (?:oh|and|also|btw))* (?=${OPENER}(?: \S+){1})`,
  'i',
)
const ASKS = new RegExp(String.raw`^(?:\w+,? )?${OPENER}`, 'i')

const MOST_QUESTIONS = 3

/** The questions of a message that has several. Otherwise only the message. */
export const questionsOf = (message: string): string[] => {
  const parts = message.split(NEXT_QUESTION)
  return parts.length <= MOST_QUESTIONS &&
    (ASKS.test(parts[0]!) || message.startsWith(`${parts[0]}?`))
    ? parts
    : [message]
}
