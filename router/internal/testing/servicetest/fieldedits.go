package servicetest

import "math/rand/v2"

// addEditsOfInvoke changes the invocation policy in some scenarios. It skips scenarios with deletions, because an undeclared
// procedure gets the policy from the instances' REGISTER.
func (s *Scenario) addEditsOfInvoke(random *rand.Rand) {
	policies := []string{"first", "last", "roundrobin", "random"}
	quarter := 0
	// Only scenarios that start with single may switch to it. The others may set failover.prefer, which needs standbys.
	if s.first.invoke == "single" {
		policies = append(policies, "single", "single")
		quarter = 1
	}
	s.editsInvoke = !s.mayDelete && random.IntN(4) == quarter
	if s.editsInvoke {
		s.interleave(random, "invoke", policies, func(d *declaration) *string { return &d.invoke })
	}
}

// addEditsOfOptional adds edits that mark a procedure as optional to some scenarios. It skips scenarios in which an instance
// registers only some of the procedures, because such an edit could make that instance active, and calls would fail.
func (s *Scenario) addEditsOfOptional(random *rand.Rand) {
	if len(s.programs) == 2 && random.IntN(2) == 0 {
		s.interleave(random, "optional", append([]string{""}, procedures...), func(d *declaration) *string { return &d.optional })
	}
}

// addDrainsOfSingle drains instances in some scenarios with the policy single. The last step ends the drain, because without a
// standby the drained instance keeps serving.
func (s *Scenario) addDrainsOfSingle(random *rand.Rand) {
	if s.first.invoke != "single" || s.Kind == Edits || random.IntN(2) == 0 {
		return
	}
	last := s.interleave(random, "drain", []string{"i0", "i1", ""}, func(d *declaration) *string { return &d.drained })
	last.drained = ""
	s.steps = append(s.steps, step{at: Warmup + Busy, action: edit, edited: last, what: "drain", lag: someLag(random)})
}

// addEditsOfSettings edits otherSettings in some scenarios. It skips scenarios with faults, because the guarantee P8 depends on
// those settings during a fault.
func (s *Scenario) addEditsOfSettings(random *rand.Rand) {
	if s.Kind < Crashes && random.IntN(4) == 0 {
		s.interleave(random, "setting", append([]string{"", ""}, otherSettings...), func(d *declaration) *string { return &d.setting })
	}
}

// interleave puts edits of one field between the steps, and returns the last declaration. The other edits keep the
// field's value.
func (s *Scenario) interleave(random *rand.Rand, what string, values []string, field func(*declaration) *string) declaration {
	var steps []step
	current := s.first
	previous := Warmup
	for _, next := range s.steps {
		if next.at > previous && random.IntN(3) == 0 {
			*field(&current) = pick(random, values)
			steps = append(steps, step{at: between(random, previous, next.at), action: edit, edited: current, what: what, lag: someLag(random)})
		}
		if next.action == edit {
			*field(&next.edited) = *field(&current)
			current = next.edited
		}
		steps = append(steps, next)
		previous = max(previous, next.at)
	}
	s.steps = steps
	return current
}
