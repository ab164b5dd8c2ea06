/**
 * Carries what somebody is using through each update of a page: the fields of a form in use, a refused form,
 * open folds, the focus and selected text. htmx keeps an element whose id is in the update too, so each of them
 * and its twin in the update get one id for that moment.
 */
;(() => {
  const FIELDS = 'input, select, textarea'
  const VISIBLE_FIELDS = 'input:not([type="hidden"]), select, textarea'
  /** Their content does not come with the update. */
  const LOADED_APART = '[hx-get], [hx-morph-skip]'

  /** @typedef {HTMLInputElement & HTMLSelectElement} Field */

  /** @param {Field} field */
  const isTick = ({ type }) => type === 'checkbox' || type === 'radio'

  /** @param {Field} field */
  const isEdited = (field) => {
    if (isTick(field)) return field.checked !== field.defaultChecked
    if (!field.options) return field.value !== field.defaultValue
    const options = [...field.options]
    const hasDefault = field.multiple || options.some((one) => one.defaultSelected)
    return hasDefault
      ? options.some((one) => one.selected !== one.defaultSelected)
      : field.selectedIndex > 0
  }

  /** @param {Field} field */
  const hasTypedText = (field) => !isTick(field) && !field.options && isEdited(field)

  /** @returns {HTMLFormElement[]} */
  const listFormsInUse = () => {
    const used = [...document.querySelectorAll(VISIBLE_FIELDS)].filter(
      (field) => field.form && (field === document.activeElement || isEdited(field)),
    )
    const refused = document.querySelectorAll('form[data-refused]')
    return [...new Set([...used.map(({ form }) => form), ...refused])]
  }

  // A field named `id` or `action` hides that property of its form.
  /** @param {Element} element */
  const idOf = (element) => element.getAttribute('id')
  /** @param {Element} element */
  const placeOf = (element) => element.parentElement?.closest('[id]:not(form)')?.id
  /** @param {Element} form */
  const keyOfForm = (form) => idOf(form) ?? `${placeOf(form)} ${form.getAttribute('action')}`
  /** @param {Element} fold Its title may hold a count. */
  const keyOfFold = (fold) =>
    idOf(fold) ?? `${placeOf(fold)} ${fold.firstElementChild?.textContent.replace(/\d+/g, '')}`
  /** @param {Field} field */
  const keyOfField = (field) => [field.type, field.name, isTick(field) && field.value].join()

  /**
   * Elements with the same key are paired in their order.
   * @param {Element} element
   * @param {Iterable<Element>} olds
   * @param {Iterable<Element>} news
   * @param {(one: any) => string} keyOf
   */
  const findTwin = (element, olds, news, keyOf) => {
    const key = keyOf(element)
    const [before, now] = [olds, news].map((all) => [...all].filter((one) => keyOf(one) === key))
    return now[before.indexOf(element)]
  }

  /**
   * @param {ParentNode} root
   * @param {Element} form
   */
  const listFields = (root, form) => [
    ...form.querySelectorAll(FIELDS),
    ...(idOf(form)
      ? root.querySelectorAll(`:is(${FIELDS})[form="${CSS.escape(idOf(form))}"]`)
      : []),
  ]

  /**
   * Returns the pairs of an element and its twin. `isFrozen`: the element is not changed at all.
   * @param {HTMLFormElement} form
   * @param {Element} target
   * @param {DocumentFragment} update
   */
  const pairForm = (form, target, update) => {
    const forms = [target, update].map((root) => root.querySelectorAll('form'))
    const twin = findTwin(form, ...forms, keyOfForm)
    const fields = listFields(target, form)
    const isRefused = form.hasAttribute('data-refused')
    if (!twin) {
      if (!isRefused && !fields.some(hasTypedText)) return []
      const place = update.getElementById(placeOf(form)) ?? update.firstElementChild
      return [
        { old: form, twin: place.appendChild(document.createElement('form')), isFrozen: true },
      ]
    }
    if (isRefused) return [{ old: form, twin, isFrozen: true }]
    const news = listFields(update, twin)
    const pairs = fields.flatMap((old) => {
      const isNeeded = old.type === 'hidden' || hasTypedText(old)
      const found =
        findTwin(old, fields, news, keyOfField) ?? (isNeeded && twin.appendChild(old.cloneNode()))
      // A box may become disabled, but a new default would move the tick.
      if (found && isTick(old)) found.defaultChecked = old.defaultChecked
      return found ? [{ old, twin: found, isFrozen: !isTick(old) }] : []
    })
    return [{ old: form, twin }, ...pairs]
  }

  /**
   * @param {Element} target
   * @param {DocumentFragment} update
   */
  const pairFolds = (target, update) =>
    [...target.querySelectorAll('details[open]')].flatMap((old) => {
      const folds = [target, update].map((root) => root.querySelectorAll('details'))
      const twin = findTwin(old, ...folds, keyOfFold)
      return twin ? [{ old, twin }] : []
    })

  /** Returns how to restore both. A browser drops them when it moves an element or rewrites a text. */
  const noteFocusAndSelection = () => {
    const focused = /** @type {HTMLElement} */ (document.activeElement)
    const selection = getSelection()
    const { anchorNode, anchorOffset, focusNode, focusOffset, isCollapsed } = selection
    const text = isCollapsed ? '' : String(selection)
    return () => {
      if (document.activeElement === document.body) focused.focus({ preventScroll: true })
      if (!text || String(selection) === text) return
      const ends = [anchorNode, anchorOffset, focusNode, focusOffset]
      /** @type {(node: any, offset: number) => boolean} */
      const exists = (node, offset) => node.isConnected && offset <= (node.length ?? 0)
      if (!exists(anchorNode, anchorOffset) || !exists(focusNode, focusOffset)) return
      selection.setBaseAndExtent(...ends)
      if (String(selection) !== text) selection.removeAllRanges()
    }
  }

  let lentIds = 0

  // On the window, this listener comes after those that hold an update back.
  addEventListener('htmx:before:swap', (event) => {
    const { ctx, tasks } = event.detail
    const morphs = tasks.filter(
      ({ target, swapSpec }) => target instanceof Element && /Morph$/.test(swapSpec.style),
    )
    if (event.defaultPrevented || morphs.length === 0) return
    const forms = listFormsInUse().filter(
      (form) => form !== ctx.sourceElement && !form.closest(LOADED_APART),
    )
    const pairs = morphs.flatMap(({ target, fragment }) => [
      ...forms.flatMap((form) => (target.contains(form) ? pairForm(form, target, fragment) : [])),
      ...pairFolds(target, fragment),
    ])
    const undos = [noteFocusAndSelection()]
    for (const { old, twin, isFrozen } of pairs) {
      const id = idOf(old) ?? `in-use-${lentIds++}`
      const lent = [!idOf(old) && 'id', isFrozen && 'hx-morph-skip'].filter(Boolean)
      for (const name of lent) old.setAttribute(name, id)
      twin.setAttribute('id', id)
      undos.push(...lent.map((name) => () => old.removeAttribute(name)))
    }
    ctx.inUse = pairs.map(({ old }) => old)
    // htmx morphs before it awaits anything.
    queueMicrotask(() => undos.forEach((undo) => void undo()))
  })
})()
