package waiting

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestArbiterWeighsRoutersByTheirFlows(t *testing.T) {
	for name, test := range map[string]struct {
		flows, want []int
		// The test hands out 1200 places in total, through the given number of arbiters. room is how many places are free at a time.
		arbiters, room int
	}{
		"equal numbers of flows":     {flows: []int{2, 2, 2}, want: []int{400, 400, 400}, arbiters: 1, room: 1},
		"different numbers of flows": {flows: []int{1, 2, 9}, want: []int{100, 200, 900}, arbiters: 1, room: 1},
		"many places at once":        {flows: []int{1, 2, 9}, want: []int{100, 200, 900}, arbiters: 1, room: 100},
		"a router without fairness":  {flows: []int{0, 3}, want: []int{300, 900}, arbiters: 1, room: 1},
		"first turns of a big pool":  {flows: []int{1, 1}, want: []int{600, 600}, arbiters: 1200, room: 1},
	} {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(1, 1))
			got := make([]int, len(test.flows))
			for range test.arbiters {
				a := Arbiter[int]{Random: random.IntN}
				for range 1200 / test.arbiters / test.room {
					for router, flows := range test.flows {
						a.SetRequest(router, CreditRequest{Calls: 1000, Flows: flows, ReleasesCredit: true}, start)
					}
					for _, g := range a.Grant(test.room, 0, start) {
						got[g.To] += g.Calls
					}
				}
			}
			if !slices.EqualFunc(got, test.want, func(a, b int) bool { return max(a-b, b-a) <= b/15 }) {
				t.Errorf("the routers got %v places, want about %v", got, test.want)
			}
		})
	}
}

func TestArbiterKeepsTheShareOfARouterWhoseCreditIsInTransit(t *testing.T) {
	var a Arbiter[string]
	a.SetRequest("far", CreditRequest{Calls: 100, Flows: 10}, start)
	a.SetRequest("near", CreditRequest{Calls: 100, Flows: 1}, start)
	wantCredits(t, a.Grant(2, 0, start), Grant[string]{"far", Credit{Calls: 1}}, Grant[string]{"near", Credit{Calls: 1}})
	a.SetRequest("near", CreditRequest{Calls: 99, Flows: 1, ReleasesCredit: true}, start)
	wantCredits(t, a.Grant(3, 0, start))
	wantCredits(t, a.Grant(3, 0, start.Add(PollInterval)), Grant[string]{"near", Credit{Calls: 2}})
}

func TestInstanceArbiterDealsPlacesAlongTheLine(t *testing.T) {
	wants := Demand{HasRequests: true, WantsMore: true}
	for name, test := range map[string]struct {
		room    int
		demands []Demand
		served  []int
		// want lists the capacity of each procedure in demands, followed by the capacity of a procedure without waiting calls.
		want []int
	}{
		"a single place goes to the first procedure":          {room: 1, demands: []Demand{wants, wants}, want: []int{1, 0, 0}},
		"a procedure that was served goes last":               {room: 1, demands: []Demand{wants, wants}, served: []int{0}, want: []int{0, 1, 0}},
		"several places":                                      {room: 5, demands: []Demand{wants, wants}, want: []int{3, 2, 1}},
		"a reserved place":                                    {room: 1, demands: []Demand{wants, {HasRequests: true, Reserved: 1}}, want: []int{0, 1, 0}},
		"a procedure at its own concurrency limit is skipped": {room: 1, demands: []Demand{{HasRequests: true}, wants}, want: []int{0, 1, 0}},
		"a limit that was lowered":                            {room: -2, demands: []Demand{wants}, want: []int{0, 0}},
	} {
		t.Run(name, func(t *testing.T) {
			var a InstanceArbiter[int]
			a.SetCapacity(test.room)
			for procedure, demand := range test.demands {
				a.Update(procedure, demand)
			}
			for _, procedure := range test.served {
				a.RecordDelivery(procedure)
			}
			for procedure, want := range test.want {
				if got := a.CapacityFor(procedure); got != want {
					t.Errorf("procedure %d has room for %d, want %d", procedure, got, want)
				}
			}
		})
	}
}
