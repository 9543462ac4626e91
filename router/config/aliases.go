package config

import (
	"fmt"

	"go.yaml.in/yaml/v3"
)

var tooManyAliases = fmt.Sprintf("aliases expand to more than %d MiB in a document, or %d MiB in a file: write fewer aliases", maxRepeatedInDocument>>20, maxFileSize>>20)

// nodeSize is the number of bytes that a value counts for, in addition to its text.
const nodeSize = 16

// maxRepeatedInDocument bounds the bytes that the aliases of one document expand to. The conversion to JSON can need 25
// times as much memory. The API server accepts no larger request.
const maxRepeatedInDocument = 3 << 20

// aliasMeter limits how much the aliases and merge keys of one file repeat. The YAML library's own limit counts only values,
// of which each can be long, and only those of one document. The zero value is ready to use.
type aliasMeter struct {
	// sizes holds the size in bytes of each complete anchored node of the current document, with its aliases expanded.
	sizes map[*yaml.Node]int
	// repeated is the number of bytes that all aliases so far expand to.
	repeated int
	// limit is the most that repeated may reach within the current document.
	limit int
}

// check measures the next document of a file. Unless it returns a Problem, a walk that follows the document's aliases ends
// soon.
func (m *aliasMeter) check(doc *document) *Problem {
	m.sizes = map[*yaml.Node]int{}
	m.limit = min(maxFileSize, m.repeated+maxRepeatedInDocument)
	_, problem := m.measure(doc.file, doc.Node)
	return problem
}

func (m *aliasMeter) measure(file string, n *yaml.Node) (int, *Problem) {
	if n.Kind == yaml.AliasNode {
		size, complete := m.sizes[n.Alias]
		m.repeated += size
		switch {
		case !complete:
			return 0, &Problem{File: file, Line: n.Line, Message: "this alias refers to a value that contains it"}
		case m.repeated > m.limit:
			return 0, &Problem{File: file, Line: n.Line, Message: tooManyAliases}
		}
		return size, nil
	}
	total := nodeSize + len(n.Value)
	for _, child := range n.Content {
		size, problem := m.measure(file, child)
		if problem != nil {
			return 0, problem
		}
		total += size
	}
	if n.Anchor != "" {
		m.sizes[n] = total
	}
	return total, nil
}
