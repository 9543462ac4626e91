package config

import (
	"bytes"
	"encoding/json"
)

// This file prepares manifests that were joined from several files, as kubectl accepts them, for the YAML parser.

const byteOrderMark = "\ufeff"

// dropByteOrderMarks removes the mark at the start of each line. The YAML parser accepts one only at the start of the input.
func dropByteOrderMarks(content []byte) []byte {
	return bytes.ReplaceAll(bytes.TrimPrefix(content, []byte(byteOrderMark)), []byte("\n"+byteOrderMark), []byte("\n"))
}

// separateJSONObjects turns a stream of JSON objects, as jq prints it, into YAML documents. Line numbers stay as they are,
// unless objects share a line. Other content is returned unchanged.
func separateJSONObjects(content []byte) []byte {
	stream := json.NewDecoder(bytes.NewReader(content))
	var out []byte
	copied, objects := 0, 0
	for {
		var object json.RawMessage
		if stream.Decode(&object) != nil || object[0] != '{' {
			break
		}
		end := int(stream.InputOffset())
		space := content[copied : end-len(object)]
		out = append(out, space[:bytes.LastIndexByte(space, '\n')+1]...)
		if objects > 0 {
			if !bytes.HasSuffix(out, []byte("\n")) {
				out = append(out, '\n')
			}
			out = append(out, "--- "...)
		}
		out = append(out, object...)
		copied = end
		objects++
	}
	if objects < 2 {
		return content
	}
	return append(out, content[copied:]...)
}
