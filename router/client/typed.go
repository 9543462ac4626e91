package client

import (
	"context"
	"reflect"
	"slices"
)

// Signature has the types of a procedure whose handler was made by [Func].
type Signature struct {
	URI              string
	Argument, Result reflect.Type
}

// Signatures returns those of the service's procedures that are no pattern and whose handler was made by [Func], in the
// order of their declaration. Package openapi makes a description of them.
func (s *Service) Signatures() []Signature {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.signatures)
}

// Func returns a [Handler] for a function with one argument and one result. The argument is read with [Invocation.Decode].
func Func[In, Out any](f func(ctx context.Context, call *Invocation, argument In) (Out, error)) Handler {
	typed := &typedHandler{signature: Signature{Argument: reflect.TypeFor[In](), Result: reflect.TypeFor[Out]()}}
	typed.handler = func(ctx context.Context, call *Invocation) (any, error) {
		var argument In
		if err := call.Decode(&argument); err != nil {
			return nil, err
		}
		return f(ctx, call, argument)
	}
	return typed.handle
}

// typedHandler is a handler with its types. A Handler is a function and can have no fields. But all values of the method
// handle have the same code, which identifies them, and they answer signatureQuery with their types.
type typedHandler struct {
	signature Signature
	handler   Handler
}

var signatureQuery = new(Invocation)

func (t *typedHandler) handle(ctx context.Context, call *Invocation) (any, error) {
	if call == signatureQuery {
		return t.signature, nil
	}
	return t.handler(ctx, call)
}

// signatureOf returns the types of a handler of Func. It calls no other handler.
func signatureOf(handler Handler) (Signature, bool) {
	if reflect.ValueOf(handler).Pointer() != reflect.ValueOf(new(typedHandler).handle).Pointer() {
		return Signature{}, false
	}
	answer, _ := handler(context.Background(), signatureQuery)
	signature, ok := answer.(Signature)
	return signature, ok
}
