package dialing

import "strings"

// This file removes the byte order mark with which some editors begin a file in UTF-8.

// TrimBOM removes a leading byte order mark from text. It is for formats in which the mark cannot be content, such as hex and
// PEM.
func TrimBOM(text string) string { return strings.TrimPrefix(text, "\ufeff") }

// TrimJWT removes a leading byte order mark from ticket if it is a JSON Web Token and authID is empty. Any other ticket
// keeps the mark, since it may be a principal's secret, whose copy at the router has the mark too.
func TrimJWT(authID, ticket string) string {
	token := TrimBOM(ticket)
	if authID == "" && strings.HasPrefix(token, "eyJ") && strings.Count(token, ".") == 2 {
		return token
	}
	return ticket
}
