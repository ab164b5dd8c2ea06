/** `jarvis report`: prints the daily report as it would be sent now. */
import { type DailyReport, reportText } from '../../views/report/daily.ts'
import type { Command } from '../command.ts'
import { dataFolder } from '../data-folder.ts'
import { exit } from '../io.ts'
import { callServer } from '../socket.ts'

export const command: Command = {
  usage: [''],
  options: {},
  words: 0,
  async run(args, io) {
    const report = await callServer<DailyReport>(dataFolder(io), 'GET', '/local/report')
    io.out(args.values.json ? JSON.stringify(report, null, 2) : reportText(report))
    return exit.ok
  },
}
