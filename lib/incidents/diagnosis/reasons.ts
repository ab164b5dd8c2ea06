/** Every reason that a diagnosis can give: its cause, its blame, its steps and its words. */

import type { Cause } from './causes.ts'

/**
 * What a reason says about an update that has just been installed. Only `broken` rolls it back unasked, and
 * `stopped` if the service has not run since. With the others, Jarvis waits and then asks.
 */
export type Blame = 'broken' | 'stopped' | 'starting' | 'unready' | 'outside' | 'elsewhere'

type ServiceStep = {
  does: 'start' | 'restart'
  /**
   * `at-once`: the evidence proves that the step interrupts nothing. `when-stalled`: the service must have failed
   * inside its guest without progress for a while. `when-quiet`: a short time without progress is enough.
   */
  runs: 'at-once' | 'when-stalled' | 'when-quiet' | 'on-click'
  /** Until its time has come, the step is unlikely to help, and has the second button. */
  isDiscouraged?: true
}

const START: ServiceStep = { does: 'start', runs: 'at-once' }
const START_ON_CLICK: ServiceStep = { does: 'start', runs: 'on-click' }
const RESTART: ServiceStep = { does: 'restart', runs: 'at-once' }
const RESTART_ON_CLICK: ServiceStep = { does: 'restart', runs: 'on-click' }
const RESTART_WHEN_STALLED: ServiceStep = { does: 'restart', runs: 'when-stalled' }
const WAIT_THEN_RESTART: ServiceStep = {
  does: 'restart',
  runs: 'when-stalled',
  isDiscouraged: true,
}
const RESTART_ANYWAY: ServiceStep = { does: 'restart', runs: 'on-click', isDiscouraged: true }

type Meaning = {
  cause: Cause
  blame: Blame
  /** A sentence without its full stop. `{service}` is "Its service", `{check}` "The check", `{detail}` that of the diagnosis. */
  says: string
  /** The same for its recovery, as one clause. `{it}` is "It", or names the service. */
  past: string
  /** For the line "Cause", where the usual words of its cause would be untrue. */
  causeWords?: string
  /** For the owner, where no repair is offered. */
  advice: string
  /** What the owner should know before a reboot, or before the step for its service. */
  beforeReboot?: string
  beforeRestart?: string
  /** The step that would bring its service back. */
  step?: ServiceStep
  /** The step for its whole guest that fits this reason in particular. */
  guestStep?: 'resume' | 'more-memory' | 'reboot' | 'force-stop'
  /**
   * Where the fault lies, if not in one service. All services of a `guest` share one incident, and all guests
   * with a broken `way`. A `closed-guest` runs no command.
   */
  lies?: 'guest' | 'closed-guest' | 'way'
  /** Nothing is known of the service, so a reboot may help, and after that a way back. */
  isUnseen?: true
  /** A service shows this reason for a while on its way back, so its incident keeps the reason before. */
  isPassing?: true
  /** It is seen to fail inside its guest, so a reboot may help, and after that a way back. */
  isBroken?: true
  /** Its service seems to work, at least for a while, so a start that succeeds does not show that the fault is gone. */
  seemsToWork?: true
  /** No lost node or storage that is still to be reported could explain it better. */
  isCertain?: true | undefined
}

const READ_LOG = 'Read its log.'
const WAIT = 'Give it time: a restart would interrupt its work.'

const crashed = (says: string, past: string): Meaning => ({
  cause: 'crashed',
  blame: 'broken',
  says,
  past,
  advice: READ_LOG,
  step: START,
  isBroken: true,
  isCertain: true,
})
const hangs = (says: string, past: string): Meaning => ({
  cause: 'hangs',
  blame: 'broken',
  says,
  past,
  advice: READ_LOG,
  step: RESTART,
  isBroken: true,
})
const atWork = (cause: 'starting' | 'busy', blame: Blame, says: string, past: string): Meaning => ({
  cause,
  blame,
  says,
  past,
  advice: WAIT,
  step: WAIT_THEN_RESTART,
})
const stuck = (cause: 'hangs' | 'unknown', blame: Blame, says: string, past: string): Meaning => ({
  cause,
  blame,
  says,
  past,
  advice: READ_LOG,
  step: RESTART_WHEN_STALLED,
  isBroken: true,
})

const meanings = {
  failed: crashed('{service} has failed', '{it} crashed'),
  exited: crashed('{service} has exited with code {detail}', '{it} crashed'),
  'out-of-memory': crashed('{service} was killed for lack of memory', '{it} ran out of memory'),
  'not-startable': {
    ...crashed(
      '{service} is down, and Docker cannot start it',
      '{it} had failed to start in Docker',
    ),
    causeWords: 'Docker reports an error at the start',
  },
  'docker-broken': {
    ...crashed(
      'Docker cannot start {detail} containers of the guest',
      'Docker could not start the containers of the guest',
    ),
    causeWords: 'Docker reports an error at each start',
    lies: 'guest',
  },
  'docker-not-back': {
    ...crashed(
      'Docker has not come back after a package upgrade',
      'Docker had not come back after a package upgrade',
    ),
    causeWords: 'The upgrade has not started it again',
    lies: 'guest',
  },
  'not-back': {
    ...crashed(
      '{service} has not come back after a restart of Docker or its guest',
      '{it} had not come back after a restart of Docker or its guest',
    ),
    causeWords: 'It was not started again',
  },
  'not-started': {
    ...crashed('{service} has not come up at the boot', '{it} had not come up at the boot'),
    causeWords: 'It is enabled, but was not started',
    // It may still wait for the units that come before it.
    isCertain: undefined,
  },
  'not-enabled': {
    ...crashed(
      '{service} ran before the boot, but is not set to start at boot',
      '{it} was not set to start at boot',
    ),
    causeWords: 'It is not enabled',
    advice: 'Start it, and enable it.',
  },
  'stopped-by-upgrade': {
    ...crashed(
      '{service} was stopped together with {detail} during a package upgrade',
      '{it} had been stopped by a package upgrade',
    ),
    causeWords: 'The upgrade has not started it again',
  },
  ended: {
    ...crashed('{service} has ended by itself', '{it} had exited without an error'),
    causeWords: 'It has ended without an error, and was not started again',
    // A service that restarts itself is down for a moment too.
    isCertain: undefined,
  },
  'no-process': {
    ...crashed('{service} counts as active, but has no process left', '{it} had no process left'),
    step: RESTART,
  },
  'crash-loop': {
    cause: 'crashed',
    blame: 'broken',
    says: '{service} crashes again after each start',
    past: '{it} crashed after each start',
    advice: 'Read its log and remove the cause. A restart helps only after that.',
    isBroken: true,
    seemsToWork: true,
    step: RESTART_ANYWAY,
  },
  'keeps-crashing': {
    cause: 'crashed',
    blame: 'broken',
    says: '{service} has crashed {detail} times within six hours',
    past: '{it} kept crashing',
    advice: 'systemd starts it again each time. Read its log to find the cause.',
    step: WAIT_THEN_RESTART,
  },
  'keeps-running-out': {
    cause: 'crashed',
    blame: 'broken',
    says: '{service} keeps running out of memory: {detail} times within six hours',
    past: '{it} kept running out of memory',
    causeWords: 'It was killed for lack of memory',
    advice: 'systemd starts it again each time. Give its guest more memory, or let it use less.',
    step: WAIT_THEN_RESTART,
  },

  frozen: {
    ...hangs('{service} hangs: a signal has stopped its processes', '{it} hung'),
    isCertain: true,
  },
  deadlocked: hangs(
    '{service} hangs: it answers nothing inside its guest, and does no work',
    '{it} hung',
  ),
  spinning: stuck(
    'hangs',
    'starting',
    '{service} uses the processor, but neither answers nor makes progress',
    '{it} used the processor without answering',
  ),
  'application-silent': stuck(
    'hangs',
    'broken',
    '{service} runs, but does not answer the web server in front of it',
    '{it} did not answer its web server',
  ),
  'memory-full': {
    ...stuck(
      'hangs',
      'unready',
      'The memory of the guest is full',
      'The memory of the guest was full',
    ),
    advice: 'Give the guest more memory. A restart or a reboot frees it only for a while.',
    lies: 'guest',
    guestStep: 'more-memory',
  },
  'vm-frozen': {
    cause: 'hangs',
    blame: 'unready',
    says: 'The VM is frozen: its guest agent and all its services have fallen silent',
    past: 'The VM was frozen',
    advice: 'Look at its console, then force it off and start it again.',
    lies: 'closed-guest',
    guestStep: 'force-stop',
  },

  starting: atWork('starting', 'starting', '{service} is starting', '{it} was slow to start'),
  migrating: {
    ...atWork(
      'starting',
      'starting',
      '{service} is still starting, and reads or writes data all the time',
      '{it} was slow to start',
    ),
    advice: 'It may be migrating or repairing its data, so do not restart it.',
  },
  'just-started': atWork(
    'starting',
    'unready',
    '{service} has just started, and does not answer properly yet',
    '{it} did not answer properly after its start',
  ),
  'just-updated': atWork(
    'starting',
    'unready',
    'The guest was updated recently',
    '{it} did not answer properly after an update',
  ),
  installing: {
    cause: 'starting',
    blame: 'starting',
    says: 'The guest is installing packages, which may or may not be the cause',
    past: '{it} was down while the guest installed packages',
    advice: 'Jarvis waits up to an hour for the installation to end, and then looks again.',
    lies: 'guest',
  },
  working: atWork(
    'busy',
    'starting',
    '{service} is busy, and makes progress',
    '{it} was too busy to answer',
  ),
  slow: {
    cause: 'busy',
    blame: 'starting',
    says: '{service} answers, but too slowly',
    past: '{it} answered too slowly',
    advice: WAIT,
    step: RESTART_ANYWAY,
  },
  unavailable: atWork(
    'busy',
    'starting',
    '{service} says that it is unavailable for now',
    '{it} reported that it was unavailable',
  ),
  maintenance: {
    ...atWork(
      'busy',
      'starting',
      '{service} says that it is in maintenance mode',
      '{it} was in maintenance mode',
    ),
    causeWords: 'Maintenance mode',
    // A restart does not end that mode, and a backup or an update may be running.
    step: RESTART_ANYWAY,
    advice: 'If no update or backup is running, switch that mode off in the application.',
  },
  'guest-overloaded': {
    cause: 'busy',
    blame: 'starting',
    says: 'The guest has no processor time left',
    past: 'The guest had no processor time left',
    advice: 'See what keeps it busy, or give it more cores.',
    step: RESTART_ANYWAY,
    lies: 'guest',
  },

  stopped: {
    cause: 'stopped',
    blame: 'stopped',
    says: '{service} has been stopped',
    past: '{it} had been stopped',
    advice: 'Start it, or pause the check if it is meant to be off.',
    step: START_ON_CLICK,
  },
  asleep: {
    cause: 'stopped',
    blame: 'elsewhere',
    says: 'The VM has gone to sleep',
    past: 'The VM had gone to sleep',
    causeWords: 'Its power settings have suspended it',
    advice: 'Resume it, and switch off sleep in its power settings.',
    isCertain: true,
    lies: 'closed-guest',
    guestStep: 'resume',
  },
  'vm-paused': {
    cause: 'stopped',
    blame: 'elsewhere',
    says: 'The VM is paused',
    past: 'The VM had been paused',
    causeWords: 'Its VM is paused',
    advice: 'Resume the VM, or pause the check if that is intended.',
    lies: 'closed-guest',
    guestStep: 'resume',
  },
  paused: {
    cause: 'stopped',
    blame: 'outside',
    says: '{service} has been paused',
    past: '{it} had been paused',
    advice: 'Resume it with docker unpause, or pause the check.',
  },
  removed: {
    cause: 'stopped',
    blame: 'broken',
    says: '{service} has been removed',
    past: '{it} had been removed',
    advice: 'Create it again, or delete the check.',
  },

  'works-inside': {
    cause: 'blocked',
    blame: 'outside',
    says: '{service} runs, but cannot be reached over the network',
    past: '{it} could not be reached over the network',
    advice: 'Check what lies between Jarvis and the service: a proxy, a firewall or a bridge.',
    lies: 'way',
  },
  'refuses-clients': {
    cause: 'blocked',
    blame: 'broken',
    says: '{service} runs, but {detail}',
    past: '{it} refused its clients',
    advice: 'Its applications may be refused too. Check its access rules and limits.',
  },
  'cannot-save': {
    cause: 'blocked',
    blame: 'broken',
    says: '{service} runs, but refuses writes because it cannot save its data',
    past: '{it} could not save its data',
    causeWords: 'It cannot save its data',
    advice:
      'Its log says why; usually its disk is full, or it may not write to its folder. It recovers by itself once it can save. A restart before that loses what it has not saved.',
  },
  'local-only': {
    cause: 'blocked',
    blame: 'broken',
    says: 'The service works inside its guest, but listens on loopback only',
    past: '{it} listened on loopback only',
    advice: 'Let it listen on the address of its guest, or check the proxy in front of it.',
  },
  unpublished: {
    cause: 'blocked',
    blame: 'broken',
    says: '{service} runs, but no longer publishes port {detail}',
    past: '{it} no longer published port {detail}',
    advice: 'Publish that port again, or change the check.',
  },
  'missed-address': {
    cause: 'blocked',
    blame: 'broken',
    says: '{service} has not listened on its usual address since its guest booted',
    past: '{it} did not listen on its usual address after a boot',
    advice: 'Let it start after the network, or check the address on which it listens.',
    step: RESTART,
    isCertain: true,
  },
  filtered: {
    cause: 'blocked',
    blame: 'outside',
    says: '{service} listens, but no connection reaches it inside its guest either',
    past: '{it} could not be reached, even from inside its guest',
    advice: 'Check the firewall inside the guest, and the address on which the service listens.',
    lies: 'guest',
  },
  'no-link': {
    cause: 'blocked',
    blame: 'outside',
    says: 'The network card of the guest is disconnected',
    past: 'The network card of the guest was disconnected',
    advice:
      'Clear "Disconnect" on its network device in Proxmox, or bring the interface up inside.',
    isCertain: true,
    lies: 'guest',
  },
  'address-taken': {
    cause: 'blocked',
    blame: 'outside',
    says: '{service} runs, but the address {detail}',
    past: 'Another device had the address of its guest',
    advice:
      'Give one of the two another address, and keep fixed addresses out of the range of your DHCP server.',
    isCertain: true,
    lies: 'guest',
  },
  'address-changed': {
    cause: 'blocked',
    blame: 'outside',
    says: 'The address of the guest has changed {detail}',
    past: 'The address of the guest had changed {detail}',
    advice:
      'Reserve the old address for it in your DHCP server, or use the new address wherever you used the old one.',
    isCertain: true,
    lies: 'guest',
  },
  'no-address': {
    cause: 'blocked',
    blame: 'outside',
    says: 'The guest has no IP address',
    past: 'The guest had no IP address',
    advice: 'Check your DHCP server. A reboot makes the guest ask it again.',
    lies: 'guest',
    beforeReboot: 'A reboot makes it ask your DHCP server again.',
    guestStep: 'reboot',
  },
  'lost-network': {
    cause: 'blocked',
    blame: 'outside',
    says: '{service} lost its network when {detail} restarted',
    past: '{it} had lost its network when {detail} restarted',
    advice: 'Restart it, so that it joins that network again.',
    step: { does: 'restart', runs: 'when-quiet' },
  },
  'proxy-dead': {
    cause: 'blocked',
    blame: 'outside',
    says: 'The proxy {detail} does not pass requests on',
    past: 'The proxy {detail} did not pass requests on',
    advice: 'Check the proxy.',
    lies: 'way',
  },
  'no-name': {
    cause: 'blocked',
    blame: 'outside',
    says: 'The host name does not resolve',
    past: 'The host name did not resolve',
    advice: 'Check its DNS record, and the DNS server that Jarvis uses.',
    lies: 'way',
  },

  'disk-failed': {
    cause: 'dependency',
    blame: 'elsewhere',
    says: 'In the guest, {detail}',
    past: 'A file system of the guest could not be used',
    advice:
      'Repair that first. Until then, a restart may not help, or start the application without its data.',
    step: RESTART_ANYWAY,
    lies: 'guest',
  },
  'needs-failed': {
    cause: 'dependency',
    blame: 'broken',
    says: '{service} needs {detail}, which is not available',
    past: '{it} could not run without {detail}',
    advice: 'Bring {detail} back first.',
  },
  'lacks-need': {
    cause: 'dependency',
    blame: 'unready',
    says: '{service} runs, but it needs {detail}, which is not available',
    past: '{it} could not work without {detail}',
    advice: 'Bring {detail} back first.',
    step: RESTART_ANYWAY,
  },
  'lacks-device': {
    cause: 'dependency',
    blame: 'elsewhere',
    says: '{service} runs, but it needs {detail}, which is not available',
    past: '{it} could not work without {detail}',
    advice: 'Bring {detail} back first.',
    step: RESTART_ANYWAY,
  },
  'device-gone': {
    cause: 'dependency',
    blame: 'elsewhere',
    says: '{service} needs the device {detail}, which is gone',
    past: '{it} had lost the device {detail}',
    advice:
      'Plug the device in again, and check that the guest still gets it: its name or USB port may have changed.',
  },
  'neighbour-failed': {
    cause: 'dependency',
    blame: 'broken',
    says: '{service} probably fails because {detail} is down',
    past: '{it} had failed together with {detail}',
    advice: 'Bring {detail} back first.',
    step: RESTART_ANYWAY,
  },
  'waits-for': {
    cause: 'dependency',
    blame: 'unready',
    says: '{service} is idle, and seems to wait for {detail}, which does not answer',
    past: '{it} seemed to wait for {detail}',
    advice: 'Check that service first.',
    step: RESTART_ANYWAY,
  },
  'need-is-full': {
    cause: 'dependency',
    blame: 'unready',
    says: '{service} needs {detail}, which has reached its limit of connections',
    past: '{it} got no connection from {detail}',
    advice: 'Find the client that holds so many connections, or raise the limit.',
    step: WAIT_THEN_RESTART,
  },
  'no-docker': {
    cause: 'dependency',
    blame: 'broken',
    says: 'Docker does not run in the guest',
    past: 'Docker was not running',
    advice: 'Start Docker.',
    step: START_ON_CLICK,
    lies: 'guest',
  },
  'behind-it': {
    cause: 'dependency',
    blame: 'unready',
    says: '{service} runs, but gets no answer from the application behind it',
    past: '{it} got no answer from the application behind it',
    advice: 'Check that application. If the check names its unit or container, Jarvis examines it.',
    step: RESTART_ANYWAY,
  },
  'behind-is-new': {
    cause: 'dependency',
    blame: 'unready',
    says: '{service} gets no answer from the application behind it, and {detail} was started anew just before',
    past: '{it} got no answer after {detail} was started anew',
    causeWords: 'The application may still be starting, or have a new address',
    advice:
      'Give {detail} time while it is starting. If it works, restart the proxy, which then finds it again.',
    step: RESTART_ANYWAY,
  },
  // Some resolvers stay without their upstream servers until they are restarted.
  'no-upstream': {
    cause: 'dependency',
    blame: 'elsewhere',
    says: '{service} runs, but cannot resolve names through its upstream servers',
    past: '{it} could not resolve names through its upstream servers',
    causeWords: 'The internet connection or the upstream DNS servers may be down',
    advice: 'Check the internet connection, and the upstream servers in its settings.',
    step: WAIT_THEN_RESTART,
  },
  // Its workers may just as well be stuck themselves.
  'silent-server': {
    cause: 'dependency',
    blame: 'unready',
    says: '{service} takes requests, and seems to wait for the application behind it',
    past: '{it} took requests without answering them',
    advice: 'Check that application. If the check names its unit or container, Jarvis examines it.',
    step: WAIT_THEN_RESTART,
  },

  'never-passed': {
    cause: 'wrong-check',
    blame: 'outside',
    says: '{check} has never passed',
    past: 'The check had never passed before',
    advice: 'Compare its address and port with those of the service.',
  },
  'no-such-unit': {
    cause: 'wrong-check',
    blame: 'broken',
    says: 'The guest has no service {detail}',
    past: 'The guest had no service {detail}',
    advice: 'Correct the unit of the check.',
  },
  'earlier-guest': {
    cause: 'wrong-check',
    blame: 'outside',
    says: '{check} belongs to an earlier guest with the VMID {detail}',
    past: 'The check belonged to an earlier guest',
    advice: 'Delete the check, or give it its new guest.',
    lies: 'guest',
  },
  'guest-gone': {
    cause: 'wrong-check',
    blame: 'outside',
    says: 'The guest {detail} no longer exists',
    past: 'The guest {detail} did not exist',
    advice: 'Delete the check, or give it its new guest.',
    lies: 'guest',
  },

  'timed-out': {
    cause: 'unknown',
    blame: 'broken',
    says: '{service} took too long to start or to stop, and systemd has ended it',
    past: '{it} had taken too long to start or to stop',
    advice: READ_LOG,
    step: START_ON_CLICK,
    isBroken: true,
  },
  watching: {
    cause: 'unknown',
    blame: 'unready',
    says: '{service} runs, but does not answer',
    past: '{it} had stopped answering',
    advice: READ_LOG,
    step: RESTART_WHEN_STALLED,
    isPassing: true,
  },
  unexamined: {
    cause: 'unknown',
    blame: 'unready',
    says: '{service} runs, but Jarvis could not see yet whether it is at work',
    past: '{it} did not answer properly',
    advice: 'Read its log before you restart it.',
    step: RESTART_ANYWAY,
    isPassing: true,
  },
  recovering: {
    cause: 'unknown',
    blame: 'unready',
    says: '{service} seems to be recovering',
    past: '{it} did not answer properly',
    advice: 'Wait for the next run of the check.',
    isPassing: true,
  },
  // It may still be a slow start, which is no reason for a reboot or a restore.
  'idle-since-start': {
    cause: 'unknown',
    blame: 'unready',
    says: '{service} has been idle since its start, and does not answer properly',
    past: '{it} did not answer properly after its start',
    advice: 'It may still be starting. If it stays down, its incident will offer the next step.',
    step: WAIT_THEN_RESTART,
  },
  'same-error': {
    cause: 'unknown',
    blame: 'unready',
    says: '{service} fails as it did before its restart',
    past: '{it} did not answer properly',
    advice: 'It may need more time. If it stays down, its incident will offer the next step.',
    step: WAIT_THEN_RESTART,
  },
  'error-persists': stuck(
    'unknown',
    'unready',
    '{service} still fails as it did before its restart',
    '{it} did not answer properly',
  ),
  'fails-inside': stuck(
    'unknown',
    'broken',
    '{service} runs, but does not answer properly, even from inside the guest',
    '{it} did not answer properly',
  ),
  'not-recovered': stuck(
    'unknown',
    'broken',
    '{service} has not recovered since {detail}',
    '{it} had not recovered since {detail}',
  ),
  unproven: {
    cause: 'unknown',
    blame: 'unready',
    says: '{service} runs, but Jarvis could not find out whether it works',
    past: '{it} did not answer properly',
    advice: READ_LOG,
    step: RESTART_ON_CLICK,
  },
  'not-booted': {
    cause: 'unknown',
    blame: 'unready',
    says: 'The VM is on, but nothing in it has answered since its start',
    past: 'Nothing in the VM answered after its start',
    causeWords: 'Its system may not have booted',
    advice: 'Look at its console.',
    beforeReboot:
      'Look at its console first: it may still be booting, or wait there with an error.',
    lies: 'closed-guest',
    isUnseen: true,
    isPassing: true,
  },
  flapping: {
    cause: 'unknown',
    blame: 'unready',
    says: '{service} keeps failing for a short time',
    past: '{it} kept failing for a short time',
    advice: READ_LOG,
    seemsToWork: true,
    step: RESTART_WHEN_STALLED,
  },
  'reported-broken': {
    cause: 'unknown',
    blame: 'unready',
    says: 'Jarvis sees no failure, but {detail} says that it is broken',
    past: '{it} was reported as broken',
    advice: READ_LOG,
    seemsToWork: true,
    step: RESTART_ON_CLICK,
  },
  // Only a service without a check has the next four reasons.
  unhealthy: {
    cause: 'hangs',
    blame: 'unready',
    says: '{service} fails its health check',
    past: '{it} failed its health check',
    advice: 'Read its log. Restart it unless it is at work, as after an update.',
    beforeRestart: 'Read its log first: it may be at work, as after an update.',
    step: RESTART_ON_CLICK,
    isBroken: true,
  },
  'recovery-mode': {
    cause: 'unknown',
    blame: 'broken',
    says: '{service} runs in recovery mode, without its automations and devices',
    past: '{it} was in recovery mode',
    causeWords: 'It could not load its configuration',
    advice: 'Correct the error that its log or "ha core check" names, and restart it.',
    beforeRestart: 'First correct the error that its log or "ha core check" names.',
    step: RESTART_ON_CLICK,
    isBroken: true,
  },
  'safe-mode': {
    cause: 'unknown',
    blame: 'broken',
    says: '{service} runs in safe mode, without its custom integrations',
    past: '{it} was in safe mode',
    causeWords: 'It was started in safe mode',
    advice: 'Replace or remove the faulty custom integration, and restart it.',
    beforeRestart:
      'A restart ends safe mode, so first replace or remove the faulty custom integration.',
    step: RESTART_ON_CLICK,
  },
  'supervisor-busy': {
    cause: 'starting',
    blame: 'starting',
    says: '{service} is unavailable while Home Assistant is {detail}',
    past: '{it} was down while Home Assistant was {detail}',
    advice: 'Jarvis waits until that has ended. "ha jobs info" shows its progress.',
  },
  'on-trial': {
    cause: 'starting',
    blame: 'unready',
    says: '{service} has just started again',
    past: '',
    advice: 'It has started again, but has not yet run for a minute.',
    step: RESTART_ON_CLICK,
  },
  opening: {
    cause: 'starting',
    blame: 'unready',
    says: '{service} has just started again',
    past: '',
    advice: 'It has started again, but does not listen on port {detail} yet.',
    step: RESTART_ON_CLICK,
  },
  'port-closed': {
    cause: 'unknown',
    blame: 'unready',
    says: '{service} runs, but no longer listens on port {detail}',
    past: '{it} no longer listened on port {detail}',
    advice: 'Read its log. Another program may have taken the port.',
    step: RESTART_ON_CLICK,
    isBroken: true,
  },
  // For these three, the result of the check says all that is known.
  certificate: {
    cause: 'certificate',
    blame: 'outside',
    says: '',
    past: 'The certificate was not accepted',
    advice: '',
  },
  'wrong-answer': {
    cause: 'unknown',
    blame: 'broken',
    says: '',
    past: '{it} did not answer as its check expects',
    advice: '',
    step: RESTART_ANYWAY,
  },
  unseen: {
    cause: 'unknown',
    blame: 'unready',
    says: '',
    past: '',
    advice: '',
    lies: 'closed-guest',
    isUnseen: true,
    isPassing: true,
  },
} satisfies Record<string, Meaning>

export type OutageReason = keyof typeof meanings

export const reasons = Object.keys(meanings) as OutageReason[]

export const meaningOf = (reason: OutageReason): Meaning => meanings[reason]

/** Returns what had happened, for a recovery. */
export const describePast = (reason: OutageReason, detail = '', subject = 'It'): string =>
  meaningOf(reason)
    .past.replace('{it}', () => subject)
    .replace('{detail}', () => detail)

/** What Jarvis can repair comes first, then what a person can, then what only explains. */
export const rankReason = (reason: OutageReason): number => {
  const { step, says } = meaningOf(reason)
  if (step && !step.isDiscouraged) return step.runs === 'at-once' ? 0 : 1
  return says ? 2 : 3
}
