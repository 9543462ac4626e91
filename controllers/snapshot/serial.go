package snapshot

import (
	"bytes"
	"strconv"
)

// serialPrefix starts the snapshot line that holds Count.Serial. The line is a YAML comment, so routers and operators of
// every release accept it.
const serialPrefix = "# serial of replicas: "

// SerialLine returns the YAML comment with serial that starts the WampCluster's document in a snapshot. It returns "" for
// serial 0, so that an upgrade of the operator leaves the snapshot unchanged.
func SerialLine(serial uint64) string {
	if serial == 0 {
		return ""
	}
	return serialPrefix + strconv.FormatUint(serial, 10) + "\n"
}

// SerialIn returns the serial of a document that begins with a [SerialLine], or else 0.
func SerialIn(document []byte) uint64 {
	line, _, _ := bytes.Cut(document, []byte("\n"))
	digits, found := bytes.CutPrefix(line, []byte(serialPrefix))
	serial, err := strconv.ParseUint(string(digits), 10, 64)
	if !found || err != nil {
		return 0
	}
	return serial
}
