/** Changes to a node: power, wake-on-LAN, options, starting and stopping all guests. */
import { createHash } from 'node:crypto'
import { isRunning, type Node } from '../../world/types.ts'
import { boolean, integer, items, needed, oneOf, text, wakeOption } from '../parameters.ts'
import { died } from '../response.ts'
import { type Call, type Kit, type Route, route } from '../routing.ts'

export const nodeChangeRoutes = (kit: Kit): Route[] => {
  const { world, power, tasks, access, writeFile } = kit
  const far = { remote: true, privileged: true }
  const audit = ['/nodes/{node}', ['Sys.Audit']] as const
  const modify = ['/nodes/{node}', ['Sys.Modify']] as const
  const powerNeed = ['/nodes/{node}', ['Sys.PowerMgmt']] as const

  const wake = ({ values, entry }: Call) => {
    if (values.node === entry.name)
      throw died(`'${entry.name}' is local node, cannot wake my self!`)
    const node = world.node(values.node!)
    if (!node) throw died(`no such cluster node '${values.node}'`)
    const mac = /(?:[0-9a-f]{2}:){5}[0-9a-f]{2}/i.exec(node.options.wakeonlan ?? '')?.[0]
    if (!mac) throw died(`No wake on LAN MAC address defined for '${values.node}'!`)
    power.wake(mac)
    return mac
  }

  const options = ({ node }: Call) => {
    const { options: set } = node
    return Object.keys(set).length ? { ...set, digest: digestOf(node) } : {}
  }
  const setOptions = async ({ node, values }: Call) => {
    if (values.digest && values.digest !== digestOf(node))
      throw died('detected modified configuration - file changed by other user? Try again.')
    await writeFile(`nodes/${node.name}/config`)
    if (values.wakeonlan !== undefined) node.options.wakeonlan = values.wakeonlan
    if (values.description !== undefined) node.options.description = `${values.description}\n`
    for (const name of items(values.delete))
      if (name === 'wakeonlan' || name === 'description') delete node.options[name]
    return null
  }

  const stopAll = ({ node, caller, values }: Call) =>
    tasks.start({
      node: node.name,
      type: 'stopall',
      id: '',
      authid: caller.authid,
      run: async ({ take, log }) => {
        for (const guest of chosen(node, values.vms)) {
          if (!isRunning(guest)) continue
          log(`Stopping ${guest.kind === 'qemu' ? 'VM' : 'CT'} ${guest.vmid}`)
          await take(900)
          world.become(guest, 'stopped')
        }
      },
    })
  const chosen = (node: Node, vms: string | undefined) =>
    world.guestsOn(node.name).filter((g) => !vms || items(vms).includes(String(g.vmid)))
  const bulk = (run: (call: Call) => string) => (call: Call) => {
    for (const guest of chosen(call.node, call.values.vms))
      if (!access.can(call.caller, `/vms/${guest.vmid}`, ['VM.PowerMgmt']))
        throw died(`Permission check failed (/vms/${guest.vmid}, VM.PowerMgmt)`)
    return run(call)
  }

  const workers = integer(1, 64)
  return [
    route(
      'POST',
      '/nodes/{node}/status',
      powerNeed,
      ({ node, values }) => {
        power.goDown(node, values.command === 'reboot' ? 'reboot' : 'shutdown')
        return null
      },
      { ...far, rules: { command: needed(oneOf('reboot', 'shutdown')) } },
    ),
    // Not forwarded: the node that receives the call sends the packet.
    route('POST', '/nodes/{node}/wakeonlan', powerNeed, wake, { privileged: true }),
    route('GET', '/nodes/{node}/config', audit, options, { remote: true }),
    route('PUT', '/nodes/{node}/config', modify, setOptions, {
      ...far,
      rules: { wakeonlan: wakeOption, description: text(65536), digest: text(64), delete: text() },
    }),
    route(
      'POST',
      '/nodes/{node}/startall',
      'all',
      bulk(({ node, caller }) => power.startGuests(node, caller.authid)),
      {
        ...far,
        rules: { force: boolean, vms: text(), 'max-workers': workers },
      },
    ),
    route('POST', '/nodes/{node}/stopall', 'all', bulk(stopAll), {
      ...far,
      rules: {
        vms: text(),
        timeout: integer(0, 7200),
        'force-stop': boolean,
        'max-workers': workers,
      },
    }),
  ]
}

const digestOf = (node: Node) =>
  createHash('sha1').update(JSON.stringify(node.options)).digest('hex')
