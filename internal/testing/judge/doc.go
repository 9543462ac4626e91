// Package judge decides whether what clients saw keeps the promises of docs/guarantees.md. The simulation, the
// oracle and the chaos tests use it, so each promise has one definition. It imports no part of the router.
//
// A test reports events to a [Judge] as they happen: [Judge.Invoked], [Judge.Piece], [Judge.Result] and
// [Judge.Answered]. These check the rules that have no exception. The other rules are the methods that begin with
// Check. A test calls them when it knows which faults could have affected the call: at once, or after the run.
// It describes these faults with [Exceptions]. An exception that a test does not set never applies.
//
//	promise  rules
//	P1       Judge.Invoked, Judge.CheckProcedureFound
//	P2       Rotation, Spread, Judge.CheckFrozen
//	P3       Judge.CheckPolicy, Judge.CheckKey, Judge.CheckSingle
//	P4       Judge.Invoked, Judge.CheckOutcome
//	P5       Judge.Answered, Judge.CheckOutcome, Judge.CheckOnce, Judge.CheckInterrupted, Judge.CheckPrompt
//	P6       Judge.CheckOutcome, Judge.CheckSingle
//	P7       Judge.CheckOrder, Judge.Piece, Judge.Result
//	P8       Fence, Terms, CheckLease
//
// The judge keeps no list of calls, so a test can judge millions of them and drop each one afterwards. It is not
// safe for concurrent use.
package judge
