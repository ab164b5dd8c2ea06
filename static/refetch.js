/** Fetches the list `#panel-NAME` with its search and page again when `#NAME-revision` changes. */
;(() => {
  const TIMEOUT_MS = 15000
  const [name] = document.querySelector('span[id$="-revision"][hidden]').id.split('-')
  const revisionNow = () => document.getElementById(`${name}-revision`).textContent
  let revision = revisionNow()
  let isLoading = false

  const load = async () => {
    const response = await fetch(`${location.search || '?'}&part=${name}`, {
      headers: { accept: 'text/html' },
      redirect: 'error',
      signal: AbortSignal.timeout(TIMEOUT_MS),
    })
    if (!response.ok) throw new Error(response.statusText)
    const text = await response.text()
    const target = document.getElementById(`panel-${name}`)
    await window.htmx.swap({ sourceElement: target, target, swap: 'outerMorph', text })
  }

  const refresh = async () => {
    if (isLoading || revision === revisionNow()) return
    revision = revisionNow()
    isLoading = true
    // After a failure the next revision tries again.
    await load().catch(() => {})
    isLoading = false
    await refresh()
  }
  document.addEventListener('htmx:after:swap', refresh)
})()
