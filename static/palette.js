/** The dialog of Ctrl+K: shows the results of the search page while somebody types. */
const TYPING_PAUSE_MS = 80

const fetchResults = async (url, signal) => {
  const response = await fetch(url, { headers: { Accept: 'text/html' }, signal })
  const page = new DOMParser().parseFromString(await response.text(), 'text/html')
  const summary = page.querySelector('.site-search [role="status"]')?.textContent
  return {
    summary: summary ?? 'The search failed. Reload the page and try again.',
    rows: page.querySelectorAll('.site-search li'),
  }
}

const unreachable = () => ({
  summary: 'Jarvis does not answer. Press Enter to try again.',
  rows: [],
})

/** Opens a link. An action only gets the focus: it must be read before it runs. */
const choose = (item) => (item?.matches('a') ? item.click() : item?.focus())

/** Connects an open dialog of views/help/palette.ts. */
export const connect = (dialog) => {
  const field = dialog.querySelector('input')
  const items = () => [...dialog.querySelectorAll('.item:not(:disabled)')]
  let request
  let timer

  /** Resolves to false if more typing, or closing the dialog, has cancelled it. */
  const search = async () => {
    cancel()
    request = new AbortController()
    const { signal } = request
    const url = `${dialog.dataset.url}?${new URLSearchParams({ q: field.value })}`
    const { summary, rows } = await fetchResults(url, signal).catch(unreachable)
    if (signal.aborted) return false
    if (!document.activeElement?.closest('.stop')) field.focus()
    dialog.querySelector('[role="status"]').textContent = summary
    dialog.querySelector('.results').replaceChildren(...rows)
    return true
  }

  const cancel = () => {
    clearTimeout(timer)
    request?.abort()
  }

  const press = async (event) => {
    const { key, target } = event
    const step = { ArrowDown: 1, ArrowUp: -1 }[key]
    if (event.isComposing || target.closest('.stop')) return
    if (step) {
      event.preventDefault()
      const stops = [field, ...items()]
      stops.at((stops.indexOf(target) + step) % stops.length).focus()
    } else if (key === 'Enter') {
      if (event.repeat) event.preventDefault()
      else if (target === field && (await search())) choose(items()[0])
    } else if (key.length === 1 || key === 'Backspace') field.focus()
  }

  field.addEventListener('input', () => {
    cancel()
    timer = setTimeout(search, TYPING_PAUSE_MS)
  })
  dialog.addEventListener('keydown', press)
  dialog.addEventListener('close', cancel)
  search()
}
