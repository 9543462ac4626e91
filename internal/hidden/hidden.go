// Package hidden lets a struct of a released package carry a value that other packages of this module read, without
// a new exported name. The struct embeds a Field under an unexported alias.
package hidden

// Field holds the value.
type Field[T any] struct{ value T }

func (f *Field[T]) hiddenField() *T { return &f.value }

// Of returns the value of the Field that a struct embeds.
func Of[T any, S interface{ hiddenField() *T }](s S) *T { return s.hiddenField() }
