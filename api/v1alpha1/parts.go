package v1alpha1

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
)

// SnapshotHeader is the first line of a snapshot, the file of resources that the operator publishes to routers. If the
// snapshot is split into several files, the line continues with the number of parts and the SHA-256 of the whole.
const SnapshotHeader = "# Written by wamp-operator; changes are overwritten."

// MaxSnapshotParts is the maximum number of ConfigMaps into which a snapshot is split. Every router pod mounts all of them,
// so that a growing snapshot restarts no pod.
const MaxSnapshotParts = 16

const (
	partsFormat    = SnapshotHeader + " Part 1 of %d, sha256 %s.\n"
	documentMarker = "---\n"
)

// SnapshotFileName returns the file name for a zero-based part of a snapshot: snapshot.yaml, snapshot-1.yaml and so on.
func SnapshotFileName(part int) string {
	if part == 0 {
		return "snapshot.yaml"
	}
	return fmt.Sprintf("snapshot-%d.yaml", part)
}

// SplitSnapshot splits content between YAML documents into parts of at most maxBytes. content must begin with SnapshotHeader
// and a line feed, and is returned as a single part if it fits. The result can have too many parts, or an oversized one, so
// check it with SnapshotFits.
func SplitSnapshot(content []byte, maxBytes int) [][]byte {
	if len(content) <= maxBytes {
		return [][]byte{content}
	}
	sum := sha256.Sum256(content)
	header := func(parts int) string { return fmt.Sprintf(partsFormat, parts, hex.EncodeToString(sum[:])) }
	rest := content[len(SnapshotHeader)+1:]
	var parts [][]byte
	for room := maxBytes - len(header(MaxSnapshotParts)); len(rest) > 0; room = maxBytes {
		end := partLength(rest, room)
		parts = append(parts, rest[:end])
		rest = rest[end:]
	}
	parts[0] = append([]byte(header(len(parts))), parts[0]...)
	return parts
}

// partLength returns the length of the longest run of whole YAML documents at the start of piece that fits into room bytes.
// It always includes the first document, even if that is too large.
func partLength(piece []byte, room int) int {
	if len(piece) <= room {
		return len(piece)
	}
	marker := []byte("\n" + documentMarker)
	if room > 0 {
		// Search slightly past room, because the next document's "---" may begin exactly there.
		if at := bytes.LastIndex(piece[:min(room+len(documentMarker), len(piece))], marker); at > 0 {
			return at + 1
		}
	}
	if at := bytes.Index(piece, marker); at > 0 {
		return at + 1
	}
	return len(piece)
}

// SnapshotFits reports whether there are at most MaxSnapshotParts parts, each of at most maxBytes.
func SnapshotFits(parts [][]byte, maxBytes int) bool {
	for _, part := range parts {
		if len(part) > maxBytes {
			return false
		}
	}
	return len(parts) <= MaxSnapshotParts
}

// SnapshotParts reads the number of parts from the header of a snapshot's first part. written is false if the file lacks the
// operator's header.
func SnapshotParts(first []byte) (parts int, written bool) {
	line, _, _ := bytes.Cut(first, []byte("\n"))
	if !bytes.HasPrefix(line, []byte(SnapshotHeader)) {
		return 0, false
	}
	var sum string
	if n, _ := fmt.Sscanf(string(line)+"\n", partsFormat, &parts, &sum); n == 0 {
		return 1, true
	}
	return parts, true
}

// errMixed means that the files are parts of different snapshots.
var errMixed = errors.New("these are parts of two snapshots; the rest is on its way")

// JoinSnapshot reverses SplitSnapshot. It fails if the parts belong to different snapshots, which happens while a pod's
// ConfigMaps are updated one by one.
func JoinSnapshot(parts [][]byte) ([]byte, error) {
	if len(parts) == 1 {
		if n, _ := SnapshotParts(parts[0]); n > 1 {
			return nil, errMixed
		}
		return parts[0], nil
	}
	line, body, _ := bytes.Cut(parts[0], []byte("\n"))
	content := append([]byte(SnapshotHeader+"\n"), body...)
	for _, part := range parts[1:] {
		content = append(content, part...)
	}
	sum := sha256.Sum256(content)
	if string(line)+"\n" != fmt.Sprintf(partsFormat, len(parts), hex.EncodeToString(sum[:])) {
		return nil, errMixed
	}
	return content, nil
}
