/**
 * The page of a console: its socket, state and buttons. console-vnc.js or console-tty.js draws the
 * screen. The protocol is in lib/workspaces/terminals/consoles/relay.ts.
 */
const RETRY_MS = 3000
const FACTS_MS = 5000
const LOGGED_OUT = 4401
/** A socket that never opens, right after its ticket has come, was stopped on its way. */
const BLOCKED =
  'Jarvis answers, but its WebSocket does not get through. If you use a reverse proxy, let it forward WebSockets. In Nginx Proxy Manager, switch on “Websockets Support”.'

const block = document.querySelector('#console')
const host = block.querySelector('.console-screen')
const files = JSON.parse(block.dataset.files)
let screen

const refreshFacts = () => {
  if (!document.hidden) block.querySelector('#console-facts').dispatchEvent(new Event('refresh'))
}
setInterval(refreshFacts, FACTS_MS)

const show = ({ state, message = '' }) => {
  block.dataset.state = state
  const status = block.querySelector('[role=status]')
  const text = state === 'off' ? `${message} The console opens when it starts.` : message
  if (status.textContent !== text) status.textContent = text
  for (const button of block.querySelectorAll('.console-keys button, [data-do=type]')) {
    button.disabled = state !== 'open'
    if (button.hasAttribute('aria-pressed')) button.setAttribute('aria-pressed', 'false')
  }
  if (state === 'off') setTimeout(connectWhenVisible, RETRY_MS)
}

const connectWhenVisible = () => {
  if (document.hidden) document.addEventListener('visibilitychange', connect, { once: true })
  else connect()
}

const connect = async () => {
  if (block.dataset.state !== 'off') show({ state: 'connecting', message: 'Connecting…' })
  try {
    screen ??= await (await import(files.screen)).createScreen(host, files)
    const response = await fetch(block.dataset.ticket, {
      method: 'POST',
      headers: { accept: 'application/json', 'content-type': 'application/json' },
      body: '{}',
    })
    if (response.status === 401) return location.reload()
    const { socket, ticket, error } = await response.json()
    if (response.ok) follow(`${location.origin.replace('http', 'ws')}${socket}?ticket=${ticket}`)
    else show({ state: response.status === 409 ? 'off' : 'failed', message: error.message })
  } catch {
    show({ state: 'failed', message: 'Jarvis does not answer. Try again, or reload the page.' })
  }
}

const follow = (address) => {
  const socket = Object.assign(new WebSocket(address), { binaryType: 'arraybuffer' })
  let end = { state: 'failed', message: BLOCKED }
  socket.addEventListener('open', () => {
    end = { state: 'closed', message: 'The connection was lost.' }
  })
  socket.addEventListener('message', (event) => {
    if (typeof event.data !== 'string') return
    // The screen listens to the same socket, and understands only binary frames.
    event.stopImmediatePropagation()
    const status = JSON.parse(event.data)
    if (status.state === 'open') screen.attach(socket, { ...status, onReady })
    else end = status
  })
  socket.addEventListener('close', ({ code }) =>
    code === LOGGED_OUT ? location.reload() : show(end),
  )
}

const onReady = () => {
  show({ state: 'open' })
  refreshFacts()
  // What is being typed into a field must not go to the guest.
  if (!document.activeElement?.matches('input, textarea')) screen.focus()
}

const toggle = (button) => {
  const isPressed = button.getAttribute('aria-pressed') !== 'true'
  button.setAttribute('aria-pressed', isPressed)
  return isPressed
}

const actions = {
  connect,
  zoom: (button) => screen.zoom(toggle(button)),
  fullscreen: () =>
    document.fullscreenElement ? document.exitFullscreen() : host.parentElement.requestFullscreen(),
  screenshot() {
    const link = { href: screen.screenshot(), download: `${document.title}.png` }
    Object.assign(document.createElement('a'), link).click()
  },
  async type(button) {
    const field = block.querySelector('#console-typing textarea')
    button.disabled = true
    await screen.type(field.value)
    field.value = ''
    button.disabled = block.dataset.state !== 'open'
  },
}

block.addEventListener('click', ({ target, detail: clicks }) => {
  const button = target.closest('button[type=button]')
  if (!button) return
  const { key, hold, do: action } = button.dataset
  if (key) screen.press(key)
  else if (hold) screen.hold(hold, toggle(button))
  else actions[action](button)
  if (clicks > 0) screen?.focus()
})

const leaveScreen = (event) => {
  if (event.key !== 'Escape' || !event.shiftKey) return
  event.preventDefault()
  event.stopPropagation()
  screen.hold?.('ShiftLeft', false)
  screen.hold?.('ShiftRight', false)
  block.querySelector('[data-key=Escape]').focus()
}
host.addEventListener('keydown', leaveScreen, { capture: true })

if (!document.fullscreenEnabled) block.querySelector('[data-do=fullscreen]').remove()
if (window.WebSocket) connect()
else show({ state: 'unsupported', message: 'The console needs a browser with WebSockets.' })
