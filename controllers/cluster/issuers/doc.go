// Package issuers reads the public keys of token issuers for the routers, which verify tokens offline.
// Keys are read every minute. While an issuer does not answer, its last keys stay in use.
package issuers
