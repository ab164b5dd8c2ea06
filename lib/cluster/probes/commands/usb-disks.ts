import { matches, type ProbeCommand, plainName, probeCommand } from '../command.ts'

/**
 * The USB disks that are plugged in: interfaces of class 08 (mass storage). A hidden one has no block
 * device below it. Those that are passed through to a guest belong to the driver usbfs.
 */
export const usbDisks = probeCommand<{ port: string; isHidden: boolean }[]>({
  program: '/sys/bus/usb',
  lines: /^(?:devices|drivers\/usbfs)\/\S+$/,
  script: `cd /sys/bus/usb || exit 0
grep -lx 08 devices/*/bInterfaceClass
ls -d devices/*/host*/target*/*/block/* drivers/usbfs/*:*
exit 0`,
  parse(output) {
    const seen = new Set([
      ...matches(output, /^devices\/([^/]+)\/host.*\/block\//gm),
      ...matches(output, /^drivers\/usbfs\/(\S+)$/gm),
    ])
    return matches(output, /^devices\/([^/]+)\/bInterfaceClass$/gm).map((name) => ({
      port: plainName(name.split(':')[0]!),
      isHidden: !seen.has(name),
    }))
  },
})

/** The ports of USB disks that have no device. */
export const hiddenUsbDisks: ProbeCommand<string[]> = {
  script: usbDisks.script,
  parse: (output) =>
    usbDisks.parse(output).flatMap(({ port, isHidden }) => (isHidden ? [port] : [])),
}
