package election

import (
	"cmp"
	"reflect"
	"slices"
	"time"
	"unsafe"

	"github.com/cespare/xxhash/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// The search copies and compares states by reflection, so a new field of the machine is covered without a change here.

// sharedTypes are the types whose values are immutable or belong to the search. They are not copied.
var sharedTypes = map[reflect.Type]bool{
	reflect.TypeFor[*registry.Member]():   true,
	reflect.TypeFor[*registry.Table]():    true,
	reflect.TypeFor[*registry.Failover](): true,
	reflect.TypeFor[registry.Entry]():     true,
	reflect.TypeFor[map[Key]*service]():   true,
	reflect.TypeFor[Scope]():              true,
	reflect.TypeFor[Key]():                true,
	reflect.TypeFor[time.Time]():          true,
	reflect.TypeFor[*packet]():            true,
	reflect.TypeFor[*sharedTables]():      true,
}

// notCopied are the fields that a copy shares or rebuilds.
var notCopied = map[string]bool{"logger": true}

// notCompared are the fields that are derived from other fields, are only statistics, or take effect long after a search has ended.
var notCompared = map[string]bool{
	"logger": true, "parts": true, "headLengths": true, "timers": true, "polls": true, "declared": true, "table": true, "host": true, "shared": true,
	"Evaluations": true, "overlaps": true, "scope": true, "phaseSince": true, "servedVersion": true, "callee": true,
	"expiresAt": true, "nextExpiry": true, // the ledger forgets retired procedures after an hour
}

// maxRelevantAge holds, for each time field, the age beyond which its value no longer affects the election. The search treats older times as
// equal.
var maxRelevantAge = map[string]time.Duration{
	"lastAddedAt": registrationQuietPeriod, "retryAt": 0, "started": 4 * time.Second, "since": tenure.VoteWait, "claimedAt": tenure.VoteWait,
	"previouslyServed": 0, "heldSince": 0, "failedAt": 0, // these times affect the election only after minutes
	"registeredAt": 0, // this time matters only in comparison with failedAt
}

const defaultRelevantAge = 3 * time.Second

func settable(v reflect.Value) reflect.Value {
	return reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem()
}

// structField is a field of a struct as the search treats it.
type structField struct {
	index            int
	copied, compared bool
	memory           time.Duration
}

// reflection copies and hashes cluster states. It caches the layout of each type.
type reflection struct {
	fields map[reflect.Type][]structField
	flat   map[reflect.Type]bool
	copies map[unsafe.Pointer]reflect.Value

	tokens  []uint64
	visited map[unsafe.Pointer]uint64
	now     time.Time
}

func newReflection() *reflection {
	return &reflection{
		fields: map[reflect.Type][]structField{}, flat: map[reflect.Type]bool{},
		copies: map[unsafe.Pointer]reflect.Value{}, visited: map[unsafe.Pointer]uint64{},
	}
}

func (r *reflection) fieldsOf(t reflect.Type) []structField {
	fields, ok := r.fields[t]
	if ok {
		return fields
	}
	for i := range t.NumField() {
		f := t.Field(i)
		field := structField{index: i, copied: !notCopied[f.Name] && !r.isFlat(f.Type), compared: !notCompared[f.Name], memory: defaultRelevantAge}
		special, ok := maxRelevantAge[f.Name]
		if ok {
			field.memory = special
		}
		fields = append(fields, field)
	}
	r.fields[t] = fields
	return fields
}

// isFlat reports whether a plain assignment suffices to copy a value of a type.
func (r *reflection) isFlat(t reflect.Type) bool {
	flat, ok := r.flat[t]
	if ok {
		return flat
	}
	switch kind := t.Kind(); {
	case sharedTypes[t]:
		flat = true
	case kind == reflect.Array:
		flat = r.isFlat(t.Elem())
	case kind == reflect.Struct:
		flat = !slices.ContainsFunc(r.fieldsOf(t), func(f structField) bool { return f.copied })
	default:
		flat = kind != reflect.Pointer && kind != reflect.Map && kind != reflect.Slice
	}
	r.flat[t] = flat
	return flat
}

// copyOf returns a deep copy of w.
func (r *reflection) copyOf(w *clusterState) *clusterState {
	clear(r.copies)
	r.deepCopy(reflect.ValueOf(&w).Elem())
	return w
}

// deepCopy replaces everything that a value refers to with copies.
func (r *reflection) deepCopy(v reflect.Value) {
	t := v.Type()
	switch t.Kind() {
	case reflect.Struct:
		for _, f := range r.fieldsOf(t) {
			if f.copied {
				r.deepCopy(settable(v.Field(f.index)))
			}
		}
	case reflect.Array:
		r.deepCopyElements(v)
	case reflect.Slice:
		if v.Len() == 0 {
			v.SetZero()
			return
		}
		v.Set(reflect.AppendSlice(reflect.Zero(t), v))
		r.deepCopyElements(v)
	case reflect.Pointer:
		r.deepCopyPointer(v)
	case reflect.Map:
		r.deepCopyMap(v)
	}
}

func (r *reflection) deepCopyElements(v reflect.Value) {
	if r.isFlat(v.Type().Elem()) {
		return
	}
	for i := range v.Len() {
		r.deepCopy(v.Index(i))
	}
}

func (r *reflection) deepCopyPointer(v reflect.Value) {
	if v.IsNil() {
		return
	}
	copied, ok := r.copies[v.UnsafePointer()]
	if !ok {
		copied = reflect.New(v.Type().Elem())
		copied.Elem().Set(v.Elem())
		r.copies[v.UnsafePointer()] = copied
		r.deepCopy(copied.Elem())
	}
	v.Set(copied)
}

func (r *reflection) deepCopyMap(v reflect.Value) {
	if v.IsNil() {
		return
	}
	t := v.Type()
	copied := reflect.MakeMap(t)
	if v.Len() > 0 {
		key := reflect.New(t.Key()).Elem()
		value := reflect.New(t.Elem()).Elem()
		for entry := v.MapRange(); entry.Next(); {
			key.SetIterKey(entry)
			value.SetIterValue(entry)
			if !r.isFlat(t.Elem()) {
				r.deepCopy(value)
			}
			copied.SetMapIndex(key, value)
		}
	}
	v.Set(copied)
}

// hashOf returns a hash of w that treats times as relative to now, and terms and serials only by their order.
func (r *reflection) hashOf(w *clusterState) uint64 {
	clear(r.visited)
	r.tokens = append(r.tokens[:0], uint64(w.now.UnixMicro()))
	r.now = w.now
	r.walk(reflect.ValueOf(w).Elem(), defaultRelevantAge)
	var counters []uint64
	for _, token := range r.tokens {
		if isCounter(token) {
			counters = append(counters, token)
		}
	}
	slices.Sort(counters)
	counters = slices.Compact(counters)
	sum := uint64(0)
	for _, token := range r.tokens {
		if isCounter(token) {
			rank, _ := slices.BinarySearch(counters, token)
			token = firstSerial + uint64(rank)
		}
		sum = mixHash(sum, token)
	}
	return sum
}

func mixHash(sum, token uint64) uint64 {
	sum = (sum ^ token) * 0x9e3779b97f4a7c15
	return (sum ^ sum>>29) + 1
}

// isCounter reports whether n is a term or a serial. No other number in a clusterState is in their range.
func isCounter(n uint64) bool { return n >= firstSerial && n < 1<<53 }

func (r *reflection) add(token uint64) { r.tokens = append(r.tokens, token) }

func (r *reflection) addText(text string) { r.add(xxhash.Sum64String(text) | 1<<63) }

// walk adds the tokens of an addressable value.
func (r *reflection) walk(v reflect.Value, memory time.Duration) {
	switch v.Kind() {
	case reflect.Bool:
		if v.Bool() {
			r.add(1)
		} else {
			r.add(0)
		}
	case reflect.Int, reflect.Int32, reflect.Int64:
		r.add(uint64(v.Int()))
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		r.add(v.Uint())
	case reflect.String:
		r.addText(v.String())
	case reflect.Slice, reflect.Array:
		r.add(uint64(v.Len()))
		for i := range v.Len() {
			r.walk(v.Index(i), memory)
		}
	case reflect.Struct:
		r.walkStruct(v, memory)
	case reflect.Pointer:
		r.walkPointer(v)
	case reflect.Interface:
		if !v.IsNil() {
			r.walk(settable(v).Elem(), memory)
		}
	case reflect.Map:
		r.walkMap(v, memory)
	}
}

func (r *reflection) walkStruct(v reflect.Value, memory time.Duration) {
	at := unsafe.Pointer(v.UnsafeAddr())
	switch v.Type() {
	case reflect.TypeFor[time.Time]():
		r.addTime(*(*time.Time)(at), memory)
	case reflect.TypeFor[Key]():
		r.addText((*Key)(at).URI)
	case reflect.TypeFor[registry.Entry]():
		e := (*registry.Entry)(at)
		r.add(e.Stamp)
		r.addText(string(e.Member.ID))
		r.walk(reflect.ValueOf(e.Standing()).Elem(), memory)
	case reflect.TypeFor[Machine]():
		outer := r.now
		r.now = (*Machine)(at).now // each router has its own clock
		r.walkFields(v)
		r.now = outer
	case reflect.TypeFor[candidateState]():
		s := *(*candidateState)(at)
		if s.phase != Finishing && s.phase != HandedOver { // in the other phases, the time spent in the phase has no effect
			s.phaseSince = noTime
		}
		r.add(uint64(r.now.Sub(cmp.Or(s.phaseSince, r.now))))
		r.walkFields(v)
	default:
		r.walkFields(v)
	}
}

func (r *reflection) walkFields(v reflect.Value) {
	for _, f := range r.fieldsOf(v.Type()) {
		if f.compared {
			r.walk(v.Field(f.index), f.memory)
		}
	}
}

func (r *reflection) addTime(t time.Time, memory time.Duration) {
	if t.IsZero() && memory > 0 {
		r.add(0)
		return
	}
	r.add(uint64(max(t.Sub(r.now), -memory)+time.Minute) / uint64(time.Millisecond))
}

func (r *reflection) walkPointer(v reflect.Value) {
	switch {
	case v.IsNil():
		r.add(0)
	case v.Type() == reflect.TypeFor[*registry.Member]():
		r.addText(string((*registry.Member)(v.UnsafePointer()).ID))
	case sharedTypes[v.Type()]:
		r.walk(v.Elem(), defaultRelevantAge)
	case r.visited[v.UnsafePointer()] != 0:
		r.add(r.visited[v.UnsafePointer()])
	default:
		r.visited[v.UnsafePointer()] = uint64(len(r.visited) + 1)
		r.walk(v.Elem(), defaultRelevantAge)
	}
}

// walkMap adds the entries of a map in the order of their keys' tokens.
func (r *reflection) walkMap(v reflect.Value, memory time.Duration) {
	r.add(uint64(v.Len()))
	if v.Len() == 0 {
		return
	}
	type entry struct {
		key   uint64
		value reflect.Value
	}
	entries := make([]entry, 0, v.Len())
	key := reflect.New(v.Type().Key()).Elem()
	values := reflect.MakeSlice(reflect.SliceOf(v.Type().Elem()), v.Len(), v.Len())
	for all := settable(v).MapRange(); all.Next(); {
		key.SetIterKey(all)
		start := len(r.tokens)
		r.walk(key, defaultRelevantAge)
		next := entry{value: values.Index(len(entries))}
		for _, token := range r.tokens[start:] {
			next.key = mixHash(next.key, token)
		}
		r.tokens = r.tokens[:start]
		next.value.SetIterValue(all)
		entries = append(entries, next)
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.key, b.key) })
	for _, e := range entries {
		r.add(e.key | 1<<63)
		r.walk(e.value, memory)
	}
}
