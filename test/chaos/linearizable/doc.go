// Package linearizable decides with porcupine whether a single dealer could have produced a short history of
// registrations and calls (P1 to P3). It adds to the rules of internal/testing/judge, and is in this module so that the
// main module does not depend on porcupine.
package linearizable
