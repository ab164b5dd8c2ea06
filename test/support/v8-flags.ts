/** The flags of Node for processes that run on the scenario clock. */

export const SCENARIO_FLAGS = [
  // Every core runs tests, so none is free for the threads of the collector.
  '--single-threaded-gc',
  // Node waits for its compiler thread before each `beforeExit`, which moves the scenario clock.
  // If that thread waits for a collection just then, both hang for ever (nodejs/node#54918).
  '--no-concurrent-recompilation',
]
