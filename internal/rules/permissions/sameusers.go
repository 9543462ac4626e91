package permissions

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// SameUsersAnnotation lists sources of a WampRealm's users, separated by white space, whose equal authids mean the same user, and
// whose equal attributes mean the same thing.
const SameUsersAnnotation = "wamp-operator.io/same-users"

// The entries of SameUsersAnnotation for a realm's principals, and for all its authenticators. They cannot be issuers, which are
// URLs.
const (
	PrincipalsEntry     = "principals"
	AuthenticatorsEntry = "authenticators"
)

// authenticatorsAnnotation is part of the operator's snapshots. Its value says whether SameUsersAnnotation states if the
// authenticators have the users of other sources.
const (
	authenticatorsAnnotation = "wamp-operator.io/authenticator-users"
	authenticatorsStated     = "stated"
	authenticatorsUnknown    = "unknown"
)

// sameUsers holds what a realm's annotations say about its sources of users.
type sameUsers struct {
	listed []string
	// authenticatorsUnknown is true if the authenticators may have the users of any source; see RestoreSameUsers.
	authenticatorsUnknown bool
}

func sameUsersOf(realm *v1alpha1.WampRealm) sameUsers {
	return sameUsers{
		listed:                strings.Fields(realm.Annotations[SameUsersAnnotation]),
		authenticatorsUnknown: realm.Annotations[authenticatorsAnnotation] == authenticatorsUnknown,
	}
}

// has reports whether two sources have the same users.
func (s sameUsers) has(source, other string) bool {
	if s.authenticatorsUnknown && (source == AuthenticatorsEntry || other == AuthenticatorsEntry) {
		return true
	}
	return source == other || slices.Contains(s.listed, source) && slices.Contains(s.listed, other)
}

// userSourcesOf returns the distinct entries that SameUsersAnnotation can have for a realm.
func userSourcesOf(realm *v1alpha1.WampRealm) (names []string) {
	for i := range realm.Spec.Tokens {
		names = append(names, realm.Spec.Tokens[i].Issuer)
	}
	if len(realm.Spec.Authenticators) > 0 {
		names = append(names, AuthenticatorsEntry)
	}
	if len(realm.Spec.Principals) > 0 {
		names = append(names, PrincipalsEntry)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// SameUsersForSnapshot returns the annotations with which the operator's snapshot states which sources of a realm have the same
// users. A realm with several sources needs them even if none have; see RestoreSameUsers.
func SameUsersForSnapshot(realm *v1alpha1.WampRealm) map[string]string {
	sources := userSourcesOf(realm)
	if len(sources) < 2 {
		return nil
	}
	listed := sameUsersOf(realm).listed
	sources = slices.DeleteFunc(sources, func(name string) bool { return !slices.Contains(listed, name) })
	annotations := map[string]string{SameUsersAnnotation: strings.Join(sources, " ")}
	if len(realm.Spec.Authenticators) > 0 {
		annotations[authenticatorsAnnotation] = authenticatorsStated
	}
	return annotations
}

// RestoreSameUsers completes a realm of a snapshot. The operator of 0.15.0 does not copy SameUsersAnnotation, and that of 0.16.0
// drops AuthenticatorsEntry from it. Routers read such snapshots during an upgrade and a rollback, and must then not refuse the
// sources that the WampRealm lists there.
func RestoreSameUsers(realm *v1alpha1.WampRealm) {
	sources := userSourcesOf(realm)
	if len(sources) < 2 {
		return
	}
	if !metav1.HasAnnotation(realm.ObjectMeta, SameUsersAnnotation) {
		metav1.SetMetaDataAnnotation(&realm.ObjectMeta, SameUsersAnnotation, strings.Join(sources, " "))
	}
	if len(realm.Spec.Authenticators) > 0 && !metav1.HasAnnotation(realm.ObjectMeta, authenticatorsAnnotation) {
		metav1.SetMetaDataAnnotation(&realm.ObjectMeta, authenticatorsAnnotation, authenticatorsUnknown)
	}
}
