/** Tells that a path or a line looks as if it guards access. That only adds caution. Pure. */

/** A word too many only means that the owner is asked. Most new sites of Caddy have `tls internal`, which names no key. */
const OF_ACCESS =
  /auth|passw|secret|token|key|cert|\.pem|\.crt|ssl|tls(?! internal$)|ssh|sudo|allow|deny|whitelist|valid users|read.?only|permit|trust|protect|anonymous|guest|login|\bacl|hba|bind|firewall|iptables|nft|ufw/i

export const isOfAccess = (text: string): boolean => OF_ACCESS.test(text)
