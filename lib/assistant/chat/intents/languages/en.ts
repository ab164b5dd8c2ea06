/** English. Questions in other languages are translated into its words. */
import type { Language } from './language.ts'

/** What a word does in a question, whatever its topic. `_` joins the words of a phrase. */
export const tags = {
  /** Changes nothing. */
  fill: `please of in on at to for with from by as about into over under per across inside around out
    i me we us your there here is are am be been being have has had do does will can get got going
    this that these those some one ones thing things stuff now currently current still already yet
    right atm rn just really actually even ever again well then very quite too pretty much many
    more less than bit lot both either or vs versus compare each else anywhere somewhere everywhere
    look looking looks like seem seems want need know see wonder wondering curious sure quick
    quickly hi hey hello yo morning evening jarvis thanks thank mate buddy dude man bro sir btw lol
    um hmm yeah yes oh sorry last latest newest recent old oldest next first new total exactly
    properly moment time times day long percent gb gib gigs tb mb size number amount figure stats
    proxmox homelab lab setup rack side set enabled configured available possible kindly away something
    somehow close near enough another other same way back through thru since ago any go goes gone come
    came keep keeps think guess tell show give gave work works actual real main current info
    information details detail report check checking under within between than only fast
    everyone guys overall roughly approximately anyway though actually sitting getting comes call called named nothing basically finally probably little
    yours mine hey there soon take takes taking`,
  /** Begins a question. */
  opener: `what which who how when where why is are am was were do does did has have will any
    anything show list check tell`,
  /** Asks for advice, an explanation or a condition, or is about something else. Only a model answers it. */
  doubt: `should would could might maybe if unless how_to how_do_i how_do_you how_do_we how_does_it_work how_can can_i
    explain difference mean meaning recommend suggest best better ideally safe worth will_happen
    what_do_i_do notify remind write joke command ignore said says told going_to thinking outside weather at_home
    phone laptop buy`,
  /** Even a lenient reading leaves the message to a model. */
  elsewhere: `explain difference mean meaning recommend best ideally should_have write joke command ignore outside weather
    phone laptop buy remind what_do_i_do`,
  /** Only look-ups that list such a word answer a question with it. Outside a question it is an order. */
  change: `change start restart reboot boot bounce kick stop shut shutdown halt kill delete remove destroy
    move migrate wake restore roll rollback resize install approve reject unmute fix clone silence snooze
    pause unpause resume rehearse revert undo bump enlarge expand resize nuke recover`,
  /** An order at the start of a clause. */
  weakChange:
    'make create take give set put turn switch power add increase lower enable disable free_up clean run bring fire spin test grow raise reduce double',
  /** An order in front of a name. */
  nounChange: 'backup back_up snapshot update upgrade patch tag mute lock unlock',
  node: 'node host hypervisor server',
  guest: 'guest',
  vm: 'vm',
  ct: 'container',
  /** A node or a guest. */
  machine: 'machine box',
  on: 'up running',
  off: 'down stopped',
  not: 'not',
  failed: 'failed error',
  most: 'most busiest hottest warmest fullest longest hardest',
  least: 'least coolest coldest',
  all: 'all everything others',
  past: 'was were did when why',
  why: 'why',
  you: 'you',
  and: 'and',
  or: 'or',
  /** The object of the last message. */
  it: 'it',
  /** Continues the last question. */
  again: 'and also same what_about how_about others as_well',
} as const

export type WordTag = keyof typeof tags

export const en: Language = {
  code: 'en',
  words: {
    ',': '? but because cause coz before while so',
    please: 'pls plz',
    you: 'u ya',
    what: 'wat wht',
    which: 'wich',
    how: 'hwo hw',
    the: 'teh',
    are: 'r',
    and: 'n',
    with: 'w',
    machine: 'computer computers pc pcs',
    disk: 'disc',
    cost: 'bill',
    slow: 'laggy sluggish',
    outage: 'blip dropped flapping disturbance hiccup',
    it: 'its they them their itself',
    not: 'no never without missing lacking none w/o',
    all: 'every',
    others: 'rest',
    most: 'highest biggest largest max top heaviest hog hogs hogging hungriest eaters consumers worst',
    least: 'lowest smallest emptiest fewest',
    ok: 'okay fine alright functioning coping allright healthy good happy green behaving working responding reachable',
    problem: 'trouble wrong broken broke break issue issues odd weird strange unusual',
    failed: 'fail fails failing failure failures',
    status: 'state condition situation',
    overview: 'summary rundown sitrep sup tldr lowdown gist',
    up: 'online alive awake kicking',
    running: 'runs',
    down: 'off offline dead asleep sleeping unreachable',
    usage: 'use uses used using utilisation utilization consumption consuming eats eating',
    free: 'left remaining remains spare headroom',
    container: 'ct cts lxc lxcs',
    vm: 'vms',
    box: 'boxes',
    temperature: 'temp temps',
    snapshot: 'snap snaps snappy',
    backup: 'bkp bkup copy copies',
  },
  phrases: [
    [/\b(wo|ca)n'?t\b|\bcannot\b/g, 'can not'],
    [/\b(is|are|was|were|do|does|did|has|have|should|would|could)n'?t\b/g, '$1 not'],
    [/\b(what|how|where|who|when|there|that)'?s\b/g, '$1 is'],
    [/\bi'?m\b/g, 'i am'],
    [
      /\b(got|get|back|came|coming|heading|am|from|leave|left) home\b(?! ?assist)|\b(my|the) home (?=server|lab|network|setup)/g,
      '',
    ],
    [/\brestore points?\b/g, 'backup'],
    [/\bdocker ps\b/g, 'docker'],
    [
      /\bwhat (is|are) (that|this|the) (\S+ )?(thing|warning|alert|red \w+) about\b/g,
      'any incident',
    ],
    [/\b(what is|is anything|anything) (on fire|burning)\b/g, 'any problem'],
    [
      /\b(where|which node|what node) (should|can|do|would) i (put|place|host|run) .*/g,
      'which node has most free memory',
    ],
    [
      /\bwhat (is |are )?(tak|eat|us|fill|hogg|chew|consum)\w* (up )?((all|so|much|the|my|most|of|that) )*(disk |storage )?(space|room|disk|storage)\b|\bwhat (is |are )?(fill|clogg)\w*( up)?|\bwhere (has|did) (all )?(the|my) (disk )?space go(ne)?\b|\bwhat can (i|we|you|be) (safely )?(delete|remove|clean|free)\w*( up)?|\b(biggest|largest) (files|folders|directories)\b/g,
      'what askspace',
    ],
    [
      /\b(free|clear|make|reclaim|get)( up| back)?( (me|some|more|a bit of|a little|disk))* (space|room)\b(?<=^((can|could|would) (you|u) |please |pls |ok |then |so |just |i (need|want) to |how (do|can) i )*\w+( [\w ]+)?)(?<!\b(much|enough|any|most|is|has|have|of|the) free( disk)? (space|room))(?<!^free( disk)? (space|room))|\b(clean|tidy) ?up\b(?! (the |my |some |old )*snap)/g,
      'what askspace',
    ],
    [/^\W*(can you )?(free|clear) (some|a bit)( up)?\W*$/g, 'what askspace'],
    [/\b(is|are) ([\w -]+) (affected|impacted)\b/g, 'is $2 ok'],
    [/\b(can not|does not|is not|will not) load(ing)?\b/g, 'is down'],
    [/\b(anything|everything|things) at home\b/g, '$1'],
    [/\bwhat (is|was|does) the (exact |actual )?error( say| message)?\W*$/g, 'show the log'],
    [/\bwhat (can|could|should) (i|we|you) get rid of\b/g, 'what askspace'],
    [/\b(hass(io)?|smart home)\b/g, 'haos'],
    [/^why not\W*$/g, 'why is it down'],
    [/\b(did (it|that) (work|help)|is it (fixed|better|sorted))\b/g, 'is it ok'],
    [/(?<=^(\w+,? )?(is|are) [\w -]+ )back( up| online)?(?=( now| yet| again)?\W*$)/g, 'up'],
    [/\bit's\b/g, 'it is'],
    [
      /\bwhat (all )?can (you|u|i) (do|ask|say)( here| for me)?(?= ?([,?]|$))|^help( me)?\W*$/g,
      'askabilities',
    ],
    [/\bwhat (may you|can you) do (by yourself|alone|on your own)\b/g, 'autonomy'],
    [
      /\b(m(ay|ight) i ask( whether| if)?|i wonder if you (could|can)|i( would|'d| should) be grateful if you would|if you please)\b/g,
      ' ',
    ],
    [
      /\b((can|could|would|will) (you|u)|would ya|do you know|any idea)\b( please)?|\bat all\b/g,
      ' ',
    ],
    [/\b(tell|remind) me when [\w -]+ (is|are|gets|goes)\b/g, 'should'],
    [/\bremind me (?=wh|how)/g, ''],
    [/ or (is|are|was|can|did|do|does|have|has|am|we|nah|not|what)\b.*/g, '?'],
    [
      /\bany(thing)? (that )?(i|we) (should|need to|have to|must) (know|look|worry|check|see|fix|do)\w*/g,
      'any problem',
    ],
    [/\b(off and (back )?on( again)?)\b/g, 'restart'],
    [/\b(go|carry|come|hold|hang) on\b(?= ?([,?]|$))/g, 'please'],
    [
      /\bi (want|need|would like) (?=[\w -]+ (to be )?(off|on|up|down|running|stopped) ?([,.!]|$))/g,
      'turn ',
    ],
    [/\bdo an? (?=backup|snap|re)/g, 'make '],
    [/\b((?:what|which|who)\b[\w ]+) more\b(?! than)/g, '$1 most'],
    [/\b(last|this) nite\b|\b(in the|this) night\b/g, 'last night'],
    [/\b(tell me|check|see|know|control|checking|wonder(ing)?) (if|whether)\b/g, ', is'],
    [
      /\b(give me|gimme|get me|pull up|bring up a list|can i (see|get|have)|i (want|need|would like) to (see|know))\b/g,
      'show',
    ],
    [/^what (is|are) (an? (?!.* (of|on|for) )|\w+ (for|about)\W*$)/g, 'explain '],
    [
      /\bhow (is it (going|looking)|are (things|we)( doing| looking)?)|\bwhat is going on\b(?! with)/g,
      'how overview',
    ],
    [/\b(what|who) (is )?(eating|using|taking|uses|eats)( up)?( all)?\b/g, 'what most'],
    [/\b(up[ -]to[ -]date|out of date)\b/g, 'outdated'],
    [
      /\b(that|this) (one|vm|container|guest|node|box|thing)\b|(?<=\b(free|on|in|left|running|runs) )there(?= ?\??$)/g,
      'it',
    ],
    [
      /\b(turned|switched|powered) on\b|(?<!\b(is|running) \w+ (is )?(running )?)\bon(?= (or|now|right|still)\b| ?([,?]|$))|(?<=^is [\w -]+ )on(?= ?\??$)/g,
      'up',
    ],
    [/\b(turned|switched|powered) off\b/g, 'down'],
    // These are about the subject of the conversation, if it has one.
    [
      /\b((that|those) (snapshot|backup|update|outage|disk)s?|(the|a) (last |latest |newest |recent )?(logs?|backup|snapshot)(?= (i|we|say|says|show|to)\b| ?[?.!]?$)|what (has )?(changed|happened)|askspace)(?! (of|for|on|in|from|at|with|last|today|overnight|while)\b)(?=\W|$)/g,
      '$& it',
    ],
    [/\btoo(?= ?\??$)/g, 'also'],
    [/\bwill [\w -]+ need\b/g, 'should'],
    [/\bvirtual machine/g, 'vm'],
    [/\bbacked-?up\b/g, 'backed up'],
  ],
  examples: {
    questions: ['how is the cluster?', 'which guests are off?', 'how full is the storage?'],
  },
  orders: {
    forms: {
      start:
        'start X | start X up | start up X | boot X | boot up X | boot X up | power on X | power X on | turn on X | turn X on | switch on X | switch X on | fire up X | spin up X | bring up X | bring X up',
      shutdown:
        'shut down X | shut X down | shutdown X | stop X | turn off X | turn X off | switch off X | switch X off | power off X | power X off | power down X | power X down | halt X | shut off X | shut X off',
      reboot: 'restart X | reboot X | X restart | X reboot',
      force: 'force stop X | force X off | force off X | hard stop X | kill X',
      backup:
        'back up X | back X up | backup X | make a backup of X | take a backup of X | create a backup of X | do a backup of X',
      test: 'test the backup of X | test the last backup of X | test the latest backup of X | run a restore test of X | run a restore test for X | run a restore test on X | do a restore test of X | do a restore test on X | do a restore test for X | test X backup',
      restore: 'restore X as a new guest | restore a copy of X',
      restoreOver: 'restore X over the original',
      findWorking: 'find a working backup of X',
      addToJob: 'add X to the backup job | add X to a backup job',
      rollback: 'roll X back to Y | roll back X to Y | rollback X to Y | revert X to Y',
      images:
        'update the images of X | update the docker images of X | update the docker images on X | update the docker images in X | update the images on X | update the images in X | update docker images on X',
      rehearse:
        'rehearse the update of X | rehearse the update on X | rehearse the update for X | rehearse X update | rehearse updating X | rehearse X',
      memory:
        'set the memory of X to Y | give X Y ram | give X Y of ram | give X Y memory | give X Y of memory | set X memory to Y | set X ram to Y | set X to Y ram',
      cores: 'give X Y cores | set X to Y cores | set X cores to Y | set the cores of X to Y',
      disk: 'grow the disk of X to Y | grow X disk to Y | resize X disk to Y',
      diskBy: 'grow the disk of X by Y | grow X disk by Y',
      tag: 'tag X as Y | tag X with Y | add the tag Y to X | add tag Y to X',
      untag: 'remove the tag Y from X | remove tag Y from X | remove the Y tag from X',
      onboot:
        'make X start at boot | make X start on boot | enable autostart for X | enable autostart on X',
      noOnboot: 'disable autostart for X | disable autostart on X',
      application:
        'update the application of X | update the application in X | update the app in X',
      free: 'free up space on X | free up space in X',
      unlock: 'unlock X',
      mute: 'mute X | silence X | snooze X | mute alerts for X | mute the alerts for X | mute X alerts | leave X alone',
      unmute: 'unmute X | unsilence X | unmute alerts for X | stop leaving X alone',
      pause: 'pause the check X | pause X check | pause the check for X | pause X checks',
      resume: 'resume the check X | resume X check | unpause X check | resume X checks | unpause X',
      snapshot:
        'snapshot X | snapshot X as Y | snapshot X called Y | snapshot X named Y | snapshot X and call it Y | take a snapshot of X called Y | take a snapshot of X named Y | take a snapshot of X | make a snapshot of X | create a snapshot of X',
      migrate: 'move X to Y | migrate X to Y | move X over to Y | X to Y migrate',
      delete: 'delete X | destroy X | remove X',
      update: 'update X | upgrade X | patch X | install updates on X | install updates in X',
      wake: 'wake X | wake up X | wake X up',
    },
    unclear: {
      test: 'restore test X | test restore X',
      restoreOver: 'restore X | restore X from backup',
      restore: 'restore X | restore X from backup',
    },
    polite: [
      'please',
      'pls',
      'plz',
      'kindly',
      'just',
      'now',
      'right now',
      'immediately',
      'asap',
      'quickly',
      'hey',
      'hi',
      'hello',
      'ok',
      'okay',
      'jarvis',
      'thanks',
      'thank you',
      'thx',
      'for me',
      'can you',
      'could you',
      'can u',
      'could u',
      'i want you to',
      'go ahead and',
    ],
    articles: 'the my our',
    kinds: {
      node: 'node host server',
      guest: 'guest machine',
      qemu: 'vm',
      lxc: 'container ct lxc',
    },
    to: 'to',
    remember: /^(please )?remember( that|:) +/i,
    preference: /\b(never|always|only|prefers?|want|must|should|do not|don.t)\b/i,
    times: { tonight: 'tonight', at: 'at', for: 'for' },
    later:
      /\b(tonight|tomorrow|later|(in|for|after) (a|an|\d+|half an) ?(s|sec|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?)|at \d+([:.]\d+)? ?(am|pm)?)$/,
    past: /\s(ok|okay|just restart|just reboot)[.!]*$|\s(restart|reboot) at \d/i,
  },
  texts: {},
}
