/** `/claude/relay`: Anthropic's Messages API for runs that log in through Jarvis. */
import { minutes } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import type { RelayEndpoint } from '../../lib/workspaces/agents/relay.ts'
import { route } from '../http/route.ts'

const relayed = (endpoint: RelayEndpoint, summary: string) =>
  route(
    {
      method: 'post',
      path: paths.claudeRelay(endpoint),
      scope: 'view',
      runs: true,
      // The relay counts the bytes of a run together. The time is that of the API.
      limits: { body: 'handler', ms: minutes(10) },
      summary,
      types: ['text/event-stream'],
      outcomes: {
        400: 'A limit is reached, or the price of the model is unknown.',
        403: 'This is not the token of a run that uses the relay.',
        413: 'The request has more than 32 MB.',
        429: 'The run sends too many requests or bytes at once.',
        502: 'Anthropic does not answer.',
      },
    },
    ({ c, caller }, app) => app.claude.relay(caller.token?.id, endpoint, c.req.raw),
  )

export const claudeRelay = [
  relayed('/v1/messages', 'Passes a request of an agent to Anthropic, and charges its run.'),
  relayed('/v1/messages/count_tokens', 'Lets Anthropic count tokens, which is free.'),
]
