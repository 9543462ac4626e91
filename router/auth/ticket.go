package auth

import (
	"crypto/sha256"
	"crypto/subtle"
)

// ticketKey is a hashed ticket, so that comparisons take the same time for tickets of any length.
type ticketKey struct{ digest [keySize]byte }

// proveTicket challenges the client, and reports whether it sends p's ticket. See the WAMP advanced profile, "Ticket-based
// Authentication".
func proveTicket(a *Attempt, p *principal) (bool, error) {
	ticket, _, err := a.Challenge(Ticket, map[string]any{})
	if err != nil {
		return false, err
	}
	digest := sha256.Sum256([]byte(ticket))
	return subtle.ConstantTimeCompare(digest[:], p.ticket.digest[:]) == 1, nil
}
