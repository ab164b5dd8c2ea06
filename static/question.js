/** Sends the form of a button, and shows the question or the refusal that it leads to over the page. */

/**
 * @param {HTMLFormElement} form
 * @param {HTMLButtonElement} button
 * @param {boolean} keepalive Whether the request outlives the page.
 */
const send = (form, button, keepalive = false) => {
  const body = new URLSearchParams(/** @type {any} */ (new FormData(form)))
  if (button.name) body.append(button.name, button.value)
  const address = button.getAttribute('formaction') ?? form.getAttribute('action') ?? ''
  return fetch(address, { method: 'POST', body, headers: { accept: 'text/html' }, keepalive })
}

/** @param {Node[]} content */
const show = (content) => {
  const dialog = document.createElement('dialog')
  const styles = Object.assign(document.createElement('link'), { rel: 'stylesheet' })
  styles.href = '/static/question.css'
  styles.onload = styles.onerror = () => dialog.showModal()
  dialog.className = 'asked'
  // A click beside it closes it, so STOP is never more than two clicks away.
  dialog.setAttribute('closedby', 'any')
  dialog.append(styles, ...content)
  /** @type {HTMLButtonElement | null} */
  const cancel = dialog.querySelector('.question .refuse')
  // The first button would get the focus, and a second Enter would run the action.
  cancel?.toggleAttribute('autofocus', !dialog.querySelector('#approval-typed'))
  cancel?.addEventListener('click', (event) => {
    event.preventDefault()
    dialog.close()
  })
  const withdraw = () => {
    if (!dialog.isConnected) return
    dialog.remove()
    if (cancel?.form) send(cancel.form, cancel, true)
  }
  dialog.addEventListener('close', withdraw)
  // A question that is left open would wait for a day among the approvals.
  addEventListener('pagehide', withdraw, { once: true })
  dialog.addEventListener('submit', () => removeEventListener('pagehide', withdraw))
  document.body.append(dialog)
}

/** @param {(Node | string)[]} content */
const showRefusal = (content) => {
  const refusal = Object.assign(document.createElement('form'), { method: 'dialog' })
  const close = Object.assign(document.createElement('button'), { className: 'btn' })
  close.append('Close')
  refusal.append(...content, close)
  show([refusal])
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
 * @param {HTMLFormElement} form
 * @param {HTMLButtonElement} button
 */
export const ask = async (form, button) => {
  if (button.ariaBusy === 'true') return
  button.ariaBusy = 'true'
  try {
    const response = await send(form, button)
    const page = new DOMParser().parseFromString(await response.text(), 'text/html')
    const question = page.querySelector('.question')
    if (question) show([question])
    else if (response.redirected && response.ok) location.assign(response.url)
    else showRefusal(findReason(page) ?? [response.statusText])
  } catch {
    showRefusal(['Jarvis does not answer. Look at Activity before you press the button again.'])
  } finally {
    button.ariaBusy = null
  }
}
