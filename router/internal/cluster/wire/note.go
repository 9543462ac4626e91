package wire

import "strings"

// NoteKind identifies the part of a router that a Note is for, and with it the encoding of the content.
type NoteKind uint8

const (
	// NoteReport is a message between the recorders of incidents. Its content is a JSON object.
	NoteReport NoteKind = iota
	// NoteWebhooks is a step in the handover of webhook events.
	NoteWebhooks
	// NoteTestaments announces a testament, or answers such a note. Its content is a JSON object.
	NoteTestaments
)

// noteTags holds the text that precedes the content of each kind of note in the frame. No JSON object begins with one.
var noteTags = [...]string{NoteReport: "", NoteWebhooks: "webhooks\n", NoteTestaments: "testaments\n"}

// Note is a message to another router that the cluster does not interpret. It is not acknowledged, and no call depends on it.
type Note struct {
	Kind    NoteKind
	Content string
}

// Frame implements Message.
func (n Note) Frame() Frame {
	return Frame{Kind: KindNote, text: noteTags[n.Kind] + n.Content}
}

// Note returns the content of a frame of KindNote.
func (f *Frame) Note() Note {
	for kind, tag := range noteTags {
		if content, tagged := strings.CutPrefix(f.text, tag); tagged && tag != "" {
			return Note{Kind: NoteKind(kind), Content: content}
		}
	}
	return Note{Kind: NoteReport, Content: f.text}
}
