/** Follows the link of the page as soon as the restarted server answers. */
const { href } = document.querySelector('#after-restart')

const tryToGoOn = async () => {
  const answer = await fetch(href, { cache: 'no-store' }).catch(() => undefined)
  if (answer?.ok) location.replace(href)
  else setTimeout(tryToGoOn, 500)
}

// The old server still answers for 300 ms.
setTimeout(tryToGoOn, 1500)
