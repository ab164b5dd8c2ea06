/** Adds what only a script can do for a form: it is sent once, unsaved text warns and outlasts its login, and its page stays where it was. */
;(() => {
  /** A form that starts a download, or whose request was cancelled, can be sent again after this time. */
  const BUSY_MS = 10000
  const TOAST_MS = 8000
  const PLACE = 'place of the form'
  const TICKS = 'ticks of the page'

  /** @type {Set<HTMLFormElement>} */
  const unsaved = new Set(document.querySelectorAll('form[data-refused][method="post"]'))
  /** These have any input, also a tick or a choice. */
  const edited = new Set(unsaved)
  const busy = new Set()
  let isStopping = false

  /** @param {(storage: Storage) => any} use Asking throws where the browser forbids storage. */
  const withStorage = (use) => {
    try {
      return use(sessionStorage)
    } catch {
      return undefined
    }
  }
  const listFolds = () => [...document.querySelectorAll('main details:not(.menu)')]
  /** @param {HTMLDetailsElement} fold */
  const nameFold = (fold) => fold.id || fold.querySelector('summary')?.textContent

  document.addEventListener('input', ({ target }) => {
    const form = target.closest?.('form[method="post"]:not(#ask, dialog *)')
    const isText = target.matches?.('textarea, input:not([type]), [type="text"], [type="url"]')
    if (form && isText) unsaved.add(form)
    if (form && target.type !== 'password') edited.add(form)
  })
  document.addEventListener('reset', ({ target }) => {
    unsaved.delete(target)
    edited.delete(target)
  })

  /** @param {HTMLFormElement} form */
  const hasText = (form) =>
    form.isConnected &&
    [...form.querySelectorAll('textarea, input:not([type]), [type="text"], [type="url"]')].some(
      (field) => field.value !== field.defaultValue || (field.value && form.dataset.refused === ''),
    )

  addEventListener('beforeunload', (event) => {
    if (!isStopping && [...unsaved].some(hasText)) event.preventDefault()
  })

  // On the window, this listener comes after all that send a form by themselves.
  addEventListener('submit', (event) => {
    const form = /** @type {HTMLFormElement} */ (event.target)
    unsaved.delete(form)
    isStopping = form.matches('.stop:not([data-proof])')
    if (event.defaultPrevented || form.getAttribute('method') !== 'post' || isStopping) return
    if (busy.has(form)) return event.preventDefault()
    busy.add(form)
    setTimeout(() => busy.delete(form), BUSY_MS)
    const open = listFolds().flatMap((fold) => (fold.open ? [nameFold(fold)] : []))
    const place = { path: location.pathname, top: scrollY, open }
    withStorage((storage) => storage.setItem(PLACE, JSON.stringify(place)))
  })
  addEventListener('pageshow', () => busy.clear())

  /** @returns {HTMLInputElement[]} */
  const listBoxes = () => [
    ...document.querySelectorAll('main form[method="post"] [type="checkbox"]'),
  ]
  /** @param {HTMLInputElement} box */
  const nameBox = ({ form, name, value }) => [form.getAttribute('action'), name, value].join()
  // A filter or a preview loads the same page again, which must not tick what the reader has left out.
  addEventListener('submit', ({ target, defaultPrevented }) => {
    if (defaultPrevented || target.getAttribute('method') === 'post') return
    const changed = listBoxes().filter((box) => box.checked !== box.defaultChecked)
    const ticks = Object.fromEntries(changed.map((box) => [nameBox(box), box.checked]))
    withStorage((storage) => storage.setItem(TICKS, JSON.stringify({ [location.pathname]: ticks })))
  })
  const ticks = withStorage((storage) => JSON.parse(storage.getItem(TICKS)))?.[location.pathname]
  withStorage((storage) => storage.removeItem(TICKS))
  for (const box of ticks ? listBoxes() : []) box.checked = ticks[nameBox(box)] ?? box.checked

  const toasts = document.getElementById('toasts')
  const place = withStorage((storage) => JSON.parse(storage.getItem(PLACE)))
  withStorage((storage) => storage.removeItem(PLACE))
  if (toasts?.firstElementChild && place?.path === location.pathname) {
    for (const fold of listFolds()) fold.open ||= place.open.includes(nameFold(fold))
    scrollTo(0, place.top)
  }
  // The focus brings only the field into view, and its reason may lie under the bar of a phone.
  document.querySelector('.mistake.refusal')?.scrollIntoView({ block: 'center' })
  const success = toasts?.querySelector('.proven')
  if (success) {
    // A live region is silent about the text with which it arrives.
    document.getElementById('say').textContent = success.textContent
    setTimeout(() => success.remove(), TOAST_MS)
  }
  /** @param {(Node | string)[]} words */
  const showFailure = (...words) => {
    const toast = Object.assign(document.createElement('div'), {
      className: 'toast failed',
      role: 'alert',
    })
    toast.appendChild(document.createElement('p')).append(...words)
    toasts.replaceChildren(toast)
    return toast
  }
  // htmx is silent about a request that gets no answer.
  document.addEventListener('htmx:error', ({ detail }) => {
    if (detail.ctx?.request?.method !== 'POST' || detail.ctx.response) return
    showFailure('Jarvis does not answer. Look at Activity before you press the button again.')
  })

  /** @param {HTMLFormElement} form A copy of it is reset to what the server has sent. */
  const hasInput = (form) => {
    const fresh = form.cloneNode(true)
    HTMLFormElement.prototype.reset.call(fresh)
    const [now, before] = [form, fresh].map((one) => `${new URLSearchParams(new FormData(one))}`)
    return form.isConnected && (form.dataset.refused === '' || now !== before)
  }
  /** @type {HTMLElement | undefined} */
  let loginToast
  /** @param {Event} event It would lead to the login, and the server keeps only input that was sent. */
  const stayWithInput = (event) => {
    if (![...edited].some(hasInput)) return
    event.preventDefault()
    if (loginToast?.isConnected) return
    const link = { href: '/login', target: '_blank', textContent: 'Log in again in a new tab' }
    loginToast = showFailure(
      'Your login has ended, but your input is still here. ',
      Object.assign(document.createElement('a'), link),
      ', and then send the form.',
    )
  }
  document.addEventListener('htmx:sse:after:connection', () => loginToast?.remove())
  document.addEventListener('loggedout', stayWithInput)
  document.addEventListener('htmx:after:request', (event) => {
    const { request, response } = event.detail.ctx
    if (request.method === 'GET' && response?.status === 401) stayWithInput(event)
  })
  toasts?.addEventListener('click', ({ target }) => target.closest('.toast')?.remove())
})()
