package scaling

import (
	"bytes"
	"strconv"
)

// Count is the cluster size in a snapshot: the number of routers among which a majority is counted.
//
// Each change of the size also increments Serial, which makes the snapshot's hash unique. Routers report only that hash.
// Without Serial, after the sizes 2, 1 and 2, a router with the first snapshot would look up to date, although its kubelet
// may still deliver the size 1.
type Count struct {
	Routers int32
	// Serial counts the changes of Routers. It is 0 in snapshots from older operators, which write no serial.
	Serial uint64
}

// WithRouters returns the Count to publish after c for the given number of routers. It increments Serial if that number
// differs.
func (c Count) WithRouters(routers int32) Count {
	if routers == c.Routers {
		return c
	}
	return Count{Routers: routers, Serial: c.Serial + 1}
}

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
