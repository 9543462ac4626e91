// Package sizelimit deals with messages of clients that are too large.
//
// [Error] describes a received message that is above the size limit, and so is never read to its end. [DecodeExtra] and
// [DecodeAnswer] limit how many values the router decodes from a message. As Go values a message can need 60 times its size,
// and limits.memory does not cover that memory.
package sizelimit
