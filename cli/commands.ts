/** All commands with their summaries. A command's file is loaded only when it runs. */
import type { Command } from './command.ts'

type Entry = { summary: string; load: () => Promise<{ command: Command }> }

export const commands: Record<string, Entry> = {
  serve: {
    summary: 'start the server (the default)',
    load: () => import('./commands/serve.ts'),
  },
  setup: {
    summary: 'connect a Proxmox VE cluster and write jarvis.yaml',
    load: () => import('./commands/setup.ts'),
  },
  service: {
    summary: 'install Jarvis as a systemd service, or remove it',
    load: () => import('./commands/service.ts'),
  },
  update: {
    summary: 'update the service from a package; rolls back if that fails',
    load: () => import('./commands/update.ts'),
  },
  doctor: {
    summary: 'check the installation and show how to fix each problem',
    load: () => import('./commands/doctor.ts'),
  },
  status: {
    summary: 'show the state of the cluster, as the running server sees it',
    load: () => import('./commands/status.ts'),
  },
  incidents: {
    summary: 'list open incidents, and those resolved in the last seven days',
    load: () => import('./commands/incidents.ts'),
  },
  projects: {
    summary: 'list, search and scan the projects on nodes and in containers',
    load: () => import('./commands/projects.ts'),
  },
  report: {
    summary: 'print the daily report: cluster health, events and recommendations',
    load: () => import('./commands/report.ts'),
  },
  schedule: {
    summary: 'list the periodic tasks of Jarvis, with their last and next run',
    load: () => import('./commands/schedule.ts'),
  },
  environments: {
    summary: 'list, plan, build and delete environments: containers from a file',
    load: () => import('./commands/environments.ts'),
  },
  env: {
    summary: 'short for environments',
    load: () => import('./commands/environments.ts'),
  },
  wake: {
    summary: 'show which nodes are on; wake one node, or all that are off',
    load: () => import('./commands/wake.ts'),
  },
  token: {
    summary: 'create, list and revoke API tokens',
    load: () => import('./commands/token.ts'),
  },
  user: {
    summary: 'add an account, or set a new password',
    load: () => import('./commands/user.ts'),
  },
  secret: {
    summary: 'store, list and remove keys and passwords of other services',
    load: () => import('./commands/secret.ts'),
  },
  drill: {
    summary: 'break a simulated cluster, and show what is repaired',
    load: () => import('./commands/drill.ts'),
  },
  lab: {
    summary: 'run only the simulated cluster, for other clients',
    load: () => import('./commands/lab.ts'),
  },
  stop: {
    summary: 'press STOP: refuse every action and cancel the running ones',
    load: () => import('./commands/stop.ts'),
  },
  resume: {
    summary: 'release STOP; asks for your password',
    load: () => import('./commands/resume.ts'),
  },
  approvals: {
    summary: 'list, approve or deny requests; asks for your password',
    load: () => import('./commands/approvals.ts'),
  },
  judge: {
    summary: 'check tool calls from standard input against the policy; runs nothing',
    load: () => import('./commands/judge.ts'),
  },
  tool: {
    summary: 'run a tool, or show what it would do',
    load: () => import('./commands/tool.ts'),
  },
  chat: {
    summary: 'ask Jarvis a question, or start a conversation',
    load: () => import('./commands/chat.ts'),
  },
  mcp: {
    summary: 'serve MCP on standard input and output',
    load: () => import('./commands/mcp.ts'),
  },
  backup: {
    summary: 'copy the database to a file, even while the server runs',
    load: () => import('./commands/backup.ts'),
  },
  restore: {
    summary: 'restore a backup; stop the server first',
    load: () => import('./commands/restore.ts'),
  },
}
