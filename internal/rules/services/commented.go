package services

import "bytes"

// This file reads the snapshots of the operator of 0.15.0, which writes each WampService as YAML comments with a marker.

// marker begins every line of a YAML document that is commented out.
const marker = "#+ "

// Uncomment restores all YAML documents in content that are commented out. Line numbers do not change.
// Strings in other documents are not affected, because the lines of a YAML string are indented.
func Uncomment(content []byte) []byte {
	content = bytes.TrimPrefix(content, []byte(marker))
	return bytes.ReplaceAll(content, []byte("\n"+marker), []byte("\n"))
}
