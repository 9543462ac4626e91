package cel

import (
	"cmp"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/api/resource"
)

// quantity is the value of a resource.Quantity. It is exact up to 2^53, which is far above the bounds in the CRDs.
type quantity float64

// The supported CEL functions and operators, grouped by their number of arguments. A method's receiver is its first
// argument.
var (
	unaryFunctions = map[string]func(any) any{
		"!":        unary(func(b bool) any { return !b }),
		"size":     size,
		"string":   toString,
		"sum":      unary(sum),
		"duration": unary(toDuration),
		"quantity": unary(toQuantity),
		"isIP":     unary(isIP),
		"isCIDR":   unary(isCIDR),
		"isURL":    unary(isURL),
	}
	binaryFunctions = map[string]func(a, b any) any{
		"==":         relation(func(order int) bool { return order == 0 }),
		"!=":         relation(func(order int) bool { return order != 0 }),
		"<":          relation(func(order int) bool { return order < 0 }),
		"<=":         relation(func(order int) bool { return order <= 0 }),
		">":          relation(func(order int) bool { return order > 0 }),
		">=":         relation(func(order int) bool { return order >= 0 }),
		"in":         binary(func(value any, values []any) any { return slices.Contains(values, value) }),
		"[]":         index,
		"+":          binary(func(a, b int64) any { return a + b }),
		"compareTo":  binary(func(a, b quantity) any { return int64(cmp.Compare(a, b)) }),
		"startsWith": binary(func(text, prefix string) any { return strings.HasPrefix(text, prefix) }),
		"matches":    binary(matches),
	}
)

// unary adapts f to untyped CEL values. The adapter returns nil, the error value, if its argument is not an A.
func unary[A any](f func(A) any) func(any) any {
	return func(argument any) any {
		a, ok := argument.(A)
		if !ok {
			return nil
		}
		return f(a)
	}
}

// binary adapts f to untyped CEL values. The adapter returns nil, the error value, if its arguments are not an A and a B.
func binary[A, B any](f func(A, B) any) func(any, any) any {
	return func(first, second any) any {
		a, isA := first.(A)
		b, isB := second.(B)
		if !isA || !isB {
			return nil
		}
		return f(a, b)
	}
}

// relation returns a comparison of two scalars of the same type.
func relation(holds func(order int) bool) func(a, b any) any {
	return func(a, b any) any {
		switch a := a.(type) {
		case int64:
			return compare(a, b, holds)
		case string:
			return compare(a, b, holds)
		case time.Duration:
			return compare(a, b, holds)
		case bool:
			other, ok := b.(bool)
			if ok {
				return compare(strconv.FormatBool(a), strconv.FormatBool(other), holds)
			}
		}
		return nil
	}
}

func compare[T cmp.Ordered](a T, other any, holds func(order int) bool) any {
	b, ok := other.(T)
	if !ok {
		return nil
	}
	return holds(cmp.Compare(a, b))
}

func index(container, key any) any {
	if _, isMap := container.(map[string]any); isMap {
		return binary(entry)(container, key)
	}
	return binary(element)(container, key)
}

func entry(values map[string]any, key string) any { return values[key] }

func element(values []any, i int64) any {
	if i < 0 || i >= int64(len(values)) {
		return nil
	}
	return values[i]
}

func size(value any) any {
	switch value := value.(type) {
	case string:
		return int64(utf8.RuneCountInString(value))
	case []any:
		return int64(len(value))
	case map[string]any:
		return int64(len(value))
	}
	return nil
}

func sum(values []any) any {
	var total int64
	for _, value := range values {
		n, ok := value.(int64)
		if !ok {
			return nil
		}
		total += n
	}
	return total
}

func toString(value any) any {
	switch value := value.(type) {
	case string:
		return value
	case int64:
		return strconv.FormatInt(value, 10)
	}
	return nil
}

func toDuration(text string) any {
	d, err := time.ParseDuration(text)
	if err != nil {
		return nil
	}
	return d
}

func toQuantity(text string) any {
	q, err := resource.ParseQuantity(text)
	if err != nil {
		return nil
	}
	return quantity(q.AsApproximateFloat64())
}

func isIP(text string) any {
	address, err := netip.ParseAddr(text)
	return err == nil && address.Zone() == "" && !address.Is4In6()
}

func isCIDR(text string) any {
	prefix, err := netip.ParsePrefix(text)
	return err == nil && !prefix.Addr().Is4In6()
}

func isURL(text string) any {
	_, err := url.ParseRequestURI(text)
	return err == nil
}

// patterns caches compiled regular expressions by their source. It stays small, because all of them are constants in the
// CRDs.
var patterns sync.Map

func matches(text, pattern string) any {
	known, found := patterns.Load(pattern)
	if found {
		return known.(*regexp.Regexp).MatchString(text)
	}
	compiled, err := regexp.Compile(pattern)
	if err != nil {
		return nil
	}
	patterns.Store(pattern, compiled)
	return compiled.MatchString(text)
}
