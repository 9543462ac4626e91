package client

import (
	"context"
	"reflect"
	"slices"
)

// Signature holds the argument and result types of a procedure whose handler was made by [Func].
type Signature struct {
	URI              string
	Argument, Result reflect.Type
}

// Signatures returns the signatures of the service's exact-match procedures whose handlers were made by [Func], in the order
// of their declaration. Package openapi turns them into an OpenAPI document.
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

// typedHandler attaches a Signature to a Handler, which as a function cannot have fields. Func returns the method value
// handle. signatureOf recognizes such values by their shared code pointer, and obtains the Signature by calling them with
// signatureQuery.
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

// signatureOf returns the Signature of a handler made by Func. For any other handler it returns false, without calling the
// handler.
func signatureOf(handler Handler) (Signature, bool) {
	if reflect.ValueOf(handler).Pointer() != reflect.ValueOf(new(typedHandler).handle).Pointer() {
		return Signature{}, false
	}
	answer, _ := handler(context.Background(), signatureQuery)
	signature, ok := answer.(Signature)
	return signature, ok
}
