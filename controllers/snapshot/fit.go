package snapshot

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"slices"
	"sort"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// fitContent builds s.Content. If that exceeds the ConfigMaps' capacity, it refuses the newest objects of the namespaces
// that use the most space.
func (s *Snapshot) fitContent() {
	if s.assemble(); v1alpha1.SnapshotFits(s.Parts, MaxBytes) {
		return
	}
	oldestFirst := slices.SortedStableFunc(slices.Values(s.items), func(a, b *item) int { return a.created.Compare(b.created) })
	s.refuseUntilFits("bytes of realms and procedures", v1alpha1.MaxSnapshotParts*MaxBytes, oldestFirst, func(o *item) int { return len(o.content) }, func(kept []*item) bool {
		return v1alpha1.SnapshotFits(v1alpha1.SplitSnapshot(s.contentOf(kept), MaxBytes), MaxBytes)
	})
}

// fitCredentials builds s.Credentials. If they exceed a Secret's capacity, it refuses the objects with the largest
// credentials in the namespaces that use the most space.
func (s *Snapshot) fitCredentials(salt string, secrets Secrets) {
	if s.Credentials = credentials(salt, s.References(), secrets); len(s.Credentials) <= MaxBytes {
		return
	}
	size := func(o *item, counted map[valueRef]bool) int { return credentialBytes(o, secrets, counted) }
	s.refuseLargest("bytes of values of Secrets and keys of issuers", MaxBytes, size, func(kept []*item) bool {
		return len(credentials(salt, secretKeys(kept), secrets)) <= MaxBytes
	})
	s.Credentials = credentials(salt, s.References(), secrets)
}

// maxSecrets is the most Secrets that the objects of one cluster may refer to. Each needs a watch, which uses 35 KiB of the
// operator's memory even if the Secret does not exist.
const maxSecrets = 5000

// fitSecrets enforces maxSecrets. It refuses the objects that refer to the most Secrets, in the namespaces that refer to the
// most.
func (s *Snapshot) fitSecrets() {
	fits := func(kept []*item) bool { return len(secretKeys(kept)) <= maxSecrets }
	if fits(s.items) {
		return
	}
	s.refuseLargest("Secrets", maxSecrets, func(o *item, counted map[valueRef]bool) int {
		before := len(counted)
		for _, r := range o.references {
			counted[valueRef{secret: r.secret}] = true
		}
		return len(counted) - before
	}, fits)
}

// refuseLargest removes objects from the snapshot until the function fits returns true for the rest. It starts with the
// largest objects of the namespace with the highest usage. Secrets and values that objects share are charged only once: the
// function size must skip the values in the set that it is passed, and add the object's other values to that set.
func (s *Snapshot) refuseLargest(unit string, limit int, size func(o *item, counted map[valueRef]bool) int, fits func(kept []*item) bool) {
	alone := map[*item]int{}
	var smallestFirst []*item
	for _, o := range s.items {
		if alone[o] = size(o, map[valueRef]bool{}); alone[o] > 0 {
			smallestFirst = append(smallestFirst, o)
		}
	}
	slices.SortStableFunc(smallestFirst, func(a, b *item) int { return cmp.Or(alone[a]-alone[b], a.created.Compare(b.created)) })
	counted := map[valueRef]bool{}
	s.refuseUntilFits(unit, limit, smallestFirst, func(o *item) int { return size(o, counted) }, fits)
}

// secretOverhead is the number of bytes that each Secret adds to the credentials file, apart from its namespace, name and
// data.
const secretOverhead = 88

// credentialBytes estimates how many bytes the object o adds to the credentials file. The map counted holds the Secrets and
// values that were already charged to other objects. These are skipped, and the others are added to the map.
func credentialBytes(o *item, secrets Secrets, counted map[valueRef]bool) (size int) {
	add := func(p valueRef, bytes int) {
		if !counted[p] {
			counted[p] = true
			size += bytes
		}
	}
	for _, r := range o.references {
		value, found := secrets[r.secret].Values[r.key]
		if found || secrets.exists(r.secret) {
			add(valueRef{secret: r.secret}, secretOverhead+len(r.secret.String()))
		}
		if found {
			add(valueRef{r.secret, r.key}, len(`"":"",`)+len(r.key)+base64.StdEncoding.EncodedLen(len(value)))
		}
	}
	return size
}

// refuseUntilFits removes candidates from the snapshot, one by one, until the function fits returns true for the remaining
// objects. It always removes the last candidate of the namespace whose candidates have the largest total size. So a
// namespace can use the capacity that others leave, and loses nothing while another namespace uses more.
func (s *Snapshot) refuseUntilFits(unit string, limit int, candidates []*item, size func(*item) int, fits func(kept []*item) bool) {
	used := map[string]int{}
	level := map[*item]int{} // the namespace's cumulative usage up to and including each object
	for _, o := range candidates {
		used[o.key.Namespace] += size(o)
		level[o] = used[o.key.Namespace]
	}
	slices.Reverse(candidates)
	slices.SortStableFunc(candidates, func(a, b *item) int { return level[b] - level[a] })
	refused := candidates[:sort.Search(len(candidates), func(n int) bool {
		kept, _ := without(s.items, candidates[:n])
		return fits(kept)
	})]
	kept, orphans := without(s.items, refused)
	for _, o := range refused {
		s.setDecision(o, refusal(ReasonTooLarge, fmt.Errorf(
			"with it this namespace has %d %s, and all namespaces of the WampCluster share %d: reduce them, or use another WampCluster",
			level[o], unit, limit)))
	}
	for _, o := range orphans {
		s.setDecision(o, realmNotDeclared(o.realm, s.cluster))
	}
	s.items = kept
	s.assemble()
}

// without removes the refused objects from items. It splits the rest into the procedures and services whose realm was
// refused (orphans), and all others (kept).
func without(items, refused []*item) (kept, orphans []*item) {
	gone, goneRealms := map[*item]bool{}, map[string]bool{}
	for _, o := range refused {
		gone[o] = true
		if o.key.Kind == v1alpha1.KindWampRealm {
			goneRealms[o.realm] = true
		}
	}
	for _, o := range items {
		switch {
		case gone[o]:
		case goneRealms[o.realm]:
			orphans = append(orphans, o)
		default:
			kept = append(kept, o)
		}
	}
	return kept, orphans
}
