/**
 * Shows what follows a click in a dialog over the page: the question, the steps, the result and the next
 * button. The server draws all of them. The dialog is outside `main`, so live updates leave it alone.
 */
const FOLLOW_MS = 1000
const TIMEOUT_MS = 10000
const headers = { accept: 'text/html', 'x-in-place': '1' }

const dialog = document.createElement('dialog')
dialog.className = 'asked'
dialog.toggleAttribute('data-asks')
dialog.setAttribute('closedby', 'any')

// The second half of a double click would press whatever has taken the place of its button.
dialog.addEventListener('click', (event) => event.detail > 1 && event.preventDefault())

const styles = Object.assign(document.createElement('link'), { rel: 'stylesheet' })
styles.href = '/static/question.css'
const styled = new Promise((resolve) => {
  styles.onload = styles.onerror = resolve
})
document.head.append(styles)

/** @type {HTMLElement} The control on the page that has opened the dialog. */
let opener
let isSending = false
let hasActed = false
/** @type {HTMLElement | undefined} The results of several guests come back while one of them needs a review. */
let results

/** @param {Response} response */
const parse = async (response) =>
  new DOMParser().parseFromString(await response.text(), 'text/html')

/**
 * @param {HTMLFormElement} form
 * @param {HTMLButtonElement} button
 * @param {boolean} keepalive Whether the request outlives the page.
 */
const send = (form, button, keepalive = false) => {
  const body = new URLSearchParams(/** @type {any} */ (new FormData(form)))
  if (button.name) body.append(button.name, button.value)
  const address = button.getAttribute('formaction') ?? form.getAttribute('action') ?? ''
  return fetch(address, { method: 'POST', body, headers, keepalive })
}

/**
 * The focus never lands on a button that acts, because a second Enter would press it.
 * @param {HTMLElement} card
 */
const moveFocus = (card) => {
  card.tabIndex = -1
  const safe = card.querySelector('#approval-typed, .question .refuse, [method="dialog"] button')
  const target = /** @type {HTMLElement} */ (safe ?? card)
  target.focus({ preventScroll: true })
}

/**
 * Replaces only the parts that have changed, so that a screen reader hears each change once.
 * @param {HTMLElement} card
 * @param {HTMLElement} newer
 */
const update = (card, newer) => {
  newer.querySelector('details')?.toggleAttribute('open', !!card.querySelector('details[open]'))
  for (const [i, part] of [...newer.children].entries())
    if (!card.children[i].isEqualNode(part)) card.children[i].replaceChildren(...part.childNodes)
  card.dataset.is = newer.dataset.is
  card.dataset.next = newer.dataset.next ?? ''
  if (!document.activeElement?.matches('.asked *')) moveFocus(card)
}

/** @param {HTMLElement} card */
const follow = async (card) => {
  while (card.dataset.next) {
    await new Promise((resolve) => setTimeout(resolve, FOLLOW_MS))
    if (!card.isConnected) return
    if (document.hidden || isSending) continue
    const signal = AbortSignal.timeout?.(TIMEOUT_MS)
    const page = await fetch(card.dataset.next, { headers, signal })
      .then(parse)
      .catch(() => undefined)
    const newer = page?.getElementById('progress')
    const status = card.querySelector('[role="status"]')
    const lost = 'Jarvis does not answer, so this may be out of date. The page keeps trying.'
    if (newer) update(card, newer)
    else if (status.textContent !== lost) status.textContent = lost
  }
}

/** @param {HTMLElement} card */
const show = (card) => {
  // STOP stays, because a press may be under way.
  dialog.querySelector(':scope > :not(.stop)')?.remove()
  dialog.prepend(card)
  dialog.ariaLabel = card.querySelector('h2, .name')?.textContent ?? 'Answer from Jarvis'
  // A live region is silent about the text with which it arrives.
  dialog.ariaDescription = card.querySelector('[role="status"]:not(form *), p')?.textContent ?? null
  if (!dialog.open) document.body.appendChild(dialog).showModal()
  if (!document.activeElement?.matches('.asked > .stop *')) moveFocus(card)
  dialog.scrollTop = 0
  follow(card)
}

/** @param {(Node | string)[]} content */
const showMessage = (content) => {
  const message = Object.assign(document.createElement('form'), { method: 'dialog' })
  const text = Object.assign(document.createElement('div'), { role: 'alert' })
  const close = Object.assign(document.createElement('button'), { className: 'btn' })
  text.append(...content)
  close.append('Close')
  message.append(text, close)
  show(message)
}

/**
 * A form that is refused comes back as its whole page, of which only the errors are new.
 * @param {Document} page
 */
const findReason = (page) => {
  const errors = [...page.querySelectorAll('main :is([role="alert"], .mistake, .failure .lead)')]
  const main = page.querySelector('main')
  return errors.length > 0 ? errors : main && [...main.childNodes]
}

/**
 * The server knows only the names of fields, and the reader only their labels.
 * @param {Document} page
 * @param {HTMLFormElement | null | undefined} form
 */
const useLabels = (page, form) => {
  const fields = /** @type {HTMLInputElement[]} */ ([...(form?.elements ?? [])])
  for (const mention of page.querySelectorAll('[data-field]')) {
    const field = fields.find(({ name }) => name === mention.textContent.split('.')[0])
    // A label may surround its field and a hint, which are no part of its words.
    const words = [...(field?.labels?.[0]?.childNodes ?? [])].find(
      (one) => one instanceof Text && one.data.trim(),
    )
    mention.textContent = words?.textContent.trim() ?? field?.ariaLabel ?? mention.textContent
  }
}

/**
 * Has follow.js show the result at once, on a still page too. A terminal or a console would not survive that.
 * @param {boolean} isSuccess After a failure, the input of the form stays for the next attempt.
 */
const renewPage = async (isSuccess) => {
  if (document.querySelector('html:not([data-follows]) main :is(.xterm, canvas)')) return
  // A form that keeps its input through updates is out of date once that input is saved.
  const saved = isSuccess ? opener.closest('form') : null
  saved?.removeAttribute('data-refused')
  saved?.reset()
  // After Enter, the focus is in a field, which would keep the old values through the update.
  if (saved?.contains(document.activeElement)) opener.focus({ preventScroll: true })
  /** @type {{ hasActed: boolean, done?: Promise<void> }} */
  const detail = { hasActed: true }
  document.dispatchEvent(new CustomEvent('outdated', { detail }))
  await detail.done
}

/** A question that is left open would wait for a day among the approvals. */
const withdraw = () => {
  /** @type {HTMLButtonElement | null} */
  const cancel = dialog.querySelector('.question .refuse')
  if (cancel && !isSending) send(cancel.form, cancel, true).catch(() => {})
  dialog.replaceChildren()
  dialog.close()
  dialog.remove()
}
addEventListener('pagehide', withdraw)

dialog.addEventListener('click', (event) => {
  if (!(/** @type {HTMLElement} */ (event.target).matches('[data-close]'))) return
  event.preventDefault()
  dialog.close()
})

dialog.addEventListener('close', async () => {
  const isSuccess = dialog.querySelector('[data-is="proven"]') !== null
  withdraw()
  const unfinished = results?.querySelector('form') && results
  results = undefined
  if (unfinished) return show(unfinished)
  if (hasActed) await renewPage(isSuccess).catch(() => {})
  // The button of a repair is gone once that repair has begun.
  for (const control of [opener, document.querySelector('main')])
    if (document.activeElement === document.body) control?.focus({ preventScroll: true })
})

/**
 * @param {HTMLElement} control
 * @param {() => Promise<Response>} request
 */
const showAnswer = async (control, request) => {
  if (isSending) return
  const isFirst = !dialog.open
  if (isFirst) {
    // An open menu would delay the updates of its row.
    const menu = control.closest('details.menu')
    menu?.removeAttribute('open')
    opener = menu?.querySelector('summary') ?? control
    hasActed = false
  }
  isSending = true
  control.ariaBusy = 'true'
  try {
    const response = await request()
    const page = await parse(response)
    useLabels(page, /** @type {HTMLButtonElement} */ (control).form)
    await styled
    /** @type {HTMLElement | null} */
    const card = page.querySelector('#progress, #approval, #review, #results')
    if (control.closest('.asked #results')) {
      results = control.closest('#results')
      control.closest('li').remove()
    }
    const isDenied = control.matches('.asked .refuse') && response.ok
    if (card?.id === 'results') opener.closest('form')?.reset()
    hasActed ||= isDenied || card?.id === 'progress'
    const isDismissed = !isFirst && !dialog.open && card?.dataset.is === 'working'
    if (isDenied || isDismissed) dialog.close()
    else if (card) show(card)
    else if (response.redirected && response.ok) location.assign(response.url)
    else showMessage(findReason(page) ?? [response.statusText])
  } catch {
    showMessage(['Jarvis does not answer. Look at Activity before you press the button again.'])
  } finally {
    isSending = false
    control.ariaBusy = null
  }
}

// A form whose tick differs from its plan runs nothing: it gets the question for the other plan.
dialog.addEventListener('change', (event) => {
  const box = /** @type {HTMLInputElement} */ (event.target)
  if (box.id !== 'approval-option' || box.checked === box.defaultChecked) return
  showAnswer(box, () => send(box.form, box.form.querySelector('#approval-verb')))
})

/**
 * @param {HTMLFormElement} form
 * @param {HTMLButtonElement} button
 */
export const ask = (form, button) =>
  button.matches('.asked .question .refuse')
    ? dialog.close()
    : showAnswer(button, () => send(form, button))

/**
 * @param {string} address The page of an approval.
 * @param {HTMLElement} control
 */
export const review = (address, control) => showAnswer(control, () => fetch(address, { headers }))
