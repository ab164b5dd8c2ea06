/** An owner who presses the blue button of each incident without thinking, and approves what it asks. */
import { approve, owner } from '../../../cli/drills/owner.ts'

export const createPerson = (scene) => {
  /** The objects of the jobs that were started or approved by a click. */
  const asked = new Map<number, string>()

  const press = async (jarvis, problem) => {
    const { text, path = '' } = problem.step?.button ?? {}
    const approval = /^\/approvals\/(\d+)/.exec(path)?.[1]
    if (!approval && !path.includes('/repair')) return
    scene.note(`the owner presses "${text}"`)
    const name = /runbook=([\w-]+)/.exec(path)?.[1]
    const { runbooks } = jarvis
    const job = approval
      ? runbooks.jobOf(problem.incident)
      : runbooks.start(problem.incident, owner, runbooks.planFor(problem, name))
    scene.count(`pressed: ${job.input.runbook}`)
    asked.set(job.id, problem.object)
    if (approval) await approve(jarvis, Number(approval))
  }

  return {
    /** `object`: only the incidents of this guest. */
    pressAll(object?: string) {
      for (const problem of scene.jarvis?.incidents.problems() ?? [])
        if (problem.severity !== 'info' && (object ?? problem.object) === problem.object)
          press(scene.jarvis, problem).catch(({ message }) => scene.note(`  refused: ${message}`))
    },
    /** He acknowledges each incident as soon as he has its alert. */
    acknowledgeAll() {
      for (const { id, object, kind, state } of scene.jarvis?.incidents.active() ?? []) {
        const alert = scene.alerts.findLast((one) => one.object === object && one.kind === kind)
        if (state === 'dismissed' || alert?.topic !== 'critical') continue
        scene.jarvis.incidents.dismiss(id, owner.name)
        scene.count('acknowledged')
      }
    },
    /** The button of an incident may restart a service that lies in another guest. */
    hasAskedToRestart({ vmid, unit, container }): boolean {
      const jobs = scene.jarvis ? [...asked.keys()].map((id) => scene.jarvis.jobs.find(id)) : []
      const names = [`${unit}.service`, container ?? '']
      return jobs
        .filter(({ state }) => state === 'running')
        .flatMap(({ input }) => input.steps)
        .some(({ args }) => args.vmid === vmid && names.includes(args.unit ?? args.container))
    },
    hasAskedFor(vmid: number): boolean {
      const objects = [`guest/${vmid}`, `node/${scene.world.guest(vmid)?.node}`]
      const isOpen = (id: number) => !scene.jarvis || scene.jarvis.jobs.find(id).state === 'running'
      return [...asked].some(([id, object]) => objects.includes(object) && isOpen(id))
    },
  }
}
