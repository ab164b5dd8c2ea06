/**
 * A simulated cluster whose values change. Normal churn: of the running guests (three quarters),
 * CPU changes for 30 %, memory for 15 %, the state in 0.1 % of all changes. `all` is the worst
 * case: all running guests and nodes change.
 */
export type Thing = {
  id: string
  vmid: number
  name: string
  node: string
  type: string
  status: 'running' | 'stopped'
  cpu: number
  maxcpu: number
  mem: number
  maxmem: number
  disk: number
  maxdisk: number
  uptime: number
  netin: number
  netout: number
  diskread: number
  diskwrite: number
  template: 0 | 1
  tags: string
}

export type Churn = 'all' | 'ordinary' | 'none'

/** The same numbers in each run. */
const randomFrom = (seed: number) => () => {
  seed = (seed * 1_664_525 + 1_013_904_223) % 4_294_967_296
  return seed / 4_294_967_296
}

/** The fields of `/cluster/resources`, but `id` is the id of the element; see `resourcesBody`. */
export type World = { things: Thing[]; step(churn: Churn): Thing[] }

export const createWorld = (nodes: number, guests: number): World => {
  const random = randomFrom(20_261_120)
  const things = Array.from({ length: nodes + guests }, (_, i): Thing => {
    const isNode = i < nodes
    const vmid = 100 + i - nodes
    return {
      id: isNode ? `node-pve${i}` : `guest-${vmid}`,
      vmid: isNode ? 0 : vmid,
      name: isNode ? `pve${i}` : `service-${vmid}`,
      node: `pve${i % nodes}`,
      type: isNode ? 'node' : i % 3 ? 'lxc' : 'qemu',
      status: isNode || i % 4 ? 'running' : 'stopped',
      cpu: random(),
      maxcpu: 4,
      mem: Math.floor(random() * 2 ** 33),
      maxmem: 2 ** 33,
      disk: Math.floor(random() * 2 ** 35),
      maxdisk: 2 ** 35,
      uptime: Math.floor(random() * 1e6),
      netin: Math.floor(random() * 1e9),
      netout: Math.floor(random() * 1e9),
      diskread: Math.floor(random() * 1e11),
      diskwrite: Math.floor(random() * 1e11),
      template: 0,
      tags: 'production;web',
    }
  })

  const moved = (thing: Thing, churn: Churn): boolean => {
    if (churn === 'none') return false
    if (random() < 0.001) thing.status = thing.status === 'running' ? 'stopped' : 'running'
    else if (thing.status === 'stopped') return false
    const [cpu, mem] = churn === 'all' ? [true, true] : [random() < 0.3, random() < 0.15]
    if (cpu) thing.cpu = (thing.cpu + 0.01 + random() / 3) % 1
    if (mem) thing.mem = Math.floor((thing.mem + 2 ** 27 + random() * 2 ** 31) % thing.maxmem)
    return cpu || mem
  }

  return { things, step: (churn) => things.filter((thing) => moved(thing, churn)) }
}

/** The world as the body of `/cluster/resources` of Proxmox VE 9. */
export const resourcesBody = (things: readonly Thing[]): string =>
  JSON.stringify({
    data: things.map((t) =>
      t.type === 'node'
        ? { ...t, id: `node/${t.name}`, node: t.name, status: 'online', vmid: undefined }
        : { ...t, id: `${t.type}/${t.vmid}` },
    ),
  })
