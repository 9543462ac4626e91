// Package bom removes the byte order mark with which some editors begin a file in UTF-8.
package bom

import "strings"

// Trim returns text without the mark. It is for formats that cannot begin with one, such as hex and PEM.
func Trim(text string) string { return strings.TrimPrefix(text, "\ufeff") }

// TrimJWT is Trim for a ticket that is a JSON Web Token. Any other ticket keeps the mark, since the router's copy may have it too.
func TrimJWT(ticket string) string {
	token := Trim(ticket)
	if strings.HasPrefix(token, "eyJ") && strings.Count(token, ".") == 2 {
		return token
	}
	return ticket
}
