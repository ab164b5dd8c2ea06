import * as atProvider from '../account/factors/provider-login.ts'
import * as secondStep from '../account/factors/second-step.ts'
import { createAccount, showWelcome } from '../account/first-account.ts'
import { acceptInvitation, showInvitation } from '../account/invitation.ts'
import { logIn, logOut, showLogin } from '../account/login.ts'
import { chooseLook } from '../account/set-appearance.ts'
import type { Route } from '../http/route.ts'

/** Login. */
export const routes = (): Route[] => [
  showLogin,
  logIn,
  secondStep.showSecondStep,
  secondStep.takeCode,
  secondStep.passkeyOptions,
  secondStep.takePasskey,
  atProvider.beginAtProvider,
  atProvider.finishAtProvider,
  logOut,
  showWelcome,
  createAccount,
  showInvitation,
  acceptInvitation,
  chooseLook,
]
