/**
 * Supports the live stream that htmx reads: reconnects, reports silence, keeps the focus and open menus,
 * counts ages between two messages, and announces changes to screen readers.
 */
;(() => {
  const root = document.documentElement
  const feed = document.getElementById('feed')
  if (!feed) return

  // Milliseconds. The heartbeat comes every 15 s.
  const TICK = 3000
  const QUIET = 20000
  const DEAD = 30000
  const LOST = 3000
  const CROWDED = 20000
  const SPEAK = 10000

  // Not performance.now(), which stops while the device sleeps.
  const state = { open: false, heardAt: Date.now(), leaving: false, tries: 0 }
  let beat

  // The stream

  /** `none`, `requested`, or `streaming`, which includes the attempts of htmx to reconnect. */
  let link = 'none'
  let lastId
  const closed = new WeakSet()

  const connect = () => {
    if (state.leaving || link !== 'none' || !feed.isConnected) return
    window.htmx.ajax('GET', feed.getAttribute('hx-sse:connect'), { source: feed })
  }
  const connectIn = (ms) => setTimeout(connect, ms)

  /** htmx does not retry a first connection that failed. Retries after 1 s, 2 s, 4 s, then every 8 s. */
  const again = () => connectIn(1000 * 2 ** Math.min(3, state.tries++))

  /** forms.js holds a page with input, which then reconnects after the next login. */
  const leave = () => {
    if (!document.dispatchEvent(new Event('loggedout', { cancelable: true }))) return
    state.leaving = true
    location.assign(`/login?next=${encodeURIComponent(location.pathname + location.search)}`)
  }

  const heard = () => {
    state.heardAt = Date.now()
    if (state.open) return
    state.open = true
    showLife()
  }

  feed.addEventListener('htmx:before:request', ({ detail: { ctx } }) => {
    link = 'requested'
    // Rows that were added since the page was drawn must not be added again.
    if (lastId) ctx.request.action = ctx.request.action.replace(/&since=[^&]*/, `&since=${lastId}`)
  })
  feed.addEventListener('htmx:sse:after:connection', () => {
    link = 'streaming'
    state.tries = 0
    heard()
    // A page in the background gives its connection back: a browser opens only six per host.
    // htmx sees to that only when the visibility changes.
    if (document.hidden)
      setTimeout(() => document.hidden && document.dispatchEvent(new Event('visibilitychange')))
  })
  feed.addEventListener('htmx:sse:before:connection', ({ detail: { connection } }) => {
    state.open = false
    if (state.crowded || state.leaving || closed.has(connection)) connection.cancelled = true
  })
  feed.addEventListener('htmx:sse:before:message', ({ detail }) => {
    link = 'streaming'
    lastId = detail.message.id || lastId
    heard()
  })
  feed.addEventListener('htmx:sse:error', ({ detail }) => {
    state.open = false
    if (detail.status === 401) leave()
  })
  feed.addEventListener('htmx:sse:close', ({ detail }) => {
    closed.add(detail.connection)
    link = 'none'
    state.open = false
    if (!state.crowded) again()
  })
  feed.addEventListener('htmx:finally:request', () => {
    if (link === 'streaming') return
    link = 'none'
    again()
  })
  // The session has too many streams. This page reconnects after a pause.
  feed.addEventListener('crowded', () => {
    state.crowded = true
    setTimeout(() => {
      state.crowded = false
      connect()
    }, CROWDED)
  })
  feed.addEventListener('logout', leave)

  // Silence

  const live = document.getElementById('live')
  const limitOfLife = live?.dataset.limit

  const words = (ms) => {
    const s = Math.round(ms / 1000)
    const [size, unit] = s < 120 ? [1, 's'] : s < 7200 ? [60, 'min'] : [3600, 'h']
    return `${Math.floor(s / size)}\u2009${unit}`
  }
  const put = (element, text) => {
    if (element && element.textContent !== text) element.textContent = text
  }
  const sign = (name) => {
    // Setting the same `href` again would rebuild the sign and cost a frame.
    if (live.querySelector(`.g-${name}`)) return
    live.querySelector('.glyph')?.setAttribute('class', `glyph g-${name}`)
    live.querySelector('use')?.setAttribute('href', `#g-${name}`)
  }

  /** The bar shows whether Jarvis or the cluster stopped answering. */
  const showLife = () => {
    if (!live) return
    const silence = Date.now() - state.heardAt
    if (silence > (state.open ? QUIET : LOST)) {
      live.removeAttribute('data-limit')
      live.dataset.lost = ''
      root.toggleAttribute('data-lost', true)
      sign('old')
      put(live.querySelector('.word'), 'No news from Jarvis for')
      return put(live.querySelector('.age'), words(silence))
    }
    if (!beat) return
    const { live: at } = beat.at
    const stale = at === undefined || serverNow() - Number(live.dataset.at) > beat.limit
    if (at !== undefined) live.dataset.limit = limitOfLife ?? beat.limit
    delete live.dataset.lost
    root.removeAttribute('data-lost')
    sign(stale ? 'old' : 'well')
    put(live.querySelector('.word'), at === undefined ? 'no data yet' : stale ? 'stale' : 'live')
  }

  /** The server's time: the browser's clock may be wrong by minutes. */
  const serverNow = () => Date.now() - Number(root.dataset.lead)

  feed.addEventListener('beat', ({ detail }) => {
    beat = JSON.parse(detail.data)
    root.dataset.lead = Date.now() - beat.now
    root.dataset.live = 'open'
    for (const [id, at] of Object.entries(beat.at)) {
      const block = document.getElementById(id)
      if (block && at) block.dataset.at = at
    }
    showLife()
    if (beat.version !== root.dataset.version) followUpdate()
  })

  document.addEventListener('input', () => {
    state.edited = true
  })

  /** The server was updated. Reloading would lose what was typed, or a secret that is shown once. */
  const followUpdate = () => {
    root.dataset.version = beat.version
    if (!state.edited && !('posted' in root.dataset)) return location.reload()
    const textContent = 'Jarvis was updated. Load the page again when you are done here.'
    const banner = { className: 'banner', role: 'status', textContent }
    document.getElementById('warnings').after(Object.assign(document.createElement('p'), banner))
  }

  /** While polls succeed and the stream is open, silence means that a poll found nothing new. */
  const countOn = () => {
    if (!beat?.good || !state.open || Date.now() - state.heardAt > QUIET) return
    const now = serverNow()
    for (const block of document.querySelectorAll('[data-at][data-limit]')) {
      const at = Number(block.dataset.at)
      if (Number(block.dataset.limit) > beat.limit || now - at < beat.every * 1.2) continue
      block.dataset.at = at + Math.floor((now - at) / beat.every) * beat.every
    }
  }

  setInterval(() => {
    if (document.hidden || state.leaving) return
    countOn()
    showLife()
    // Processing the element anew closes its stream and opens another.
    if (state.open && Date.now() - state.heardAt >= DEAD) window.htmx.process(feed, true)
  }, TICK)

  document.addEventListener('visibilitychange', () => {
    if (document.hidden) state.open = false
    else state.heardAt = Date.now()
  })

  // Updates wait while their block is in use

  const waiting = new Map()

  /** The block that delays an update: a row with an open menu. */
  const holder = ({ target, fragment }) => {
    if (!(target instanceof Element)) return undefined
    // A conversation continues while the result of a tool is open.
    if (target.closest('.log')) return undefined
    // A cell waits behind its row, which would otherwise bring back an older figure.
    const row = target.matches('td') && target.parentElement
    if (row) return waiting.has(row) || row.querySelector('details[open]') ? row : undefined
    if (target.matches('section') || !target.querySelector('details[open]')) return undefined
    // A change of state is shown at once.
    const is = fragment.firstElementChild?.dataset.is
    return is === target.dataset.is ? target : undefined
  }

  const selectorOf = ({ id, parentElement, cellIndex }) =>
    cellIndex === undefined
      ? `#${CSS.escape(id)}`
      : `${selectorOf(parentElement)} td:nth-child(${cellIndex + 1})`

  const hold = (block, { target, fragment, swapSpec }) => {
    const box = document.createElement('template')
    box.content.append(fragment.cloneNode(true))
    const held = waiting.get(block) ?? new Map()
    if (target === block) held.clear()
    held.set(
      selectorOf(target),
      `<hx-partial hx-target="${selectorOf(target)}" hx-swap="${swapSpec.style}">${box.innerHTML}</hx-partial>`,
    )
    waiting.set(block, held)
    block.dataset.waiting = ''
  }

  /** Drops waiting updates that a newer one replaces. */
  const forget = (target) => {
    if (!(target instanceof Element)) return
    for (const [block, held] of waiting) {
      held.delete(selectorOf(target))
      if (held.size > 0 && !target.contains(block)) continue
      waiting.delete(block)
      delete block.dataset.waiting
    }
  }

  const release = (block) => {
    const held = waiting.get(block)
    if (!held) return
    waiting.delete(block)
    delete block.dataset.waiting
    window.htmx.swap({
      sourceElement: feed,
      target: feed,
      swap: 'none',
      text: [...held.values()].join(''),
    })
  }

  const releaseFree = () => {
    for (const block of [...waiting.keys()])
      if (!block.isConnected) waiting.delete(block)
      else if (!block.querySelector('details[open]')) release(block)
  }
  for (const kind of ['toggle', 'focusout'])
    document.addEventListener(kind, () => waiting.size > 0 && setTimeout(releaseFree), true)

  // The focus stays on its element, or moves to the nearest row that remains

  let focused

  const rowOf = (element) => element.closest('tr[id], li[id], article[id]')
  const keyOf = (element) =>
    [
      element.tagName,
      element.getAttribute('name'),
      element.getAttribute('value'),
      element.form?.getAttribute('action')?.replace(/\d+/, ''),
    ].join()

  const remember = () => {
    const element = document.activeElement
    const panel = element?.closest('section[id^="panel-"]')
    if (!panel) return undefined
    const row = rowOf(element)
    const rows = row ? [...row.parentElement.children] : []
    const place = rows.indexOf(row)
    const near = [...rows.slice(place + 1), ...rows.slice(0, Math.max(0, place)).reverse()]
    return {
      element,
      panel: panel.id,
      row: row?.id,
      near: near.map((r) => r.id),
      key: keyOf(element),
    }
  }

  const controls = 'a[href], button:not(:disabled), summary, input, select'
  const within = (id, key) => {
    const all = [...(document.getElementById(id)?.querySelectorAll(controls) ?? [])]
    return all.find((one) => keyOf(one) === key) ?? all[0]
  }

  const restore = ({ element, panel, row, near, key }) => {
    if (document.activeElement === element) return
    if (document.activeElement && document.activeElement !== document.body) return
    const id = [row, ...near].find((one) => one && document.getElementById(one))
    const found = element.isConnected ? element : ((id && within(id, key)) ?? headOf(panel))
    found?.focus({ preventScroll: true })
  }

  const headOf = (panel) => {
    const head = document.querySelector(`#${panel} h2`)
    head?.setAttribute('tabindex', '-1')
    return head
  }

  /**
   * Rows of guests that wait for an answer, and whether the stream has replaced them meanwhile. The
   * answer may then be older, and would stay: later updates bring only figures.
   */
  const overtaken = new Map()
  const overtake = ({ target }) => {
    for (const row of overtaken.keys()) if (target?.contains?.(row)) overtaken.set(row, true)
  }

  document.addEventListener('htmx:before:swap', ({ target, detail }) => {
    if (target === feed) detail.tasks.forEach(overtake)
    else if (overtaken.get(detail.tasks[0]?.target)) detail.tasks.shift()
    for (let i = detail.tasks.length - 1; i >= 0; i--) {
      const task = detail.tasks[i]
      const block = target === feed && holder(task)
      if (block) hold(block, ...detail.tasks.splice(i, 1))
      else forget(task.target)
    }
    focused = remember()
  })
  document.addEventListener('htmx:after:swap', () => {
    if (focused) restore(focused)
    focused = undefined
  })

  // Forms in rows are sent without leaving the page; the answer is the new row or an error

  /** A form with fields leaves the page, and comes back with its input if it is refused. */
  const FIELDS = 'input:not([type="hidden"]), select, textarea'

  /** An update can take a form out of its row before the answer arrives. */
  const sentFromRows = new WeakSet()

  document.addEventListener('submit', async (event) => {
    const form = event.target
    const isOfPanel = form.closest('section[id^="panel-"]') && !form.querySelector(FIELDS)
    const row = form.method === 'post' && isOfPanel && rowOf(form)
    if (!row || event.defaultPrevented) return
    event.preventDefault()
    sentFromRows.add(form)
    const { submitter } = event
    submitter?.setAttribute('aria-busy', 'true')
    const values = Object.fromEntries(new FormData(form, submitter))
    if (form.popover) form.hidePopover()
    // Closed, because an open menu would delay the update that shows the action.
    const menu = form.closest('details')
    if (menu) {
      menu.open = false
      menu.querySelector('summary').focus()
    }
    if (row.closest('#panel-guests')) overtaken.set(row, false)
    try {
      await window.htmx.ajax('POST', submitter?.getAttribute('formaction') ?? form.action, {
        source: form,
        target: row,
        swap: 'outerMorph',
        values,
      })
    } finally {
      overtaken.delete(row)
      submitter?.removeAttribute('aria-busy')
    }
  })

  // An action that needs an approval leads to its card.
  document.addEventListener('htmx:before:response', (event) => {
    const { redirect = '' } = event.detail.ctx.hx
    if (!/^\/approvals\/\d+$/.test(redirect)) return
    event.preventDefault()
    if (!window.HTMLDialogElement) return location.assign(redirect)
    import('/static/question.js').then(({ review }) => review(redirect, document.activeElement))
  })

  // A form in a row that is answered with a redirect leads to that page, which is no row.
  document.addEventListener('htmx:before:response', (event) => {
    const { sourceElement, response } = event.detail.ctx
    const isFromRow = sentFromRows.has(sourceElement) || rowOf(sourceElement)
    if (!response.raw.redirected || !isFromRow) return
    event.preventDefault()
    location.assign(response.raw.url)
  })

  // Announcements

  let toSay = []
  let quietUntil = 0

  const speak = () => {
    if (toSay.length === 0) return
    const text = toSay.length === 1 ? toSay[0] : `${toSay.length} changes: ${toSay.join(' ')}`
    toSay = []
    quietUntil = performance.now() + SPEAK
    put(document.getElementById('say'), text)
    setTimeout(speak, SPEAK)
  }

  feed.addEventListener('say', ({ detail }) => {
    const { loud, text } = JSON.parse(detail.data)
    if (loud) return put(document.getElementById('alarm'), text)
    toSay.push(text)
    if (performance.now() >= quietUntil) speak()
  })

  // The numbers of pending approvals and of open incidents in the navigation

  for (const event of ['waits', 'open-incidents'])
    feed.addEventListener(event, ({ detail }) => {
      for (const number of document.querySelectorAll(`.waits[data-event="${event}"]`)) {
        number.hidden = detail.data === '0'
        put(number.querySelector('b'), detail.data)
      }
    })

  // The STOP control and the warnings depend on the user's rights, so each page requests its own

  const renewFrame = async () => {
    const answer = await fetch(location.href, { headers: { Accept: 'text/html' } })
    if (!answer.ok) return
    const page = new DOMParser().parseFromString(await answer.text(), 'text/html')
    for (const part of ['.bar .right > .stop', '#warnings']) {
      const [mine, theirs] = [document, page].map((d) => d.querySelector(part))
      // A button that is replaced under the finger loses its click.
      if (mine && theirs && !mine.isEqualNode(theirs)) mine.replaceWith(document.adoptNode(theirs))
    }
  }
  feed.addEventListener('frame', renewFrame)

  // STOP sends no cookies: another site in the domain can set more than a proxy accepts.
  document.addEventListener('submit', async (event) => {
    const form = /** @type {HTMLFormElement} */ (event.target)
    if (!form.matches('.stop[data-proof]')) return
    event.preventDefault()
    try {
      const { ok } = await fetch(form.action, {
        method: 'POST',
        headers: { Accept: 'application/json', 'X-Stop-Proof': form.dataset.proof },
        credentials: 'omit',
        redirect: 'error',
        signal: AbortSignal.timeout(LOST),
      })
      // A proxy with a login of its own needs its cookie.
      if (!ok) return form.submit()
    } catch {
      return form.submit()
    }
    form.querySelector('button').lastChild.textContent = 'STOPPED'
    renewFrame().catch(() => {})
  })
  // A page misses that event while it has no stream, as in the background.
  feed.addEventListener('beat', () => {
    if (document.querySelector('.bar .stop')?.matches('.pressed') === !beat.stopped) renewFrame()
  })

  if (!root.dataset.lead)
    root.dataset.lead = root.dataset.now ? Date.now() - Number(root.dataset.now) : 0
})()
