package budget

// Each realm is guaranteed some memory, from a reserve that all realms share. The guarantees shrink when realms are added,
// but the older realms keep the memory that they hold. So the reserve may be too full to back a new realm's guarantee. That
// guarantee then applies only while the usage of all realms is below a threshold. Once the reserve has had room for it, the
// guarantee becomes unconditional. Usage can still exceed these limits, because the router's copy of the cluster's sessions,
// registrations and subscriptions is charged after it is stored, and cannot be refused.

// guaranteeCondition restricts a realm's guaranteed memory until the router has been able to set that memory aside. Both
// fields are compared with the used bytes of the budget's parent.
type guaranteeCondition struct {
	// maxUsed is the parent budget's usage, in bytes, up to which the realm gets its guaranteed memory.
	maxUsed int64
	// reserveStart is the parent budget's usage at which the reserve for the realms' guaranteed memory begins. Up to that usage,
	// the reserve has room for the guarantees of all realms.
	reserveStart int64
}

// noGuarantee disables the guaranteed memory of a realm that the router does not serve.
var noGuarantee = &guaranteeCondition{reserveStart: -1}

// mayUseGuarantee reports whether b may use its guaranteed memory for n more bytes. Once the parent has room for the guarantees
// of all realms, it makes b's guarantee unconditional.
func (b *Budget) mayUseGuarantee(n int64) bool {
	c := b.guaranteeCondition.Load()
	if c == nil {
		return true
	}
	used := b.parent.Used()
	if used <= c.reserveStart {
		b.guaranteeCondition.CompareAndSwap(c, nil)
	}
	return used+n <= c.maxUsed
}

// confirmGuarantees decides which of the realms' budgets can rely on their guaranteed minimum of memory. The budgets must
// have one parent, which provides shared bytes for general use and reserve further bytes for guarantees. If its free bytes
// cover all guarantees, they all become unconditional. Otherwise the conditional ones apply only as far as they leave room
// for the unconditional ones.
func confirmGuarantees(budgets []*Budget, shared, reserve int64) {
	var assured, wanted int64 // guaranteed bytes not yet used, of unconditional and of conditional guarantees
	var waiting []*Budget
	for _, b := range budgets {
		unused := max(0, b.guaranteedBytes.Load()-b.Used())
		if b.guaranteeCondition.Load() == nil {
			assured += unused
		} else {
			wanted += unused
			waiting = append(waiting, b)
		}
	}
	if len(waiting) == 0 {
		return
	}
	c := &guaranteeCondition{maxUsed: shared + reserve - assured, reserveStart: shared}
	if waiting[0].parent.Used()+wanted <= c.maxUsed {
		c = nil
	}
	for _, b := range waiting {
		b.guaranteeCondition.Store(c)
	}
}
