/**
 * Forms that a passkey fills in: asks the server for the options, the browser for a passkey, and sends its answer
 * like any form. Without passkeys the page says so in one line.
 */
;(() => {
  const { browserSupportsWebAuthn, startAuthentication, startRegistration } =
    window.SimpleWebAuthnBrowser

  /** What the browser's errors mean to a person. */
  const reasons = {
    NotAllowedError: 'No passkey was used: it was cancelled, or took too long.',
    InvalidStateError: 'This device already has a passkey for your account.',
    SecurityError: 'Passkeys do not work at this address.',
  }

  const optionsFor = async ({ dataset }) => {
    const response = await fetch(dataset.options, {
      method: 'POST',
      headers: { Accept: 'application/json' },
    })
    const answer = await response.json()
    if (response.ok) return answer
    throw new Error([answer.error.message, answer.error.next].filter(Boolean).join(' '))
  }

  const fill = async (form) => {
    const optionsJSON = await optionsFor(form)
    const ask = form.dataset.passkey === 'make' ? startRegistration : startAuthentication
    form.elements.response.value = JSON.stringify(await ask({ optionsJSON }))
    // The checkbox belongs to the form of the password, but counts for a passkey too.
    const remember = document.getElementById('remember')
    if (remember?.checked)
      form.append(Object.assign(remember.cloneNode(), { id: '', type: 'hidden', value: 'on' }))
    // Sends the form without asking for a passkey again.
    form.submit()
  }

  const prepare = (form) => {
    const isAble = browserSupportsWebAuthn()
    form.hidden = !isAble
    form.nextElementSibling.hidden = isAble
    const fault = form.querySelector('.fault')
    const button = form.querySelector('button')
    form.addEventListener('submit', async (event) => {
      event.preventDefault()
      fault.textContent = ''
      button.disabled = true
      try {
        await fill(form)
      } catch (error) {
        fault.textContent = reasons[error.name] ?? error.message
        button.disabled = false
      }
    })
  }

  const prepareAll = () => document.querySelectorAll('form[data-passkey]').forEach(prepare)
  // follow.js must first note the page as the server has drawn it, or each update would hide the form again.
  if (document.readyState === 'complete') prepareAll()
  else document.addEventListener('DOMContentLoaded', prepareAll)
})()
