/**
 * Keeps every page current between two updates of the feed: ages, the sign of running actions, open menus.
 */
;(() => {
  const root = document.documentElement
  // The page carries the server's time, because the browser's clock may be wrong by minutes.
  const lead = root.dataset.now ? Date.now() - Number(root.dataset.now) : 0

  const age = (ms) => {
    const s = Math.max(0, Math.round(ms / 1000))
    const [size, unit] =
      s < 60 ? [1, 's'] : s < 3600 ? [60, 'min'] : s < 172800 ? [3600, 'h'] : [86400, 'd']
    return `${Math.floor(s / size)}\u2009${unit}`
  }
  const write = (element, text) => {
    if (element && element.textContent !== text) element.textContent = text
  }

  // A reading is on time for this share of its limit. Its panel stands still for that long:
  // counting seconds on every panel would repaint the whole screen.
  const ON_TIME = 2 / 3

  /** The lit part of the edge shrinks while a reading is late; past its limit the block is stale. */
  const shrinkEdge = (block, share) => {
    // The feed sends only changes, so the page has to take back what it has marked itself.
    const state = (block.dataset.state === 'stale' && block.dataset.was) || block.dataset.state
    if (!/^(fresh|empty)$/.test(state)) return
    const lit = block.querySelector(':scope > .edge > .lit')
    const width = share > 1 ? 100 : 100 * Math.min(1, (1 - share) / (1 - ON_TIME))
    const end = `${Math.round(width)}%`
    if (lit && lit.getAttribute('x2') !== end) lit.setAttribute('x2', end)
    if (share <= 1 && !block.dataset.was) return
    block.dataset.state = share > 1 ? 'stale' : state
    block.dataset.was = share > 1 ? state : ''
    lit?.classList.toggle('old', share > 1)
  }

  const updateAge = (block, now) => {
    if (!/^(fresh|empty|stale)$/.test(block.dataset.state ?? 'fresh')) return
    const ms = now - Number(block.dataset.at)
    for (const part of [block, ...block.querySelectorAll(':scope > .body > .instrument')])
      shrinkEdge(part, ms / Number(block.dataset.limit))
    const time = block.querySelector(':scope > .age, :scope > header > .age > time')
    const due = Math.min(60000, ON_TIME * Number(block.dataset.limit))
    if (block.dataset.state === 'stale') write(time, `stale, ${age(ms)}`)
    else write(time, ms < due ? `<\u2009${age(due)}` : age(ms))
  }

  const updateAges = () => {
    if (document.hidden) return
    // Each heartbeat measures the lead again.
    const now = Date.now() - Number(root.dataset.lead ?? lead)
    for (const block of document.querySelectorAll('[data-at][data-limit]')) updateAge(block, now)
    for (const element of document.querySelectorAll('[data-since]'))
      write(element, age(now - Number(element.dataset.since)))
  }

  // A quarter turn each half second: an endless CSS animation takes 6 to 8 % of a core.
  const working = document.getElementsByClassName('g-working')
  const isStill = matchMedia('(prefers-reduced-motion: reduce)')
  const turnSigns = () => {
    if (working.length > 0 && !document.hidden && !isStill.matches)
      root.dataset.turn = (Number(root.dataset.turn ?? 0) + 1) % 4
  }

  /** One menu is open at a time; a click outside or Escape closes it. */
  const closeMenus = (clicked) => {
    for (const menu of document.querySelectorAll('details:is(.menu, .more, .quorum *)[open]'))
      if (!menu.contains(clicked)) menu.open = false
  }

  /** A modal dialog makes the bar deaf, and a full screen hides it, so each has a STOP of its own. */
  const offerStop = () => {
    const stop = document.querySelector('.bar .right > form.stop')
    for (const layer of document.querySelectorAll('dialog, [data-may-fill-screen]')) {
      const own = layer.querySelector(':scope > .stop')
      const isOnTop = layer.hasAttribute('open') || layer === document.fullscreenElement
      // Only the bar shows that STOP has been pressed.
      if (own && !stop && layer === document.fullscreenElement) document.exitFullscreen()
      if (!isOnTop || !stop) own?.remove()
      else if (!own) layer.append(stop.cloneNode(true))
    }
  }

  /** Asking throws where the browser forbids workers. */
  const hasWorker = () => {
    try {
      return Boolean(navigator.serviceWorker?.controller)
    } catch {
      return false
    }
  }

  // Not in every tab: the offline page would hide the browser's own errors.
  if (matchMedia('(display-mode: standalone)').matches || navigator.standalone || hasWorker())
    import('/static/installed-app.js')

  root.toggleAttribute('data-secure', isSecureContext)
  updateAges()
  setInterval(updateAges, 3000)
  setInterval(turnSigns, 500)
  const stopWatcher = new MutationObserver(offerStop)
  stopWatcher.observe(root, { subtree: true, attributeFilter: ['open'] })
  for (const part of document.querySelectorAll('.bar .right'))
    stopWatcher.observe(part, { childList: true })
  document.addEventListener('fullscreenchange', offerStop)
  document.addEventListener('visibilitychange', updateAges)
  document.addEventListener('htmx:after:swap', updateAges)
  document.addEventListener('click', ({ target }) => closeMenus(target))
  document.addEventListener('submit', (event) => {
    const { target, submitter } = event
    if (event.defaultPrevented || !submitter?.closest('[data-asks]')) return
    if (!window.HTMLDialogElement || target.method !== 'post' || target.matches('.stop')) return
    event.preventDefault()
    import('/static/question.js').then(({ ask }) => ask(target, submitter))
  })
  document.addEventListener('click', (event) => {
    const link = event.target.closest?.('a.btn[href^="/approvals/"]')
    if (!link || !window.HTMLDialogElement || event.ctrlKey || event.metaKey || event.shiftKey)
      return
    event.preventDefault()
    import('/static/question.js').then(({ review }) => review(link.href, link))
  })
  document.addEventListener('keydown', ({ key, target }) => {
    if (key !== 'Escape') return
    target.closest?.('details[open]')?.querySelector('summary').focus()
    closeMenus(null)
  })
})()
