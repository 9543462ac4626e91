package wire

// Note carries incident history or a handover of webhook events to another router. It is not acknowledged, and no call depends on it.
type Note struct {
	Content string
}

// Frame implements Message.
func (n Note) Frame() Frame {
	return Frame{Kind: KindNote, text: n.Content}
}

// Note returns the content of a frame of KindNote.
func (f *Frame) Note() Note {
	return Note{Content: f.text}
}
