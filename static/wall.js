/**
 * Updates the wall page in browsers since about 2012 (ES5): follows the stream, or polls every 5 s without
 * one, and shows ages and lost connections by itself.
 */
;(function () {
  var page = document.getElementById('page')
  if (!page || !page.getAttribute('data-part')) return
  if (!window.JSON || !window.XMLHttpRequest || !document.getElementsByClassName) {
    setTimeout(function () {
      location.reload()
    }, 15000)
    return
  }

  /** Milliseconds. The server sends a heartbeat every 15 s. */
  var SILENT = 30000
  var QUIET = 25000
  var POLL = 5000
  var LATE = 20000

  /** The last message from Jarvis, by the clock of this device. */
  var heard
  /** This device's clock minus the server's. */
  var lead
  /** The poll that is shown, and the poll interval; the server's time. */
  var at
  var every = 0
  /** Midnight in the configured time zone, to advance the clock; the server's time. */
  var midnight
  var frame = page.innerHTML
  var isSilent = false
  var source = null
  /** Streams that ended without a message, and whether any stream delivered one. */
  var mute = 0
  var spoke = false
  var poller = null
  var polls = 0

  function now() {
    return Date.now()
  }
  function element(id) {
    return document.getElementById(id)
  }
  function number(from, name) {
    var text = from && from.getAttribute(name)
    return text ? +text : undefined
  }
  function write(where, text) {
    if (where && where.textContent !== text) where.textContent = text
  }
  function two(n) {
    return n < 10 ? '0' + n : '' + n
  }
  function words(ms) {
    var s = Math.max(0, Math.round(ms / 1000))
    if (s < 60) return s + '\u00a0s'
    if (s < 3600) return Math.floor(s / 60) + '\u00a0min'
    if (s < 172800) return Math.floor(s / 3600) + '\u00a0h'
    return Math.floor(s / 86400) + '\u00a0d'
  }

  /** Reads the times that a frame carries. */
  function read() {
    var wall = element('wall')
    var version = wall && wall.getAttribute('data-version')
    if (page.getAttribute('data-of') && version && version !== page.getAttribute('data-of')) {
      location.reload()
      return
    }
    if (version) page.setAttribute('data-of', version)
    var drawn = number(wall, 'data-now')
    if (drawn === undefined) return
    lead = now() - drawn
    at = number(wall, 'data-at')
    every = 0
    var clock = (wall.getAttribute('data-clock') || '00:00').split(':')
    midnight = drawn - (drawn % 60000) - (+clock[0] * 60 + +clock[1]) * 60000
  }
  /** Text stays scrolled to its end, unless somebody has scrolled back. */
  function isAtEnd() {
    var root = document.documentElement
    var top = window.pageYOffset || root.scrollTop
    return page.getAttribute('data-end') && top + window.innerHeight > root.scrollHeight - 40
  }
  function toEnd() {
    window.scrollTo(0, document.documentElement.scrollHeight)
  }
  function show(html) {
    // An identical frame changes nothing but the age.
    if (html !== frame || isSilent) {
      var low = isAtEnd()
      frame = html
      page.innerHTML = html
      if (low) toEnd()
    }
    isSilent = false
    heard = now()
    mute = 0
    read()
    tick()
  }

  function isNight(minute) {
    var range = (page.getAttribute('data-night') || '').split('-')
    if (range.length < 2) return false
    var from = +range[0]
    var to = +range[1]
    return from <= to ? minute >= from && minute < to : minute >= from || minute < to
  }
  function age(time) {
    // While each poll is good, silence means that it found nothing new.
    return every > 0 ? (time - at) % every : time - at
  }
  function tellSilence(quiet) {
    var wall = element('wall')
    if (!isSilent && wall) {
      isSilent = true
      wall.className = wall.className.replace(/well|amber|red|grey/, 'grey')
      wall.setAttribute('data-silent', '1')
      write(element('rest'), 'This is the last known state.')
    }
    var says = element('says')
    if (says) says.className = 'long'
    write(says, 'No news from Jarvis for ' + words(quiet) + '.')
  }
  function tick() {
    var t = now()
    if (t < heard) heard = t
    var time = t - lead
    var minute = Math.floor(((((time - midnight) / 60000) % 1440) + 1440) % 1440)
    var look = 'shift' + (Math.floor(minute / 60) % 4) + (isNight(minute) ? ' night' : '')
    if (page.className !== look) page.className = look
    write(element('clock'), two(Math.floor(minute / 60)) + ':' + two(minute % 60))
    if (t - heard > SILENT) tellSilence(t - heard)
    if (at !== undefined) write(element('age'), words(isSilent ? time - at : age(time)) + ' old')
    var old = document.getElementsByClassName('since')
    for (var i = 0; i < old.length; i++) {
      var since = words(time - number(old[i], 'data-since'))
      write(old[i], old[i].getAttribute('data-off') ? 'offline ' + since : since + ' old')
    }
  }

  /** Polls once; `after` runs after the answer or the time limit. */
  function ask(after) {
    var request = new XMLHttpRequest()
    var timer = setTimeout(function () {
      request.abort()
    }, LATE)
    request.onreadystatechange = function () {
      if (request.readyState !== 4) return
      request.onreadystatechange = null
      clearTimeout(timer)
      // Access has ended. The reloaded page explains how to regain it.
      if (request.status === 401) location.reload()
      else if (request.status === 200) show(request.responseText)
      after()
    }
    request.open('GET', page.getAttribute('data-part') + '&t=' + now())
    request.send()
  }
  function poll() {
    ask(function () {
      polls += 1
      // The server is back after a long time: a stream costs it less than polls.
      if (spoke && polls > 12 && now() - heard < POLL) {
        poller = null
        listen()
      } else poller = setTimeout(poll, POLL)
    })
  }

  /** Polls where streams do not work or are too many. */
  function give(up) {
    if (source) source.close()
    source = null
    if (!up || poller) return
    polls = 0
    poller = true
    poll()
  }
  function again() {
    give(false)
    mute += 1
    if (mute > 3) give(true)
    // One poll in between, because only its status shows whether access has ended.
    else
      ask(function () {
        setTimeout(listen, POLL)
      })
  }
  function listen() {
    if (source || poller) return
    source = new EventSource(page.getAttribute('data-stream'))
    var opened = now()
    var mine = source
    source.onmessage = function (message) {
      spoke = true
      show(JSON.parse(message.data).html)
    }
    source.addEventListener('beat', function (message) {
      var beat = JSON.parse(message.data)
      // Connected again without changes: the last frame is current.
      if (isSilent) show(frame)
      heard = now()
      lead = heard - beat.now
      every = beat.good ? beat.every : 0
      at = beat.at.live
      mute = 0
    })
    source.addEventListener('logout', function () {
      location.reload()
    })
    source.addEventListener('crowded', function () {
      spoke = false
      give(true)
    })
    source.onerror = function () {
      if (mine === source && mine.readyState === 2) again()
    }
    // Some proxies and old browsers hold back the data of an open stream.
    var watch = setInterval(function () {
      if (mine !== source) clearInterval(watch)
      else if (now() - Math.max(heard, opened) > QUIET) again()
    }, POLL)
  }

  /** The wall is drawn for 1024 × 768. Old WebKit knows `zoom`; a browser without it keeps that size. */
  function fit() {
    var root = document.documentElement
    page.style.zoom = Math.min(root.clientWidth / 1024, root.clientHeight / 768)
  }

  heard = now()
  read()
  tick()
  if (page.getAttribute('data-end')) toEnd()
  else if (!page.getAttribute('data-fluid')) {
    fit()
    window.onresize = fit
  }
  setInterval(tick, 1000)
  if (window.EventSource && page.getAttribute('data-stream')) listen()
  else poll()
})()
