// Package sizelimit deals with messages of clients that are too large.
//
// [Error] describes a received message that is above the size limit, and so is never read to its end.
// [DecodeExtra] and [DecodeAnswer] bound what the router decodes of a message. As Go values a message can take
// 60 times its size, and limits.memory does not count these.
package sizelimit
