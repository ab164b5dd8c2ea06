/**
 * Keeps a page current: fetches it again when the stream reports a change, and applies what the server has drawn
 * differently. Scripts ask for that at once with the event `outdated`, and may alter the address in `refetch`.
 */
;(() => {
  const TIMEOUT_MS = 30000
  /** Between two updates, a page rests for this multiple of the time that the last one took, within these limits. */
  const REST = { times: 4, leastMs: 500, mostMs: 15000 }

  const root = document.documentElement
  const main = document.getElementById('main')
  const feed = document.getElementById('feed')
  const failure = document.getElementById('outdated')

  // What the server has drawn as before stays untouched, and with it what scripts have added or loaded

  /** @type {WeakMap<Element, Element>} For each element of the page, a copy of how the server has drawn it. */
  const drawnAs = new WeakMap()
  let isDrawing = false

  /** @param {Element} top */
  const noteDrawn = (top) => {
    const copy = /** @type {Element} */ (top.cloneNode(true))
    const copies = copy.querySelectorAll('*')
    drawnAs.set(top, copy)
    for (const [i, element] of top.querySelectorAll('*').entries()) drawnAs.set(element, copies[i])
  }

  /** @param {Element | null} element */
  const forgetDrawn = (element) => {
    for (let one = element; one; one = one.parentElement) drawnAs.delete(one)
  }

  /**
   * Returns false for an element that the update leaves alone.
   * @param {Element} old
   * @param {{ newNode: Element }} detail
   */
  const mayMorph = (old, { newNode }) => {
    if (!isDrawing) return void drawnAs.delete(old)
    const drawn = drawnAs.get(newNode)
    // The stream adds to its panels, so it would repeat what an update had brought.
    const isPushed = old.id === newNode.id && feed.dataset.pushes.split(' ').includes(old.id || '-')
    if (isPushed || (drawn && drawnAs.get(old)?.isEqualNode(drawn))) return false
    drawnAs.set(old, drawn)
  }

  noteDrawn(main)
  addEventListener('DOMContentLoaded', () =>
    window.htmx.registerExtension('follow', { htmx_before_morph_node: mayMorph }),
  )
  document.addEventListener('htmx:before:swap', ({ detail }) => {
    for (const { target, fragment, swapSpec } of detail.tasks) {
      const first = fragment.firstElementChild
      if (isDrawing) noteDrawn(first)
      else if (swapSpec.style === 'outerMorph') forgetDrawn(target)
      else if (swapSpec.style === 'outerHTML' && first) drawnAs.set(first, drawnAs.get(target))
    }
  })

  /** @param {Document} page Another state of the page may need further style sheets and scripts. */
  const addAssets = (page) => {
    const selector = 'head > link[rel="stylesheet"], body > script'
    /** @param {Element} one */
    const addressOf = (one) => one.getAttribute('href') ?? one.getAttribute('src')
    const known = [...document.querySelectorAll(selector)].map(addressOf)
    for (const one of page.querySelectorAll(selector)) {
      if (known.includes(addressOf(one))) continue
      if (one.matches('link')) document.head.append(one)
      else {
        const script = { src: addressOf(one), async: false }
        document.body.append(Object.assign(document.createElement('script'), script))
      }
    }
  }

  /** @param {Element} form */
  const describeRequest = (form) =>
    [form, ...form.querySelectorAll('[type="hidden"], button')]
      .map((one) => ['action', 'formaction', 'value'].map((name) => one.getAttribute(name)))
      .join()

  /** Returns a function for after the update. A click that was meant for one object must not hit the next in its row. */
  const guardPointedForms = () => {
    const forms = [...main.querySelectorAll('form[method="post"]:is(:hover, :focus-within)')]
    const before = forms.map(describeRequest)
    return () => {
      for (const form of forms.filter((one, i) => describeRequest(one) !== before[i])) {
        form.toggleAttribute('inert', true)
        setTimeout(() => form.removeAttribute('inert'), 1000)
      }
    }
  }

  /** @param {Document} page */
  const draw = async (page) => {
    const newFeed = page.getElementById('feed')
    const pushed = feed.dataset.pushes.split(' ')
    const needsStream = newFeed.dataset.pushes.split(' ').some((id) => !pushed.includes(id))
    const text = page.getElementById('main').outerHTML
    const ctx = { sourceElement: main, target: main, swap: 'outerMorph', text, inUse: [] }
    const pauseChanged = guardPointedForms()
    isDrawing = true
    const swapped = window.htmx.swap(ctx)
    isDrawing = false
    pauseChanged()
    // These catch up once they are no longer in use.
    ctx.inUse.forEach(forgetDrawn)
    await swapped
    document.title = page.title
    addAssets(page)
    if (!needsStream) return
    for (const name of ['hx-sse:connect', 'data-pushes'])
      feed.setAttribute(name, newFeed.getAttribute(name))
    window.htmx.process(feed, true)
  }

  // When the page is fetched

  const { version } = root.dataset
  let { revision } = root.dataset
  /** An updated server draws for other scripts. live.js then reloads the page, or asks for that. */
  let isOfOldServer = false
  let newest = revision
  /** By the server's clock. */
  let drawnAt = Number(root.dataset.now)
  let isOld = false
  let isResting = false
  let restTimer
  /** Requests wait for each other, so that an older answer never replaces a newer one. */
  let queue = Promise.resolve()

  /** An update must not put the button of another incident under the pointer. */
  const findPointedForm = () =>
    matchMedia('(hover: hover)').matches && document.querySelector('.problems form:hover')

  /** @param {{ hasActed?: boolean, isUnasked?: boolean }} cause */
  const load = async ({ hasActed, isUnasked }) => {
    const [{ search }, address, heard] = [location, new URL(location.href), newest]
    document.dispatchEvent(new CustomEvent('refetch', { detail: address }))
    const response = await fetch(address, {
      headers: { accept: 'text/html', 'x-refetch': '1' },
      // The page of a deleted object would offer the way back to itself.
      referrerPolicy: 'no-referrer',
      signal: AbortSignal.timeout?.(TIMEOUT_MS),
    })
    // The reader has deleted the object of the page, so its list takes its place.
    if (response.status === 404 && hasActed)
      return location.assign(`/${location.pathname.split('/')[1]}`)
    if (response.redirected) {
      const isLogin = new URL(response.url).pathname === '/login'
      if (isLogin && !document.dispatchEvent(new Event('loggedout', { cancelable: true }))) return
      return location.assign(response.url)
    }
    // An object that is gone, or that the reader may no longer see, is a state too.
    if (!response.ok && ![403, 404].includes(response.status)) throw new Error(response.statusText)
    const page = new DOMParser().parseFromString(await response.text(), 'text/html')
    const { dataset } = page.documentElement
    // What was typed here must not become part of the page of another account.
    if (dataset.who !== root.dataset.who) return location.assign(location.pathname + search)
    isOfOldServer = dataset.version !== version
    if (isOfOldServer || search !== location.search) return
    if (isUnasked && findPointedForm()) return
    await draw(page)
    revision = dataset.revision
    if (newest === heard) newest = revision
    drawnAt = Number(dataset.now)
    isOld = false
  }

  /** @param {Parameters<typeof load>[0]} cause */
  const update = (cause) => {
    isResting = true
    queue = queue.then(async () => {
      const began = performance.now()
      failure.hidden = await load(cause).then(
        () => true,
        () => false,
      )
      const restMs = Math.max(REST.leastMs, REST.times * (performance.now() - began))
      clearTimeout(restTimer)
      restTimer = setTimeout(endRest, failure.hidden ? Math.min(REST.mostMs, restMs) : REST.mostMs)
    })
    return queue
  }

  const endRest = () => {
    isResting = false
    updateIfDue()
  }

  const updateIfDue = () => {
    if (isResting || isOfOldServer || document.hidden || (newest === revision && !isOld)) return
    const pointed = findPointedForm()
    if (pointed) return pointed.setAttribute('data-waiting', '')
    document.querySelector('form[data-waiting]')?.removeAttribute('data-waiting')
    update({ isUnasked: true })
  }

  document.addEventListener('outdated', ({ detail }) => {
    detail.done = update(detail)
  })

  if (!root.dataset.follows) return
  feed.addEventListener('changed', ({ detail }) => {
    newest = detail.data
    updateIfDue()
  })
  // Each stream begins with a heartbeat, so a page that was hidden or cut off learns what it has missed.
  feed.addEventListener('beat', ({ detail }) => {
    const beat = JSON.parse(detail.data)
    newest = beat.revision
    isOld = beat.now - drawnAt >= Number(root.dataset.follows) * 1000
    updateIfDue()
  })
  document.addEventListener('pointerout', () => setTimeout(updateIfDue))
})()
