package membership_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// The ready replicas always form one dealer, and all replicas become ready in the end. This holds for any order of starts,
// replacements and scaling, and for any DNS behavior.
func TestFounding(t *testing.T) {
	t.Parallel()
	for _, seed := range testrun.Seeds(t, 0, 10, 100) {
		if k := runFounding(t, seed); len(k.failed) > 0 {
			t.Errorf("the cluster did not start correctly: %v\n%s", k, testrun.Replay(t, seed))
		}
	}
}

func runFounding(t *testing.T, seed uint64) *statefulSet {
	return runStatefulSet(t, seed, func(k *statefulSet) {
		size := []int{1, 2, 3, 3, 3, 5}[k.rng.IntN(6)]
		k.writeConfigMap(size, "")
		k.scale(size)
		for range 3 {
			if len(k.failed) > 0 {
				break
			}
			k.advance(k.within(20 * time.Second))
			k.changeDNSMode()
			size = k.change(size)
		}
	})
}

// scale starts the missing pods and waits until all are ready. The pods start at about the same time, but one may start much later.
func (k *statefulSet) scale(size int) {
	// late is the number of a pod that starts late, as after a slow image pull. In half of the runs, no pod has that
	// number.
	late := k.rng.IntN(2 * size)
	for i := range size {
		if k.pods[i] == nil && i != late {
			k.create(i)
			k.advance(k.within(time.Second))
		}
	}
	if late < size && k.pods[late] == nil {
		k.advance(k.within(time.Minute))
		k.create(late)
	}
	// A ConfigMap volume can be a minute out of date, and after that some replicas may still have to wait for the others.
	k.awaitSettled(90 * time.Second)
}

// change replaces pods or scales the cluster at random, and returns the new size.
func (k *statefulSet) change(size int) int {
	gently := k.rng.IntN(2) == 0
	switch k.rng.IntN(4) {
	case 0: // replace all pods
		k.remove(gently, numbers(0, size)...)
	case 1: // replace some pods
		some := numbers(0, size)
		k.rng.Shuffle(size, func(i, j int) { some[i], some[j] = some[j], some[i] })
		k.remove(gently, some[:1+k.rng.IntN(size)]...)
	case 2: // scale to zero and up again
		k.remove(true, numbers(0, size)...)
		k.writeConfigMap(1, "")
		k.advance(k.within(40 * time.Second))
		size = 1 + k.rng.IntN(5)
		k.writeConfigMap(size, "")
	default:
		next := 1 + k.rng.IntN(5)
		if next > size {
			k.writeConfigMap(next, "")
			if k.rng.IntN(2) == 0 { // also replace some of the old pods
				k.remove(gently, numbers(0, 1+k.rng.IntN(size))...)
			}
		} else {
			k.remove(true, numbers(next, size)...)
			k.writeConfigMap(next, "")
			if k.rng.IntN(2) == 0 {
				k.remove(gently, numbers(0, next)...)
			}
		}
		size = next
	}
	k.advance(k.within(5 * time.Second))
	k.scale(size)
	return size
}

func numbers(from, to int) (all []int) {
	for i := from; i < to; i++ {
		all = append(all, i)
	}
	return all
}
