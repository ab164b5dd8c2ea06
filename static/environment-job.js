// Reloads the page of an environment when its job ends: only the steps and the log are live.
{
  const { afterSuccess } = document.querySelector('[data-reload-after-job]').dataset
  // Limits the reloads while the cluster does not list a new container yet.
  const DELAY_MS = 1000

  const observer = new MutationObserver(() => check())
  const check = () => {
    const state = document.querySelector('[data-job]')?.dataset.job
    if (state === 'running') return
    observer.disconnect()
    setTimeout(
      () => (afterSuccess && state === 'done' ? location.replace(afterSuccess) : location.reload()),
      DELAY_MS,
    )
  }

  observer.observe(document.querySelector('.environment'), {
    childList: true,
    subtree: true,
    attributeFilter: ['data-job'],
  })
  check()
}
