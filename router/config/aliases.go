package config

import (
	"fmt"

	"go.yaml.in/yaml/v3"
)

// nodeSize is the number of bytes that a value counts for, in addition to its text.
const nodeSize = 16

// aliasMeter limits how much the aliases and merge keys of one file repeat. The YAML library's own limit counts only values,
// of which each can be long, and only those of one document. The zero value is ready to use.
type aliasMeter struct {
	// sizes holds the size in bytes of each complete anchored node of the current document, with its aliases expanded.
	sizes map[*yaml.Node]int
	// repeated is the number of bytes that all aliases so far expand to.
	repeated int
}

// check measures the next document of a file. Unless it returns a Problem, a walk that follows the document's aliases ends
// soon.
func (m *aliasMeter) check(doc *document) *Problem {
	m.sizes = map[*yaml.Node]int{}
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
		case m.repeated > maxFileSize:
			return 0, &Problem{File: file, Line: n.Line, Message: fmt.Sprintf("aliases expand to more than %d bytes: write fewer aliases", maxFileSize)}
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
