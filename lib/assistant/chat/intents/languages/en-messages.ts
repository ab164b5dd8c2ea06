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
  /\b(any (problems|issues)|damage|quiet|yellow|red|green|dashboard|dying|worr\w+|smooth\w*|attention|urgent|concern\w*|situation|nominal|going on|anything (bad|wrong|broken|off|important)|things|everything|all (good|ok|well)|to-?do|health\w*|state of|shape|holding up|explod\w+|blow up|blew up)\b/

/** It asks for the repair of an incident, or for what to do about one. */
export const FIX =
  /\b(fix|repair|resolve|sort (\S+ ){0,2}out|deal with|take care of|handle (it|that|this)|(clear|clean|free) (it|that|them)|(undo|revert) (it|that|th(e|at) change)\W*$|do the \w+ thing|do something|make (it|that) work|get (\S+ ){1,3}(back( up| online)?|working|running|going)( again)?( please| pls)?\W*$|what (do|should|shall|can) (i|we|you) do (about|now|next)|what (do|should|shall) (i|we) do\W*$|what now|now what|next step|what('?s| is) the (fix|plan|solution))\b/
/** It is about earlier repairs, about repairs in general, or withdraws the request. */
export const NO_FIX =
  /\b((did|have|had|has) (you|u|it|that|jarvis)|(do not|never|no need|without|stop)\b.* (fix|repair)|what (all )?can you (fix|repair)|(last|recent|which|what|any|many|security|the|a|that) (repair|fix)(es|s)?\b(?! (for|it)\b)|i('ll| will)|myself|your ?self|your own|allowed|without asking|phone|laptop|automatic\w*|dns resolve|(not|n't|to) resolve|backup|snapshot)\b/

/** The whole message asks for more about the incident of the conversation. */
export const MORE =
  /^((but|and|so|ok|hm+),? )?(why( not| is that| though| tho)?|how come|how did (it|that|this) happen|what (happened|caused (it|that|this)|(is|was) the cause|went wrong)|(what are )?my options|(tell me )?more( details| about (it|that))?|details|since when|when did (it|that|this) (start|begin|happen|break|go down|stop)|how (do|can) (i|we) (stop|prevent|avoid) (it|that|this)( from)?( happening)?( again)?|is there (an?other|a (better|less \w+|\w+er)) way|still (nothing|down|broken|not working)|(for )?how long|is (it|that|this) (serious|bad|urgent)|what (have you|did you) (already )?tr(y|ied)( so far| already)?|(what|which|who)('?s| is| \w+ are)( else)? affected( by (it|that))?)\W*$/

/** It asks how the night went, and names no topic of its own. */
export const LAST_NIGHT =
  /^(?!.*\b(backup|update|upgrade|cpu|ram|memory|temp|task|event|log|cost))(?=.*\b(night|overnight|while i (was )?(slept|asleep|sleeping|out|away))\b)(?=.*\b(ok|okay|fine|alright|quiet|calm|smooth|well|good|go|went|how was|report|summary|any(thing)? (problems?|issues?|trouble|wrong|bad|break|broke|drama)|all|everything|survive)\b)/

/** It reports that something at home does not work. */
export const OUTAGE =
  /\b((is|are|seems?|went|all) (broken|down|dead|out|offline)|(not|n'?t|stopped|nothing|none of( \w+){1,3}) (be )?(work|load|respond|react|resolv|connect)\w*|(can'?t|cannot|won'?t) (\w+ )?(reach|load|connect|open|get)|no (internet|wifi))\b/

/** It forbids something or reports what its writer has done, and asks for nothing. */
export const REMARK =
  /^(\w+,? )?(do not|never|hold off|no need|leave|(i|we) (\w+ )?(\w+ed|did not|was|were|had|have|might|took|made|put|set))\b(?<!need)[^?]*$/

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
