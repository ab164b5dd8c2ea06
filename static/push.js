/** Asks the browser for its push subscription when the form of this device is sent. */
;(() => {
  const form = document.querySelector('form[data-push]')
  if (!form) return
  const fault = form.querySelector('.fault')
  const say = (text) => {
    fault.textContent = text
    fault.hidden = false
  }

  const subscribe = async () => {
    if ((await Notification.requestPermission()) !== 'granted')
      throw new Error(
        'This browser does not allow notifications of Jarvis. Allow them in its settings.',
      )
    await navigator.serviceWorker.register('/static/service-worker.js', { scope: '/' })
    const { pushManager } = await navigator.serviceWorker.ready
    const applicationServerKey = form.dataset.push
    return pushManager.subscribe({ userVisibleOnly: true, applicationServerKey })
  }

  if (!('serviceWorker' in navigator) || !window.PushManager) {
    form.hidden = true
    form.nextElementSibling.hidden = false
    return
  }
  form.addEventListener('submit', async (event) => {
    event.preventDefault()
    fault.hidden = true
    try {
      form.elements.secret.value = JSON.stringify(await subscribe())
      form.submit()
    } catch (error) {
      say(error.message)
    }
  })
})()
