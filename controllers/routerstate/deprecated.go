package routerstate

// Hearing is the former name of Reachability.
//
// Deprecated: Use Reachability.
type Hearing = Reachability

// Unheard is the former name of Unknown.
//
// Deprecated: Use Unknown.
const Unheard = Unknown

// Heard is the former name of Reachable.
//
// Deprecated: Use Reachable.
const Heard = Reachable

// Silent is the former name of Unreachable.
//
// Deprecated: Use Unreachable.
const Silent = Unreachable

// Empty is the former name of NoRouters.
//
// Deprecated: Use NoRouters.
const Empty = NoRouters
