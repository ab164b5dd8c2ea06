/** Keeps Jarvis' words in step with his ring. All viewers share the ring, but his words depend on the reader. */
;(() => {
  const TIMEOUT_MS = 15000
  const YEAR_S = 31536000
  /** @param {string} id */
  const element = (id) => document.getElementById(id)
  if (!element('briefing')) return
  let gist = element('briefing').dataset.gist
  let isLoading = false

  /** @returns {string[]} */
  const readWords = () =>
    [...document.querySelectorAll('#briefing .spoken')].map((one) => one.textContent)

  /**
   * Screen readers and "Read aloud" both follow this element.
   * @param {string} textContent
   */
  const announce = (textContent) => {
    const lines = element('conversation-speech')
    if (!textContent || !lines) return
    lines.replaceChildren(Object.assign(document.createElement('p'), { textContent }))
  }

  /** @param {HTMLElement} target */
  const load = async (target) => {
    const response = await fetch(target.dataset.href, {
      headers: { accept: 'text/html' },
      redirect: 'error',
      signal: AbortSignal.timeout(TIMEOUT_MS),
    })
    if (!response.ok) throw new Error(response.statusText)
    const said = readWords()
    const text = await response.text()
    // A click that was meant for one button must not hit the button that has taken its place.
    const pointed = matchMedia('(hover: hover)').matches ? target.querySelector('form:hover') : null
    const action = pointed?.getAttribute('action')
    await window.htmx.swap({ sourceElement: target, target, swap: 'outerMorph', text })
    // An answer of the chat is out of date once the headline has changed.
    const isAnswering = document.querySelector('.turn:last-child:not([data-is="done"])')
    if (readWords()[0] !== said[0] && !isAnswering) element('main').removeAttribute('data-asked')
    if (pointed && pointed.getAttribute('action') !== action) pause(target)
    announce(
      readWords()
        .filter((one) => !said.includes(one))
        .join(' '),
    )
  }

  /** @param {HTMLElement} target */
  const pause = (target) => {
    target.inert = true
    setTimeout(() => target.removeAttribute('inert'), 1000)
  }

  const refresh = async () => {
    const wanted = element('ring').dataset.gist
    if (isLoading || wanted === gist) return
    isLoading = true
    try {
      await load(element('briefing'))
      gist = wanted
    } catch {
      // The next heartbeat tries again.
      return
    } finally {
      isLoading = false
    }
    await refresh()
  }
  document.addEventListener('htmx:after:swap', refresh)
  element('feed').addEventListener('beat', refresh)

  element('ask')?.addEventListener('submit', () => element('main').setAttribute('data-asked', ''))
  // On a phone, a long answer would push its own end and the field below the window.
  const log = element('conversation-log')
  if (log)
    new ResizeObserver(() => {
      if (log.offsetHeight > 0) element('ask')?.scrollIntoView({ block: 'nearest' })
    }).observe(log)

  let lookedAt = 0
  document.addEventListener('visibilitychange', () => {
    if (document.hidden) {
      // A page without a connection has not shown what happened last.
      if (element('live')?.hasAttribute('data-lost')) return
      lookedAt = Math.round(Date.now() - Number(document.documentElement.dataset.lead ?? 0))
      // biome-ignore lint/suspicious/noDocumentCookie: The cookie store needs https.
      document.cookie = `looked=${lookedAt}; Path=/; Max-Age=${YEAR_S}; SameSite=Lax`
    } else if (lookedAt) {
      const { dataset } = element('briefing')
      dataset.href = dataset.href.replace(/looked=\d+/, `looked=${lookedAt}`)
    }
  })
})()
