/** The sentences about services are written once, for a guest. This rewords them for a node. Pure. */

export const rewordForNode = (text: string): string =>
  text
    .replace(/\b(?:in|(?:from )?inside) (?=(?:the|its) guest\b|\{name\})/g, 'on ')
    .replace(/\bIn (?=the guest\b)/g, 'On ')
    .replace(/\b([Tt]he|its) guest\b(?![-\w]| agent)/g, '$1 node')
