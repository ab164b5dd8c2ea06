/**
 * The list of guests: has its page fetched again when the query changes, and keeps the
 * selection across updates, searches and pages. Without it the same form and links load a new page.
 */
;(() => {
  const TYPING_MS = 150

  const byId = (id) => document.getElementById(id)
  const all = (selector) => [...document.querySelectorAll(selector)]
  const rows = () => all('.guests tbody tr')
  const vmidOf = (row) => row.id.replace('guest-', '').replace('_3a', ':')
  const guestInPane = () => byId('pane').firstElementChild?.dataset.vmid

  // The selection

  const bar = byId('selection')
  const selected = new Map()
  const boxes = () => all('.pick input')

  const select = (box, isSelected) => {
    if (!isSelected) return selected.delete(box.value)
    const name = box.closest('tr').querySelector('th a').textContent
    selected.set(box.value, { name, verbs: box.dataset.verbs.split(' ') })
  }

  const showSelection = () => {
    if (!bar) return
    for (const box of boxes()) {
      box.checked = selected.has(box.value)
      select(box, box.checked)
    }
    const guests = [...selected.values()]
    const isTooMany = guests.length > Number(bar.dataset.most)
    const names = guests.map(({ name }) => name).join(', ')
    const text = `${guests.length} selected: ${isTooMany ? `at most ${bar.dataset.most} at once` : names}`
    const status = bar.querySelector('[role=status]')
    if (status.textContent !== text) status.textContent = text
    bar.toggleAttribute('data-open', guests.length > 0)
    for (const button of bar.elements.verb)
      button.disabled = isTooMany || !guests.some(({ verbs }) => verbs.includes(button.value))
  }

  const selectEach = (some, isSelected) => {
    for (const box of some) select(box, isSelected)
    showSelection()
  }

  if (bar) {
    byId('select-page').hidden = false
    byId('select-page').addEventListener('click', () => selectEach(boxes(), true))
    bar.addEventListener('reset', () => {
      selected.clear()
      showSelection()
    })
    // Selected guests of other pages have no checkbox here.
    bar.addEventListener('formdata', ({ formData }) => {
      formData.delete('vmid')
      for (const vmid of selected.keys()) formData.append('vmid', vmid)
    })
    document.addEventListener('change', ({ target }) => {
      if (target.matches('.pick input')) selectEach([target], target.checked)
    })
    // Going back restores the checkboxes without an event.
    addEventListener('pageshow', () => selectEach(all('.pick :checked'), true))
  }

  // Updates

  let isNewQuery = false

  const markShownRow = () => {
    for (const row of rows()) row.toggleAttribute('data-shown', vmidOf(row) === guestInPane())
  }
  const isPointedAt = () =>
    document.querySelector('.guests details[open]') ||
    (matchMedia('(hover: hover)').matches && document.querySelector('.guests tbody:hover'))

  /** An update must not put the buttons of another guest under the pointer. */
  document.addEventListener('refetch', ({ detail: { searchParams: query } }) => {
    if (isNewQuery) return
    if (isPointedAt()) query.set('keep', rows().map(vmidOf))
    if (!query.has('show')) query.set('show', guestInPane() ?? '')
  })

  const refresh = () => document.dispatchEvent(new CustomEvent('outdated', { detail: {} }))

  document.addEventListener('htmx:after:swap', ({ target }) => {
    if (target.id !== 'main') return
    isNewQuery = false
    markShownRow()
    showSelection()
  })

  // The button of a row is answered with a row of the overview, which has other columns.
  document.addEventListener('htmx:before:swap', (event) => {
    if (!event.detail.tasks.some(({ target }) => target?.matches?.('.guests tr'))) return
    event.preventDefault()
    refresh()
  })

  // The address holds the query, so that a reload or a shared link shows the same

  const go = (changes) => {
    const address = new URL(location.href)
    for (const [name, value] of Object.entries(changes))
      if (value) address.searchParams.set(name, value)
      else address.searchParams.delete(name)
    history.replaceState(history.state, '', address)
    refresh()
  }
  const changeQuery = (changes) => {
    isNewQuery = true
    go({ page: '', show: '', ...changes })
  }

  const form = document.querySelector('.list-tools .find')
  let typing
  form.addEventListener('submit', (event) => event.preventDefault())
  form.addEventListener('input', ({ target }) => {
    clearTimeout(typing)
    typing = setTimeout(() => changeQuery({ q: target.value }), TYPING_MS)
  })

  document.addEventListener('click', (event) => {
    const link = event.target.closest('a[data-sort], a[data-only], a[data-page]')
    if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return
    event.preventDefault()
    changeQuery(link.dataset)
    if (link.dataset.page) scrollTo(0, 0)
  })

  const showInPane = ({ target }) => {
    const row = target.closest('.guests tbody tr')
    const hasPane = byId('pane').offsetWidth > 0
    if (row && hasPane && vmidOf(row) !== guestInPane()) go({ show: vmidOf(row) })
  }
  document.addEventListener('click', (event) => event.target.closest('a') || showInPane(event))
  document.addEventListener('keyup', (event) => event.key === 'Tab' && showInPane(event))
  markShownRow()
})()
