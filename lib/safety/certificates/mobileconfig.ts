/** The authority as a configuration profile, which iPhones, iPads and Macs install. */
import { createHash } from 'node:crypto'

/**
 * An unsigned profile with one root certificate (Apple, Device Management, CertificateRoot). The same
 * authority always gives the same ids, so that a second download replaces the first.
 */
export const mobileConfig = (pem: string, name: string): string => {
  const content = pem.replace(/-----[A-Z ]+-----|\s/g, '')
  const id = (part: string) => {
    const hex = createHash('sha256')
      .update(part + content)
      .digest('hex')
    return [
      hex.slice(0, 8),
      hex.slice(8, 12),
      hex.slice(12, 16),
      hex.slice(16, 20),
      hex.slice(20, 32),
    ].join('-')
  }
  return `<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE plist PUBLIC "-//Apple//DTD PLIST 1.0//EN" "http://www.apple.com/DTDs/PropertyList-1.0.dtd">
<plist version="1.0">
<dict>
  <key>PayloadType</key><string>Configuration</string>
  <key>PayloadVersion</key><integer>1</integer>
  <key>PayloadIdentifier</key><string>jarvis.authority</string>
  <key>PayloadUUID</key><string>${id('profile')}</string>
  <key>PayloadDisplayName</key><string>${escaped(name)}</string>
  <key>PayloadContent</key>
  <array>
    <dict>
      <key>PayloadType</key><string>com.apple.security.root</string>
      <key>PayloadVersion</key><integer>1</integer>
      <key>PayloadIdentifier</key><string>jarvis.authority.certificate</string>
      <key>PayloadUUID</key><string>${id('certificate')}</string>
      <key>PayloadDisplayName</key><string>${escaped(name)}</string>
      <key>PayloadCertificateFileName</key><string>jarvis.crt</string>
      <key>PayloadContent</key><data>${content}</data>
    </dict>
  </array>
</dict>
</plist>
`
}

const escaped = (text: string) =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
