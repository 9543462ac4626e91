package auth

// Authentication methods, as named in HELLO.Details.authmethods.
const (
	Anonymous   = "anonymous"
	Ticket      = "ticket"
	WampCRA     = "wampcra"
	SCRAM       = "wamp-scram"
	Cryptosign  = "cryptosign"
	Certificate = "tls"
	// oldSCRAM is the variant of SCRAM in Crossbar.io and Autobahn|Python.
	oldSCRAM = "scram"
)

// Authentication providers, as named in WELCOME.Details.authprovider.
const (
	static  = "static"  // declared in a WampRealm
	dynamic = "dynamic" // decided by an authenticator
)

// requiresAuthID reports whether a method requires the client's name.
func requiresAuthID(method string) bool {
	return method == Ticket || method == WampCRA || method == SCRAM || method == oldSCRAM
}
