package dialing

import "strings"

// TrimBOM removes a leading byte order mark from text. It is for formats in which the mark cannot be content, such as hex and
// PEM.
func TrimBOM(text string) string { return strings.TrimPrefix(text, "\ufeff") }
