/**
 * What an answer must say besides its text: that it was cut, or that nothing was changed although it
 * claims so.
 */
import type { Stop } from '../llm/types.ts'
import { runningPhrase } from '../tools/registry.ts'
import { isExcerpt } from './excerpt.ts'
import type { Step } from './store.ts'

/** A model that ends its answer like this was not finished. */
export const stopNotes: Partial<Record<Stop, string>> = {
  length: 'The answer ends here because it reached its length limit. Ask Jarvis to go on.',
  declined: 'The model declined to go on.',
  paused: 'The model paused before the end of its answer. Ask Jarvis to go on.',
  repeated: 'The model kept repeating itself, so Jarvis cut the answer off.',
}
export const NOTHING_CHANGED = 'Nothing was changed in this answer.'
const EXCERPT =
  'Your text was too long: the model saw only its start, its end, errors and rare lines.'

const done = {
  en: 're-?started|rebooted|started|stopped|shut down|powered (?:on|off|down)|killed|backed up|migrated|moved|deleted|removed|woken|changed|fixed|repaired|installed|updated|rolled back|cancelled',
  de: 'neu gestartet|neugestartet|gestartet|gestoppt|heruntergefahren|ausgeschaltet|eingeschaltet|gesichert|verschoben|migriert|gelöscht|entfernt|geweckt|geändert|behoben|repariert|installiert|aktualisiert',
  es: 'reiniciado|arrancado|iniciado|encendido|apagado|detenido|copiado|movido|migrado|borrado|eliminado|despertado|cambiado|arreglado|reparado|instalado|actualizado',
  fr: 'redémarré|démarré|arrêté|éteint|allumé|sauvegardé|déplacé|migré|supprimé|réveillé|modifié|réparé|installé|mis à jour',
}
/** "I have restarted 303", "303 has been restarted", and the same in the other languages. */
const CLAIMS = [
  `\\b(?:I|I've|have|has|been|is now|are now|was|were|successfully) (?:\\w+ ){0,2}?(?:${done.en})\\b`,
  `\\b(?:habe|wurden?|worden|ist|sind)\\b[^.!?]{0,80}?(?:${done.de})`,
  `\\b(?:he|ha|han|sido|está) (?:\\S+ ){0,2}?(?:${done.es})`,
  `(?:j'ai|j’ai|été|est|a) (?:\\S+ ){0,2}?(?:${done.fr})`,
].map((pattern) => new RegExp(pattern, 'iu'))

const claimsChange = (text: string): boolean => CLAIMS.some((claim) => claim.test(text))

/** Undefined if the text needs no note. */
export const noteFor = (
  text: string,
  stop: Stop | undefined,
  steps: Step[],
  question = '',
): string | undefined => {
  const hasChanged = steps.some(
    ({ kind, tool = '', state }) =>
      kind === 'call' && state === 'done' && runningPhrase(tool) !== undefined,
  )
  const notes = [
    stop && stopNotes[stop],
    !hasChanged && claimsChange(text) ? NOTHING_CHANGED : undefined,
    isExcerpt(question) && EXCERPT,
  ]
  return notes.filter(Boolean).join(' ') || undefined
}
