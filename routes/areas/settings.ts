import * as factors from '../account/factors/change-settings.ts'
import * as passkeys from '../account/factors/passkeys.ts'
import * as loginSettings from '../account/factors/settings.ts'
import { acceptHost, removeHost, showHosts } from '../account/hosts.ts'
import { keys } from '../account/keys.ts'
import { removeSecret, setSecret, showSecrets } from '../account/secrets.ts'
import * as settings from '../account/settings.ts'
import * as users from '../account/users.ts'
import * as alerts from '../alerts/settings.ts'
import * as https from '../certificates/https-settings.ts'
import { authorityFiles, checkTrust, showTrust } from '../certificates/trust.ts'
import * as models from '../chat/models.ts'
import type { Route } from '../http/route.ts'
import * as automation from '../safety/automation-settings.ts'
import { setFileConsent } from '../safety/file-consent.ts'
import {
  chooseLocalFixer,
  grantPermission,
  withdrawPermission,
} from '../safety/model-permissions.ts'
import * as protection from '../safety/protection.ts'
import * as sites from '../setup/sites.ts'
import * as sshSettings from '../setup/ssh-settings.ts'

/** Accounts, keys and connections. Alerts. What machines may do. */
export const routes = (): Route[] => [
  // Accounts, keys and connections
  ...settings.tabs,
  settings.endOtherSessions,
  settings.endSession,
  settings.changePassword,
  settings.changeAppearance,
  ...keys,
  users.show,
  users.changeRole,
  users.remove,
  users.confirm,
  users.refuse,
  users.invite,
  users.withdraw,
  sites.show,
  sites.remove,
  sshSettings.show,
  sshSettings.test,
  sshSettings.connect,
  models.show,
  setFileConsent,
  grantPermission,
  withdrawPermission,
  chooseLocalFixer,
  models.test,
  models.connect,
  models.disconnect,
  showSecrets,
  setSecret,
  removeSecret,
  showHosts,
  acceptHost,
  removeHost,
  https.showHttps,
  https.replaceAuthority,
  https.renewCertificate,
  showTrust,
  checkTrust,
  ...authorityFiles,
  loginSettings.show,
  factors.enterPassword,
  factors.changeApp,
  factors.showApp,
  factors.confirmApp,
  factors.askForPasskey,
  factors.makeCodes,
  passkeys.optionsForNew,
  passkeys.add,
  passkeys.remove,
  passkeys.changeProvider,

  // Alerts
  alerts.show,
  alerts.add,
  alerts.quiet,
  alerts.chooseTopics,
  alerts.save,
  alerts.test,
  alerts.pair,
  alerts.unpair,
  alerts.remove,

  // What machines may do
  automation.show,
  automation.setLevel,
  automation.setReading,
  automation.setAway,
  automation.setNight,
  automation.setLimits,
  automation.addOverride,
  automation.removeOverride,
  automation.addException,
  automation.removeException,
  automation.setRepair,
  automation.mend,
  protection.show,
  protection.mark,
  protection.unmark,
  protection.again,
]
