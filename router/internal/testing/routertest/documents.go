package routertest

import "fmt"

// Realm is the realm that Join enters.
const Realm = "realm1"

// OpenRealm declares Realm, in which anonymous clients may do everything.
const OpenRealm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: test}
  realm: realm1
  anonymous: {role: all}
  roles:
    - name: all
      permissions:
        - {uri: "", match: prefix, allow: [call, register, publish, subscribe, disclose]}
        - {uri: wamp., match: prefix, allow: [call, subscribe]}
`

// Procedure returns a WampProcedure of Realm, to be appended to other documents. The fields are
// those of its spec: "invoke: first, hold: 5s".
func Procedure(uri, fields string) string {
	return fmt.Sprintf(`
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: %[1]s}
spec: {clusterRef: {name: test}, realm: realm1, uri: %[1]s, %[2]s}
`, uri, fields)
}

// Service returns a WampService of Realm with all procedures below "name.", to be appended to other documents. The
// fields are those of its spec.
func Service(name, fields string) string {
	return fmt.Sprintf(`
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: %[1]s}
spec: {clusterRef: {name: test}, realm: realm1, procedures: [{uri: %[1]s., match: prefix}], %[2]s}
`, name, fields)
}

// AllSides is a WampCluster whose routers keep serving on every side of a split, to be appended to other documents. Without it,
// only a majority serves, unless there are two routers.
const AllSides = `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: test}
spec: {partitionPolicy: AllSides}
`
