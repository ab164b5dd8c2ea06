# What Claude's models cost, in US dollars per million tokens, and what has to be known to ask them.
# A model that is not in this list has no known price: it is booked as such, and a budget does not let it
# be asked. cacheRead and cacheWrite are factors of `in`; cacheWrite is the one of five minutes, which is
# the one that is used. long: what counts for the whole call when its prompt has more tokens than `over`.
# thinking: the least that the model can be told; without it the model decides for itself.
asOf: 2026-12-21
source: https://platform.claude.com/docs/en/about-claude/pricing
models:
  claude-haiku-5-5:
    in: 0.10
    out: 0.50
    cacheRead: 0.10
    cacheWrite: 1.25
    long: { over: 100000, in: 0.50, out: 2.50 }
    window: 1000000
    thinking: disabled
  claude-sonnet-5-5:
    in: 2
    out: 10
    cacheRead: 0.05
    cacheWrite: 1.25
    window: 1000000
    thinking: between_tools
  claude-opus-5-5:
    in: 4
    out: 20
    cacheRead: 0.05
    cacheWrite: 1.25
    window: 1000000
  claude-fable-5-1:
    in: 10
    out: 50
    cacheRead: 0.025
    cacheWrite: 1.25
    window: 1000000
  claude-sonnet-5-6:
    in: 2
    out: 10
    # Claude Code 2.1.358 computes its costs with this factor.
    cacheRead: 0.05
    cacheWrite: 1.25
    window: 1000000
  claude-opus-5-6:
    in: 4
    out: 20
    cacheRead: 0.05
    cacheWrite: 1.25
    window: 1000000
  claude-fable-5-2:
    in: 8
    out: 40
    cacheRead: 0.025
    cacheWrite: 1.25
    window: 1000000
