package cel

import (
	"iter"
	"slices"
)

// macro implements a CEL macro such as "all". It reduces the results of the macro's body, one for each list element or map
// key, to a single value.
type macro func(results iter.Seq[any]) any

var macros = map[string]macro{
	"all":        quantifier(false),
	"exists":     quantifier(true),
	"exists_one": existsOne,
	"map":        collect,
}

func comprehension(fold macro, target expression, name string, body expression) expression {
	return func(s *scope) any {
		elements, ok := elementsOf(target(s))
		if !ok {
			return nil
		}
		inner := &scope{name: name, outer: s}
		return fold(func(yield func(any) bool) {
			for _, element := range elements {
				inner.value = element
				if !yield(body(inner)) {
					return
				}
			}
		})
	}
}

func elementsOf(value any) (elements []any, ok bool) {
	switch value := value.(type) {
	case []any:
		return value, true
	case map[string]any:
		for key := range value {
			elements = append(elements, key)
		}
		return elements, true
	}
	return nil, false
}

// quantifier returns the macro "exists" if decisive is true, and "all" if it is false. If any result equals decisive, errors
// in the others are ignored.
func quantifier(decisive bool) macro {
	return func(results iter.Seq[any]) any {
		var undecided any = !decisive
		for result := range results {
			if result == decisive {
				return decisive
			}
			if result == nil {
				undecided = nil
			}
		}
		return undecided
	}
}

func existsOne(results iter.Seq[any]) any {
	count := 0
	for result := range results {
		switch result {
		case nil:
			return nil
		case true:
			count++
		}
	}
	return count == 1
}

func collect(results iter.Seq[any]) any {
	values := slices.Collect(results)
	if slices.Contains(values, nil) {
		return nil
	}
	return values
}
