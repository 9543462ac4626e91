package control

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// Members learn of a renaming at different times. Meanwhile some procedures of a service without a holder can join it
// under its old name and others under its new one, so that no list has both names. Each member therefore relates the two
// elections through its own declarations, and votes for no claim in one while another session claims or holds the other.

// noteDissolved keeps failoverState.dissolved up to date after a list or its declaration has changed.
func (m *Machine) noteDissolved(p *registry.Procedure) {
	if !p.Key.IsService() {
		return
	}
	if len(p.Callees().Entries) > 0 && m.Table.Declaration(p.Key) == nil {
		m.failover.dissolved[p] = struct{}{}
	} else {
		delete(m.failover.dissolved, p)
	}
}

// declaredNames returns the id of a service and, if it is not declared here, the ids of those in which its procedures are.
func (m *Machine) declaredNames(service registry.ProcedureKey) []string {
	ids := []string{service.ServiceID()}
	if m.Table.Declaration(service) != nil {
		return ids
	}
	for _, p := range m.Table.Followers(service) {
		id := m.declaredService(p.Key)
		if id != "" && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// contestedUnderOtherName reports whether a rival is in another election for the procedures of a service. declaredAs is
// the result of declaredNames for that service.
func (m *Machine) contestedUnderOtherName(service registry.ProcedureKey, declaredAs []string, rival func(*registry.Entry) bool) bool {
	for _, id := range declaredAs[1:] {
		other, ok := m.Table.Find(registry.ServiceKey(service.Realm, id))
		if ok && other.Callees().Find(rival) != nil {
			return true
		}
	}
	shared := func(id string) bool { return slices.Contains(declaredAs, id) }
	for other := range m.failover.dissolved {
		if other.Key == service || other.Key.Realm != service.Realm || other.Callees().Find(rival) == nil {
			continue
		}
		if slices.ContainsFunc(m.declaredNames(other.Key), shared) {
			return true
		}
	}
	return false
}
