package config

// This file has the helpers that give a finding its file and line.

// text returns the scalar at a path such as metadata.name, or "".
func (d *document) text(path string) string {
	if value := valueOf(d.Node, path); value.ShortTag() != nullTag {
		return value.Value
	}
	return ""
}

// title returns a text such as "WampRealm shop/main".
func (d *document) title() string { return d.text("kind") + " " + nameOf(d.Node) }

// isStored reports whether the document was read from an API server.
func (d *document) isStored() bool { return d.text("metadata.uid") != "" }

func (d *Documents) warn(doc *document, field, format string, args ...any) {
	d.advice = append(d.advice, doc.problem(field, format, args...).Error())
}

func (d *Documents) note(doc *document, field, format string, args ...any) {
	d.Notes = append(d.Notes, doc.problem(field, format, args...).Error())
}

// ProblemInCluster returns a Problem with the file and line of a field of d.Cluster, which must not be nil.
func (d *Documents) ProblemInCluster(field, message string) *Problem {
	return d.clusterDocument.problem(field, "%s", message)
}

// ProblemIn returns a Problem with the line of a field in the first document of a file, or of the field's closest parent.
// The Problem has no line if the file cannot be read again.
func ProblemIn(path, field, message string) *Problem {
	if doc, _ := firstDocument(path, readAgain(path)); doc != nil {
		return doc.problem(field, "%s", message)
	}
	return &Problem{File: path, Path: field, Message: message}
}
