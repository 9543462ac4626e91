package scaling

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/rules/majority"
)

// This file defines the states of the exhaustive search and the majority rules. search_test.go defines the transitions.

// mostRouters is the largest number of routers that a search state can represent.
const mostRouters = 7

// routerSet is a bit set of router ordinals.
type routerSet uint8

func only(number int) routerSet { return 1 << number }

func (s routerSet) has(number int) bool { return s&only(number) != 0 }

func (s routerSet) numbers() iter.Seq[int] {
	return func(yield func(int) bool) {
		for number := range mostRouters {
			if s.has(number) && !yield(number) {
				return
			}
		}
	}
}

func (s routerSet) subsets() iter.Seq[routerSet] {
	return func(yield func(routerSet) bool) {
		for subset := s; yield(subset) && subset != 0; {
			subset = (subset - 1) & s
		}
	}
}

// routers holds the inputs of the majority rule: which routers run, and the count that each has read.
type routers struct {
	running routerSet
	// counts holds the router count that each ordinal has read. It is 0 if the router has no snapshot or does not run.
	counts [mostRouters]uint8
}

// where returns the running routers that match.
func (r routers) where(matches func(number, count int) bool) (found routerSet) {
	for number := range r.running.numbers() {
		if matches(number, int(r.counts[number])) {
			found |= only(number)
		}
	}
	return found
}

// searchState is a state of the search. It excludes the operator's observations, which are chosen anew for each step.
type searchState struct {
	routers
	// size is the StatefulSet's replicas, and count is the router count in the latest snapshot.
	size, count uint8
	// pods is the set of existing pods, whether their routers run or not.
	pods routerSet
	// late is an earlier router count that the kubelets of the pods in lateFor may still deliver. It is 0 if lateFor is empty.
	late    uint8
	lateFor routerSet
}

func (state searchState) String() string {
	var pods []string
	for number := range state.pods.numbers() {
		pod := fmt.Sprintf("r%d is pending", number)
		if state.running.has(number) {
			pod = fmt.Sprintf("r%d has %d", number, state.counts[number])
		}
		if state.lateFor.has(number) {
			pod += fmt.Sprintf(" and may get %d", state.late)
		}
		pods = append(pods, pod)
	}
	return fmt.Sprintf("size %d, count %d: %s", state.size, state.count, strings.Join(pods, ", "))
}

// without returns the state after the pod with the given ordinal has been removed.
func (state searchState) without(number int) searchState {
	state.pods &^= only(number)
	state.running &^= only(number)
	state.counts[number] = 0
	state.lateFor &^= only(number)
	if state.lateFor == 0 {
		state.late = 0
	}
	return state
}

// reading returns the state after a router has loaded a snapshot with the given router count.
func (state searchState) reading(number int, count uint8) searchState {
	state = state.without(number)
	state.pods |= only(number)
	state.running |= only(number)
	state.counts[number] = count
	return state
}

// rule reports whether the router self, which has a snapshot, considers its side of a partition a majority.
type rule func(r routers, self int, side routerSet) bool

// sideRule returns the rule of package majority. A router without a snapshot votes with the cluster size withoutDocuments.
func sideRule(withoutDocuments int64) rule {
	return func(r routers, self int, supporters routerSet) bool {
		side := majority.NewSupporters(int64(r.counts[self]))
		for number := range supporters.numbers() {
			voter := majority.Voter{MinSize: int64(number + 1), Size: int64(r.counts[number])}
			if voter.Size == 0 {
				voter.Size = withoutDocuments
			}
			side.Add(voter)
		}
		return side.IsMajority()
	}
}

var currentRule = sideRule(majority.UnknownSize)

// twoMajorities returns two majorities that share no router, or "".
func (r routers) twoMajorities(decides rule) string {
	var majorities []routerSet
	for side := range r.running.subsets() {
		deciding := r.where(func(number, count int) bool { return side.has(number) && count != 0 && decides(r, number, side) })
		if deciding == 0 {
			continue
		}
		for _, other := range majorities {
			if other&side == 0 {
				return fmt.Sprintf("%v and %v are majorities", slices.Collect(other.numbers()), slices.Collect(side.numbers()))
			}
		}
		majorities = append(majorities, side)
	}
	return ""
}
