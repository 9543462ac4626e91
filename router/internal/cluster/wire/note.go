package wire

import "strings"

// NoteKind identifies the part of a router that a Note is for, and with it the encoding of the content.
type NoteKind uint8

const (
	// NoteReport is a message between the recorders of incidents. Its content is a JSON object.
	NoteReport NoteKind = iota
	// NoteWebhooks is a step in the handover of webhook events.
	NoteWebhooks
)

// webhooksTag precedes the content of a NoteWebhooks in the frame. No JSON object begins with it.
const webhooksTag = "webhooks\n"

// Note is a message to another router that the cluster does not interpret. It is not acknowledged, and no call depends on it.
type Note struct {
	Kind    NoteKind
	Content string
}

// Frame implements Message.
func (n Note) Frame() Frame {
	if n.Kind == NoteWebhooks {
		return Frame{Kind: KindNote, text: webhooksTag + n.Content}
	}
	return Frame{Kind: KindNote, text: n.Content}
}

// Note returns the content of a frame of KindNote.
func (f *Frame) Note() Note {
	if content, tagged := strings.CutPrefix(f.text, webhooksTag); tagged {
		return Note{Kind: NoteWebhooks, Content: content}
	}
	return Note{Kind: NoteReport, Content: f.text}
}
