/** A searched, filtered or later page of the dashboard's guests: fetched again after each poll. */
;(() => {
  const TIMEOUT_MS = 15000
  const revisionNow = () => document.getElementById('guests-revision').textContent
  let revision = revisionNow()
  let isLoading = false

  const load = async () => {
    const response = await fetch(`${location.search}&part=guests`, {
      headers: { accept: 'text/html' },
      redirect: 'error',
      signal: AbortSignal.timeout(TIMEOUT_MS),
    })
    if (!response.ok) throw new Error(response.statusText)
    const text = await response.text()
    const target = document.getElementById('panel-guests')
    await window.htmx.swap({ sourceElement: target, target, swap: 'outerMorph', text })
  }

  document.addEventListener('htmx:after:swap', async () => {
    if (isLoading || revision === revisionNow()) return
    revision = revisionNow()
    isLoading = true
    // After a failure the panel's age runs out, and the next poll tries again.
    await load().catch(() => {})
    isLoading = false
  })
})()
