/** The plan takes some seconds, and a second press would take the owner away from its answer. */
const form = document.querySelector('.setup form')
const button = form.querySelector('button')
const label = button.textContent

form.addEventListener('submit', () => {
  button.disabled = true
  button.textContent = 'Connecting…'
})
addEventListener('pageshow', () => {
  button.disabled = false
  button.textContent = label
})
