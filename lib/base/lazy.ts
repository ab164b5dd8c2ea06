/** Makes a value when it is first asked for, and keeps it. For what would slow down every start. */
export const lazy = <T extends object>(make: () => T): (() => T) => {
  let value: T | undefined
  return () => (value ??= make())
}
