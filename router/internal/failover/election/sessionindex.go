package election

import "github.com/wamp-operator/wamp-operator/router/wamp"

// This file maintains session.electionsByService. A session can be an instance of hundreds of services, and the election of one
// must not visit the procedures of all others.

// declaredProceduresOf returns the procedures that a local session has registered and that are declared in service. Unlike
// proceduresOf, it includes registrations that do not name the service yet. The result must not be modified.
func (m *Machine) declaredProceduresOf(service Key, id wamp.ID) map[Key]struct{} {
	s := m.session(id)
	if s.electionsByService == nil {
		s.electionsByService = map[Key]map[Key]struct{}{}
		for procedure := range s.elections {
			m.indexElection(s, procedure)
		}
	}
	return s.electionsByService[service]
}

func (m *Machine) indexElection(s *session, procedure Key) {
	if s.electionsByService == nil {
		return
	}
	service, declared := m.declaredIn(procedure)
	if declared == nil {
		return
	}
	procedures := s.electionsByService[service]
	add(&procedures, procedure)
	s.electionsByService[service] = procedures
}

func (m *Machine) unindexElection(s *session, procedure Key) {
	if s.electionsByService == nil {
		return
	}
	service, _ := m.declaredIn(procedure)
	delete(s.electionsByService[service], procedure)
}
