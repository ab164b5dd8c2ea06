/** Connects Speak and Read aloud to the form that asks Jarvis. Pages have it only while voice is on. */
;(async () => {
  const element = (id) => document.getElementById(id)
  const form = element('ask')
  if (!form) return
  element('below-ask').append(element('voice-controls').content)
  const field = element('ask-text')
  const settings = { ...element('voice').dataset }
  const writeTo = (id) => (text) => {
    element(id).textContent = text
  }
  const tell = writeTo('voice-status')

  /** A press that lasts longer is a hold, which ends with its release. Milliseconds. */
  const HOLD = 600

  /** Reads a flag of this tab, or sets it. Always false where the browser forbids storage. */
  const flag = (name, value) => {
    try {
      if (value !== undefined) sessionStorage.setItem(`voice ${name}`, value)
      return sessionStorage.getItem(`voice ${name}`) === 'true'
    } catch {
      return false
    }
  }

  /** Throws the message of the server with its next step. */
  const post = async (url, body, signal) => {
    const headers = { Accept: 'application/json' }
    const response = await fetch(url, { method: 'POST', headers, body, signal })
    if (response.ok) return response
    const { error } = await response.json().catch(() => ({}))
    throw new Error(`${error?.message ?? `HTTP ${response.status}.`} ${error?.next ?? ''}`.trim())
  }

  /**
   * Returns a function that adds heard words to the draft. The draft then counts as spoken through
   * corrections, reloads and undo, until a new one is typed from its first letter.
   */
  const trackDraft = () => {
    const name = `draft ${location.pathname}`
    let hasHeard = flag(name) || element('voice-spoken').value === 'spoken'
    const mark = (isSpoken) => {
      element('voice-spoken').value = isSpoken ? 'spoken' : 'typed'
      flag(name, isSpoken)
    }
    mark(hasHeard)
    field.addEventListener('beforeinput', ({ inputType }) => {
      const replacesAll = field.selectionEnd - field.selectionStart === field.value.length
      if (inputType.startsWith('history')) mark(hasHeard)
      else if (replacesAll && /^insert(Composition)?Text$/.test(inputType)) mark(false)
    })
    return (words) => {
      hasHeard = true
      mark(true)
      field.value = `${field.value} ${words}`.trim()
      field.dispatchEvent(new Event('input'))
      field.focus()
    }
  }

  const connectDictation = (listen, addToDraft, reader) => {
    const button = element('voice-speak')
    let session
    const onStart = () => {
      session.since = performance.now()
      button.ariaPressed = true
      tell('Listening. Release or press again to finish.')
    }
    const onEnd = () => {
      session.since = undefined
      button.ariaPressed = false
      tell('Transcribing … Press again to cancel.')
    }
    const dictate = async () => {
      session = { finish: new AbortController(), cancel: new AbortController() }
      const { signal } = session.cancel
      reader.stop()
      tell('Waiting for the microphone …')
      try {
        const words = await listen({ finished: session.finish.signal, signal, onStart, onEnd })
        signal.throwIfAborted()
        if (words) addToDraft(words)
        tell(words ? 'Check what I heard, then send it.' : 'I heard nothing. Try again.')
      } catch (error) {
        tell(signal.aborted ? 'Cancelled.' : error.message)
      }
      session = undefined
      button.ariaPressed = false
    }
    const press = () => {
      if (session) (session.since ? session.finish : session.cancel).abort()
      else dictate()
    }
    button.addEventListener('pointerdown', (event) => {
      if (event.button !== 0) return
      button.setPointerCapture(event.pointerId)
      press()
    })
    button.addEventListener('pointerup', () => {
      if (session?.since && performance.now() - session.since > HOLD) session.finish.abort()
    })
    // Keyboards and screen readers click without a pointer.
    button.addEventListener('click', ({ detail }) => detail === 0 && press())
    document.addEventListener('keydown', ({ key }) => key === 'Escape' && session?.cancel.abort())
    document.addEventListener('visibilitychange', () => session?.cancel.abort())
  }

  const lastAnswer = () =>
    [...document.querySelectorAll('.turn:last-child :is(.words > .prose, .ending)')]
      .map((part) => part.textContent)
      .join(' ')

  const readBriefing = () =>
    [...document.querySelectorAll('#briefing .spoken')].map((part) => part.textContent).join(' ')

  /** Calls `onText` with the finished sentences that screen readers get, and for each new approval. */
  const followAnswers = (onText) => {
    new MutationObserver((changes) => {
      for (const { addedNodes } of changes) for (const line of addedNodes) onText(line.textContent)
    }).observe(element('conversation-speech'), { childList: true })
    const cards = () => [...document.querySelectorAll('.turn .approval')]
    const known = new Set(cards().map(({ id }) => id))
    document.addEventListener('htmx:after:swap', () => {
      for (const card of cards().filter(({ id }) => !known.has(id))) {
        known.add(card.id)
        onText(`${card.ariaLabel}: this needs your approval on the screen.`)
      }
    })
  }

  const connectReading = (reader) => {
    const button = element('voice-read')
    const isOn = () => button.ariaPressed === 'true'
    const read = (text) =>
      isOn() && element('voice-speak').ariaPressed !== 'true' && reader.read(text)
    button.ariaPressed = flag('read')
    button.addEventListener('click', () => {
      button.ariaPressed = !isOn()
      flag('read', isOn())
      reader.stop()
      read(lastAnswer() || readBriefing())
    })
    form.addEventListener('submit', () => {
      reader.stop()
      tell('')
      // The first question leads to a new page, which may arrive with the answer in it.
      flag('unread', !element('conversation-log'))
    })
    if (flag('unread')) read(lastAnswer())
    flag('unread', false)
    followAnswers(read)
    document.addEventListener('keydown', ({ key }) => key === 'Escape' && reader.stop())
    window.addEventListener('pagehide', reader.stop)
  }

  const addToDraft = trackDraft()
  const [{ createListener }, { createReader }] = await Promise.all([
    import(settings.listener),
    import(settings.reader),
  ])
  const reader = createReader({ ...settings, post, tell, caption: writeTo('voice-caption') })
  const listen = isSecureContext && createListener({ ...settings, post })
  connectReading(reader)
  element('voice-speak').disabled = !listen
  if (listen) connectDictation(listen, addToDraft, reader)
  else if (isSecureContext)
    tell('This browser needs a speech server to listen: voice.transcription.')
  // The ring moves while Jarvis listens or speaks.
  new MutationObserver(() => {
    const isActive =
      element('voice-speak').ariaPressed === 'true' || element('voice-caption').textContent !== ''
    document.documentElement.toggleAttribute('data-voice', isActive)
  }).observe(element('voice'), {
    subtree: true,
    childList: true,
    attributeFilter: ['aria-pressed'],
  })
  element('voice').dataset.ready = ''
})()
