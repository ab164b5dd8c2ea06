/** The exports of a package from `import()`. In the bundle, a CommonJS package has them only as its default. */
export const exportsOf = <Package extends object>(loaded: Package): Package =>
  (loaded as { default?: Package }).default ?? loaded
