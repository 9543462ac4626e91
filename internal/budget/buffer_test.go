package budget

import "testing"

// Memory accounting relies on the upper bound, also when a buffer comes from a pool that other sizes have filled.
func TestBufferIsEmptyAndAtMostAnEighthLarger(t *testing.T) {
	t.Parallel()
	check := func(size int) {
		b := NewBuffer(size)
		if len(b.Bytes) != 0 || cap(b.Bytes) < size || cap(b.Bytes) > size+size/8 {
			t.Fatalf("a buffer for %d bytes has the length %d and the capacity %d", size, len(b.Bytes), cap(b.Bytes))
		}
		b.Bytes = b.Bytes[:size]
		b.Free()
	}
	check(0)
	for size := 1 << (minPooledLog2 - 1); size <= 1<<maxPooledLog2; size += size / 16 {
		check(size)
	}
	for power := minPooledLog2; power <= maxPooledLog2; power++ {
		check(1<<power - 1)
		check(1 << power)
		check(1<<power + 1)
	}
}
