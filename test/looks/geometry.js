/** Runs in the page. Each check returns its faults as texts. Lengths are CSS pixels. */
window.geometry = (() => {
  const TARGETS = 'a[href], button, summary, input, select, textarea, [role=button], [role=tab]'
  const EVERYWHERE = { left: 0, top: -Infinity, right: Infinity, bottom: Infinity }
  /** Half the height of letters, as a share of the font size. Their boxes are far higher. */
  const HALF_INK = 0.35

  const tagOf = (element) => [element.localName, ...element.classList].join('.')
  const describe = (element) => {
    const text = (element.textContent || element.name || '').trim().replace(/\s+/g, ' ')
    const around = element.parentElement.closest('[class], td, th') ?? element.parentElement
    return `${tagOf(around)} ${tagOf(element)} "${text.slice(0, 30)}"`
  }

  const intersect = (a, b) => ({
    left: Math.max(a.left, b.left),
    top: Math.max(a.top, b.top),
    right: Math.min(a.right, b.right),
    bottom: Math.min(a.bottom, b.bottom),
  })
  const hasArea = ({ left, top, right, bottom }) => right - left > 1.5 && bottom - top > 1.5
  const isShown = (element) =>
    element.checkVisibility({ visibilityProperty: true, opacityProperty: true })

  /** Menus, dialogs and fixed bars have a ground of their own, and may cover the page. */
  const isLayer = ({ position, backgroundColor, backgroundImage }) =>
    /fixed|sticky|absolute/.test(position) &&
    (backgroundColor !== 'rgba(0, 0, 0, 0)' || backgroundImage !== 'none')

  /** The layer of an element, and the rectangle outside of which its content is cut off. */
  const frameOf = (element, known) => {
    if (element === document.body) return { clip: EVERYWHERE }
    if (known.has(element)) return known.get(element)
    const style = getComputedStyle(element)
    const frame = { ...frameOf(element.parentElement, known) }
    if (style.position === 'fixed') frame.clip = EVERYWHERE
    // The stack of toasts is fixed, but each toast has the ground.
    if (isLayer(style) || element.matches('.toast')) frame.layer = element
    if (style.overflow !== 'visible' && style.display !== 'inline')
      frame.clip = intersect(frame.clip, element.getBoundingClientRect())
    known.set(element, frame)
    return frame
  }

  const textLines = () => {
    const [lines, known, range] = [[], new Map(), document.createRange()]
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
    for (let node = walker.nextNode(); node; node = walker.nextNode()) {
      const element = node.parentElement
      if (!node.data.trim() || !isShown(element)) continue
      const { clip, layer } = frameOf(element, known)
      const size = Number.parseFloat(getComputedStyle(element).fontSize)
      range.selectNode(node)
      for (const { left, right, y, height } of range.getClientRects()) {
        const [middle, half] = [y + height / 2, Math.min(size, height) * HALF_INK]
        const box = intersect(clip, { left, right, top: middle - half, bottom: middle + half })
        if (hasArea(box)) lines.push({ ...box, node, element, layer })
      }
    }
    return lines.sort((a, b) => a.top - b.top)
  }

  const overlaps = () =>
    textLines().flatMap((line, i, lines) => {
      const found = []
      for (let k = i + 1; lines[k]?.top < line.bottom; k++) {
        const other = lines[k]
        if (
          other.node !== line.node &&
          other.layer === line.layer &&
          hasArea(intersect(line, other))
        )
          found.push(`text over text: ${describe(line.element)} and ${describe(other.element)}`)
      }
      return found
    })

  const sidewaysScroll = () => {
    const { scrollWidth, clientWidth } = document.documentElement
    if (scrollWidth <= clientWidth) return []
    const beyond = textLines().find(({ right }) => right > clientWidth)
    const reason = beyond ? `, at ${describe(beyond.element)}` : ''
    return [`scrolls sideways: by ${scrollWidth - clientWidth} px${reason}`]
  }

  const isInline = (element) => getComputedStyle(element).display === 'inline'

  /** WCAG 2.5.5 and 2.5.8 exempt links within a line of text. */
  const isInText = (element) =>
    element instanceof HTMLElement &&
    isInline(element) &&
    ([...element.parentElement.childNodes].some(
      (node) =>
        node !== element &&
        /\w/.test(node.textContent) &&
        (node instanceof Text || (!node.matches(TARGETS) && isInline(node))),
    ) ||
      isInText(element.parentElement))

  /** What takes the click: the element, its labels, and an `::after` that enlarges it. */
  const areasOf = (element) => {
    const areas = [element, ...(element.labels ?? [])].map((one) => one.getBoundingClientRect())
    const { position, width, height } = getComputedStyle(element, '::after')
    if (position !== 'absolute') return areas
    return [...areas, { width: Number.parseFloat(width), height: Number.parseFloat(height) }]
  }

  /** The size of a stroke is part of its reading, and lists lead to the same pages. WCAG 2.5.8 exempts both. */
  const isStroke = (element) => element.matches('#ring a:not(.core)')

  const smallTargets = (least) => {
    const known = new Map()
    return [...document.querySelectorAll(TARGETS)]
      .filter((one) => !one.disabled && isShown(one) && !isInText(one) && !isStroke(one))
      .filter((one) => hasArea(intersect(frameOf(one, known).clip, one.getBoundingClientRect())))
      .filter((one) => areasOf(one).every((a) => Math.round(Math.min(a.width, a.height)) < least))
      .map((one) => {
        const { width, height } = one.getBoundingClientRect()
        return `target under ${least} px: ${describe(one)} ${Math.round(width)} × ${Math.round(height)}`
      })
  }

  return { overlaps, sidewaysScroll, smallTargets }
})()
