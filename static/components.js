/**
 * Alpine components: state that lives in the browser alone, on elements that the feed never redraws.
 * `x-data` in views/ names them; the pages work without them. Alpine runs what stands in `x-` attributes, so
 * texts of the cluster never go there: they come in `data-` attributes.
 */
document.addEventListener('alpine:init', () => {
  const { data } = window.Alpine
  const logOf = () => document.getElementById('conversation-log')

  /** The switch for the look of the pages. The server keeps the choice in a cookie. */
  data('look', () => ({
    choose({ submitter }) {
      document.documentElement.dataset.mode = submitter.value
      for (const button of this.$root.querySelectorAll('button'))
        button.ariaPressed = button === submitter
      const body = new URLSearchParams({ mode: submitter.value })
      fetch(this.$root.action, { method: 'POST', body, redirect: 'manual', keepalive: true })
    },
  }))

  /** Ctrl+K, and single keys. Those are off while somebody types, and where the settings say so (WCAG 2.1.4). */
  data('shortcuts', () => ({
    /** When `g` was pressed; the second key counts for 1.5 s. */
    startedAt: -1500,
    press(event) {
      const { key, target, timeStamp } = event
      if (key === 'k' && (event.ctrlKey || event.metaKey)) return this.search(event)
      if (event.ctrlKey || event.metaKey || event.altKey) return
      if (/\bkeys=off\b/.test(document.cookie)) return
      if (target.isContentEditable || target.closest?.('input, select, textarea, .palette')) return
      const place = timeStamp - this.startedAt < 1500 && this.linkOf(key)
      this.startedAt = key === 'g' && !place ? timeStamp : -1500
      if (place) place.click()
      else if (key === '?') this.$refs.help.showModal()
      else if (key === '/') {
        event.preventDefault()
        const field = document.getElementById('ask-text')
        if (field) field.focus()
        else if (this.linkOf('j')) location.assign(`${this.linkOf('j').href}#ask-text`)
      }
    },
    /** Terminals and editors that use Ctrl+K themselves keep it. */
    search(event) {
      if (event.defaultPrevented || !this.$refs.palette) return
      event.preventDefault()
      if (document.querySelector('.palette[open]')) return
      const dialog = this.$refs.palette.content.firstElementChild.cloneNode(true)
      document.body.append(dialog)
      dialog.addEventListener('close', () => dialog.remove())
      dialog.showModal()
      import(dialog.dataset.script).then(
        ({ connect }) => connect(dialog),
        () => location.assign(dialog.dataset.url),
      )
    },
    linkOf(key) {
      return this.$root.querySelector(`a[data-key="${CSS.escape(key)}"]`)
    },
  }))

  /** Asking throws where the browser forbids storage. */
  const withStorage = (use) => {
    try {
      return use(sessionStorage)
    } catch {
      return undefined
    }
  }

  /** The form that asks Jarvis. It sends without leaving the page and keeps a draft for the session. */
  data('ask', () => ({
    // The storage of a tab outlasts a login, and the next one may be that of another account.
    draft: `ask ${document.documentElement.dataset.who} ${location.pathname}`,
    init() {
      this.$refs.field.value ||= withStorage((storage) => storage.getItem(this.draft)) ?? ''
    },
    keep() {
      const { value } = this.$refs.field
      // A pasted log can be larger than the storage.
      withStorage((storage) => storage.setItem(this.draft, value.length < 100_000 ? value : ''))
    },
    enter(event) {
      if (event.shiftKey || event.isComposing) return
      event.preventDefault()
      if (this.$refs.field.value.trim()) this.$root.requestSubmit()
    },
    async send() {
      const { field, why } = this.$refs
      const body = new URLSearchParams(new FormData(this.$root))
      // On the HUD the feed may have brought a newer conversation than the page had. The page of a
      // conversation names it in the address of the form.
      const { conversation } = logOf()?.dataset ?? {}
      if (conversation && this.$root.matches('[action$="/chat"]'))
        body.set('conversation', conversation)
      field.value = ''
      why.textContent = ''
      try {
        const { url } = await this.post(body)
        if (logOf()) logOf().scrollTop = 0
        else location.assign(url)
      } catch (error) {
        why.textContent = error.message
        field.value ||= body.get('text')
      }
      this.keep()
    },
    async post(body) {
      const headers = { Accept: 'application/json' }
      const response = await fetch(this.$root.action, { method: 'POST', headers, body })
      const answer = await response.json().catch(() => ({}))
      if (response.ok) return answer
      const { message = `Not sent: HTTP ${response.status}.`, next } = answer.error ?? {}
      throw new Error([message, next].filter(Boolean).join(' '))
    },
  }))

  /** Passes finished sentences of the answers to screen readers; the log itself changes too often. */
  data('speech', () => ({
    /** Characters already spoken, by turn. */
    spoken: {},
    init() {
      for (const turn of this.turns()) this.spoken[turn.id] = this.textOf(turn).length
    },
    turns: () => logOf()?.querySelectorAll('.turn') ?? [],
    textOf: (turn) =>
      [...turn.querySelectorAll('.jarvis .words > :is(.prose, .saying), .ending')]
        .map((part) => part.textContent.replace(/\s+/g, ' ').trim())
        .join(' '),
    speak() {
      for (const turn of this.turns()) {
        const start = this.spoken[turn.id] ?? 0
        const rest = this.textOf(turn).slice(start)
        const isRunning = /^(queued|running)$/.test(turn.dataset.is)
        const text = isRunning ? /^(.*[.!?…] )?/.exec(rest)[0].trimEnd() : rest
        if (!text) continue
        this.spoken[turn.id] = start + text.length
        const line = document.createElement('p')
        line.textContent = text
        this.$root.append(line)
        if (this.$root.childElementCount > 20) this.$root.firstElementChild.remove()
      }
    },
  }))

  /** An armed approval: its remaining time, and its button once the right number is typed. */
  data('approval', () => ({
    typed: '',
    /** Seconds. */
    left: 0,
    isSent: false,
    init() {
      const { from, until } = this.$root.dataset
      this.typed = this.$refs.typed?.value ?? ''
      // Counted from the page's arrival, so that the browser's clock does not matter.
      const end = performance.now() + Number(until) - Number(from)
      const tick = () => {
        this.left = Math.max(0, Math.ceil((end - performance.now()) / 1000))
        if (this.left > 0) setTimeout(tick, 1000)
        else this.expire()
      }
      tick()
    },
    isArmed() {
      return this.typed.trim() === this.$root.dataset.typed
    },
    clock() {
      return `${Math.floor(this.left / 60)}:${String(this.left % 60).padStart(2, '0')}`
    },
    /** A second click sends nothing. */
    send(event) {
      if (this.isSent) event.preventDefault()
      this.isSent = true
    },
    /** Removes the form with its nonce: nothing on the page can confirm any more. */
    expire() {
      const { form, again } = this.$refs
      const hadFocus = form.contains(document.activeElement)
      form.remove()
      if (hadFocus) this.$nextTick(() => again.querySelector('button').focus())
    },
  }))
})
