// Package optional writes and reads the documents of a snapshot that a router may skip.
//
// A router before 0.4.0 refuses a whole snapshot that has a document of an unknown kind. So the operator writes such a
// document as YAML comments with a marker. Those routers serve the rest of the snapshot and report the same hash,
// and upgrades and downgrades need no negotiation. Later routers remove the marker before they parse the snapshot.
package optional

import (
	"bytes"
	"errors"
)

// marker begins every line of a YAML document that is commented out so that older routers skip it.
const marker = "#+ "

// CommentOut returns a YAML document as comments. It fails if the document has a line break other than a line feed,
// since that would end the comment.
func CommentOut(document []byte) ([]byte, error) {
	if bytes.ContainsAny(document, "\r\u0085\u2028\u2029") {
		return nil, errors.New("a field contains a line separator: remove it")
	}
	var hidden []byte
	for line := range bytes.Lines(document) {
		hidden = append(hidden, marker...)
		hidden = append(hidden, line...)
	}
	return hidden, nil
}

// Uncomment restores all YAML documents in content that CommentOut has turned into comments. Line numbers do not change.
// Strings in other documents are not affected, because the lines of a YAML string are indented.
func Uncomment(content []byte) []byte {
	content = bytes.TrimPrefix(content, []byte(marker))
	return bytes.ReplaceAll(content, []byte("\n"+marker), []byte("\n"))
}
