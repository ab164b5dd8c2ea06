/** The part of a look that reads what uses the CPU and the memory of a machine. */
import { nameOf } from '../../base/sanitize.ts'
import { OF_A_GUEST } from './node-units.ts'
import type { InsideUsage, ServiceOwner } from './types.ts'

const MOST_PROCESSES = 5
const MOST_GROUPS = 400

/**
 * Prints `group MICROSECONDS KIB PATH` for the control groups of units, containers and guests, and `process COUNT KIB NAME`
 * for the largest programs. Memory is counted without the cache of files. Where the kernel has no memory controller, as on a
 * Raspberry Pi, the processes of the group are added up. A node leaves out the processes of its guests.
 */
export const USAGE = `usage() {
  cd /sys/fs/cgroup/unified || cd /sys/fs/cgroup || return
  has_guests=; [ ! -d lxc ] && [ ! -d qemu.slice ] || has_guests=1
  $limit awk -v hasGuests=$has_guests '
    function field(file, name,  line, word, found) {
      found = ""
      while (found == "" && (getline line < file) > 0) if (index(line, name) == 1) { split(line, word); found = word[name ~ /^size/ ? 3 : 2] }
      close(file); return found
    }
    function memoryOf(group,  file, line, found, pid, sum) {
      file = group "/memory.stat"
      while (found < 2 && (getline line < file) > 0) if (sub(/^(anon|shmem) /, "", line)) { found++; sum += line }
      close(file)
      if (found) return sprintf("%.0f", sum / 1024)
      while ((getline pid < (group "/cgroup.procs")) > 0) sum += own["/proc/" pid]
      close(group "/cgroup.procs"); return sum ? sprintf("%.0f", sum) : "-"
    }
    function count(process,  file, line, name, kib, isOfGuest) {
      file = process "/status"; getline name < file
      kib = field(file, "RssAnon:") + 0
      if (!kib) return
      own[process] = kib; file = process "/cgroup"
      while (hasGuests && (getline line < file) > 0) if (line ~ "${OF_A_GUEST}") isOfGuest = 1
      close(file); name = substr(name, 7)
      if (!isOfGuest) { sizes[name] += kib; counts[name]++ }
    }
    BEGIN {
      getline < "/proc/uptime"; print "uptime", $1
      print "arc", field("/proc/spl/kstat/zfs/arcstats", "size ")
      for (i = 1; i < ARGC; i++)
        if (ARGV[i] ~ "^/proc/") count(ARGV[i])
        else if ((time = field(ARGV[i] "/cpu.stat", "usage_usec ")) != "") groups[++n] = time " " memoryOf(ARGV[i]) " " ARGV[i]
      for (i = 0; i < ${MOST_PROCESSES}; i++) {
        most = 0
        for (name in sizes) if (sizes[name] > most) { most = sizes[name]; largest = name }
        if (most) printf "process %d %.0f %s\\n", counts[largest], most, largest
        sizes[largest] = 0
      }
      for (i = 1; i <= n; i++) print "group", groups[i]
    }' /proc/[0-9]* lxc/[0-9]* qemu.slice/*.scope system.slice/docker-*.scope docker/* system.slice/*.service system.slice/*.slice/*.service openrc.*
}`

const GROUP = /^group (\d{1,18}) (\d{1,13}|-) (.{1,300})$/gm
const PROCESS = /^process (\d{1,7}) (\d{1,13}) (.{0,100})$/gm
const GUEST = /^(?:lxc\/(\d+)|qemu\.slice\/(\d+)\.scope)$/

export const parseUsage = (
  text: string,
  findOwner: (cgroup: string) => ServiceOwner | undefined,
): InsideUsage | undefined => {
  const uptime = /^uptime (\d{1,10}(?:\.\d+)?)$/m.exec(text)?.[1]
  if (!uptime) return undefined
  const groups = [...text.matchAll(GROUP)]
    .slice(0, MOST_GROUPS)
    .map(([, micros, kib, path = '']) => ({
      path,
      cpuS: Number(micros) / 1e6,
      memory: kib === '-' ? undefined : Number(kib) * 1024,
    }))
  return {
    uptimeS: Number(uptime),
    arc: Number(/^arc (\d{1,15})$/m.exec(text)?.[1]) || undefined,
    services: groups.flatMap(({ path, cpuS, memory }) => {
      const owner = findOwner(`0::/${path}`)
      return owner ? [{ kind: owner.kind, name: owner.name, cpuS, memory }] : []
    }),
    guests: groups.flatMap(({ path, memory }) => {
      const [, container, vm] = GUEST.exec(path) ?? []
      return (container ?? vm) && memory ? [{ vmid: Number(container ?? vm), memory }] : []
    }),
    processes: [...text.matchAll(PROCESS)].slice(0, MOST_PROCESSES).map(([, count, kib, name]) => ({
      name: nameOf(name),
      count: Number(count),
      memory: Number(kib) * 1024,
    })),
  }
}
