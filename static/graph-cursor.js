/** One cursor over all graphs of a page, moved by pointer or arrow keys. They share one time axis. */
;(() => {
  const DAY_MS = 86_400_000
  const add = (plot, className) =>
    plot.querySelector(`.${className}`) ??
    plot.appendChild(Object.assign(document.createElement('div'), { className, hidden: true }))
  let graphs = []
  let from, step, last, time, index
  let isShown = false

  /** Those within half a step of the cursor. */
  const incidentsOf = (plot) =>
    [...plot.querySelectorAll('.incident-bar')].filter((bar) => {
      const stepWidth = bar.ownerSVGElement.viewBox.baseVal.width / last
      const start = bar.x.baseVal.value / stepWidth
      return start <= index + 0.5 && index - 0.5 <= start + bar.width.baseVal.value / stepWidth
    })

  const textOf = ({ plot, series }) =>
    [
      time.format(from + index * step),
      ...series.map(({ words, values }) => `${values[index] ?? '–'} ${words}`),
      ...incidentsOf(plot)
        .slice(-2)
        .map((bar) => bar.textContent),
    ].join('\n')

  const setHidden = (isHidden) => {
    isShown = !isHidden
    for (const { line, reading } of graphs) line.hidden = reading.hidden = isHidden
  }
  const moveTo = (wanted) => {
    index = Math.min(last, Math.max(0, Math.round(wanted)))
    for (const graph of graphs) {
      graph.line.style.setProperty('--at', `${(index / last) * 100}%`)
      graph.reading.textContent = textOf(graph)
      graph.reading.classList.toggle('on-left', index > last / 2)
    }
    setHidden(false)
  }

  const follow = ({ currentTarget, clientX }) => {
    const { left, width } = currentTarget.getBoundingClientRect()
    moveTo(((clientX - left) / width) * last)
  }
  const press = (event, graph) => {
    if (event.key === 'Escape') setHidden(true)
    const by = event.shiftKey ? 10 : 1
    const wanted = { ArrowLeft: index - by, ArrowRight: index + by, Home: 0, End: last }[event.key]
    if (wanted === undefined || event.altKey || event.metaKey) return
    event.preventDefault()
    moveTo(wanted)
    document.getElementById('say').textContent = textOf(graph)
  }

  const connected = new WeakSet()
  const connect = ({ root, plot }) => {
    root.tabIndex = 0
    if (connected.has(plot)) return
    connected.add(plot)
    root.addEventListener('keydown', (event) =>
      press(
        event,
        graphs.find((one) => one.root === root),
      ),
    )
    root.addEventListener('focus', () => moveTo(index))
    root.addEventListener('blur', () => setHidden(true))
    plot.addEventListener('pointerdown', follow)
    plot.addEventListener('pointermove', follow)
    plot.addEventListener('pointercancel', () => setHidden(true))
    // After a touch the cursor stays, because the finger has covered the reading.
    plot.addEventListener(
      'pointerleave',
      ({ pointerType }) => pointerType === 'touch' || setHidden(true),
    )
  }

  /** An update of the page brings new values, and removes the cursor. */
  const readGraphs = () => {
    graphs = [...document.querySelectorAll('.graph[data-cursor]')].map((root) => {
      const plot = root.querySelector('.plot')
      const [line, reading] = [add(plot, 'graph-cursor'), add(plot, 'graph-reading')]
      return { root, plot, line, reading, ...JSON.parse(root.dataset.cursor) }
    })
    if (graphs.length === 0) return
    ;({ from, step } = graphs[0])
    last = graphs[0].series[0].values.length - 1
    time ??= new Intl.DateTimeFormat('en-GB', {
      timeZone: graphs[0].timeZone,
      dateStyle: 'medium',
      timeStyle: step < DAY_MS ? 'short' : undefined,
    })
    index ??= last
    graphs.forEach(connect)
    if (isShown) moveTo(index)
  }
  readGraphs()
  document.addEventListener('htmx:after:swap', ({ target }) => target.id === 'main' && readGraphs())
})()
