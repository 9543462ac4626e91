// Package services has the rules of a WampService that router, operator and command lines share: which procedures
// belong to a service, which settings each of them has, and which declarations conflict.
//
// All functions expect objects whose defaults are filled in, and do not modify them.
package services
