package fleet_test

import (
	"reflect"
	"slices"
	"strings"
	"sync"
	"unsafe"
)

// census counts what is reachable on the heap: the objects of each type, and the entries in each field that is a map, a
// slice or a channel. Unlike a count of bytes, it does not depend on the capacity that a table has once needed, or on the
// caches of the runtime, and it names what has grown. It does not see the variables of closures.
type census struct {
	counts map[string]int
	// skipped holds name prefixes of the types and fields that the census does not visit.
	skipped []string
	seen    map[object]bool
}

type object struct {
	address unsafe.Pointer
	of      reflect.Type
}

// takeCensus counts the objects that are reachable from root. No other goroutine may change them meanwhile.
func takeCensus(root any, skipped ...string) map[string]int {
	c := &census{counts: map[string]int{}, skipped: skipped, seen: map[object]bool{}}
	c.visit(reflect.ValueOf(root), "root")
	return c.counts
}

func (c *census) skips(name string) bool {
	return slices.ContainsFunc(c.skipped, func(start string) bool { return strings.HasPrefix(name, start) })
}

// isNew reports whether a pointer or map refers to something that was not visited yet.
func (c *census) isNew(v reflect.Value) bool {
	key := object{v.UnsafePointer(), v.Type()}
	if v.IsNil() || c.seen[key] {
		return false
	}
	c.seen[key] = true
	return true
}

// visit counts what v refers to. field is the name under which its entries count.
func (c *census) visit(v reflect.Value, field string) {
	if !v.IsValid() || c.skips(field) || c.skips(strings.TrimPrefix(v.Type().String(), "*")) {
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		if c.isNew(v) {
			c.counts[v.Type().String()]++
			c.visit(v.Elem(), field)
		}
	case reflect.Interface:
		c.visit(v.Elem(), field)
	case reflect.Struct:
		c.visitStruct(v, field)
	case reflect.Chan:
		c.counts[field] += v.Len()
	case reflect.Map:
		if !c.isNew(v) {
			return
		}
		c.counts[field] += v.Len()
		for key, value := range v.Seq2() {
			c.visit(key, field)
			c.visit(value, field)
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return // Bytes are not counted, because a buffer's length depends on current I/O.
		}
		c.counts[field] += v.Len()
		c.visitElements(v.Slice(0, v.Cap()), field) // elements beyond the length stay reachable too
	case reflect.Array:
		c.visitElements(v, field)
	default:
	}
}

func (c *census) visitElements(v reflect.Value, field string) {
	for i := range v.Len() {
		c.visit(v.Index(i), field)
	}
}

func (c *census) visitStruct(v reflect.Value, field string) {
	of := v.Type()
	switch {
	case of == reflect.TypeFor[sync.Map]():
		for key, value := range (*sync.Map)(v.Addr().UnsafePointer()).Range {
			c.counts[field]++
			c.visit(reflect.ValueOf(key), field)
			c.visit(reflect.ValueOf(value), field)
		}
	case of.PkgPath() == "sync/atomic" && strings.HasPrefix(of.Name(), "Pointer["):
		load, _ := reflect.PointerTo(of).MethodByName("Load")
		c.visit(reflect.NewAt(load.Type.Out(0).Elem(), v.FieldByName("v").UnsafePointer()), field)
	default:
		for i := range v.NumField() {
			c.visit(v.Field(i), of.String()+"."+of.Field(i).Name)
		}
	}
}
