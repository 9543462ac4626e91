package conditions

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ReasonNotStalled is the reason of the Stalled condition when it is False.
//
// Uses:
//   - WampCluster Stalled: no action is needed, or the update is blocked by a cause that may still go away without your help.
//     Any reason of `Progressing` that has blocked the update for five minutes makes the condition `True`, except
//     `CertificateNotIssued`, `ImageTrial` and `ReplacingGossipKey`.
const ReasonNotStalled = "NotStalled"

// Stalled returns the Stalled condition. Each non-nil state is a problem that needs a user's action. The condition is True
// with the reason and message of the first, or False if all are nil.
func Stalled(states ...*State) State {
	for _, s := range states {
		if s != nil {
			return True(s.Reason, s.Message)
		}
	}
	return False(ReasonNotStalled, "No user action is required.")
}

// IfFalse returns a pointer to s if its status is False, and otherwise nil.
func IfFalse(s State) *State {
	if s.Status == metav1.ConditionFalse {
		return &s
	}
	return nil
}
