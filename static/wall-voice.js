/** Reads a new problem in the headline of the wall aloud, in browsers since about 2012 (ES5). */
;(function () {
  var button = document.getElementById('sound')
  var url = button.getAttribute('data-headline')
  var Context = url && (window.AudioContext || window.webkitAudioContext)
  var synthesis = window.speechSynthesis
  /** A problem that comes and goes is said once in this time. Milliseconds. */
  var REPEAT = 600000
  var audio
  var last
  var saidAt = {}

  function ask(text) {
    button.textContent = text
    button.className = text ? 'asks' : ''
  }
  function headline() {
    return document.getElementById('says').textContent
  }
  function is(id, look) {
    return look.test(document.getElementById(id).className)
  }
  /** Figures and ages change while the problem stays the same. */
  function topicOf(text) {
    return text.replace(/(^|\s)\d[\d.,:]*(\s(s|min|h|d)\b)?/g, '')
  }

  /** Only with a voice of this device: others send the text to the maker of the browser. */
  function speakHere(text) {
    var voice = (synthesis ? synthesis.getVoices() : []).filter(function (one) {
      return one.localService && /^en/.test(one.lang)
    })[0]
    if (!voice) return ask(Context ? 'No sound: tap to try again' : 'This browser has no voice')
    var utterance = new SpeechSynthesisUtterance(text)
    utterance.voice = voice
    synthesis.speak(utterance)
  }
  function play(buffer) {
    var source = audio.createBufferSource()
    source.buffer = buffer
    source.connect(audio.destination)
    if (source.start) source.start(0)
    else source.noteOn(0)
  }
  function speak(text) {
    ask('')
    if (!audio) return speakHere(text)
    var request = new XMLHttpRequest()
    function fallBack() {
      speakHere(text)
    }
    request.onreadystatechange = function () {
      // A slow server must not announce what is over.
      if (request.readyState !== 4 || topicOf(headline()) !== topicOf(text)) return
      if (request.status === 200) audio.decodeAudioData(request.response, play, fallBack)
      else fallBack()
    }
    request.open('GET', url + '?t=' + Date.now())
    request.responseType = 'arraybuffer'
    request.send()
  }

  function watch() {
    var topic = topicOf(headline())
    if (last === undefined || topic === last || is('page', /night/)) return
    last = topic
    if (is('wall', /well/) || Date.now() - saidAt[topic] < REPEAT) return
    saidAt[topic] = Date.now()
    speak(headline())
  }

  // Browsers play nothing before a tap, and iOS only once a sound has started during one.
  button.onclick = function () {
    if (Context) {
      audio = audio || new Context()
      play(audio.createBuffer(1, 1, 22050))
    }
    last = topicOf(headline())
    speak(headline())
  }
  if (synthesis) synthesis.getVoices()
  ask(Context || synthesis ? 'Tap to hear alerts' : 'This browser has no voice')
  setInterval(watch, 1000)
})()
