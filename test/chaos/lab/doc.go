// Package lab runs the replicas of a cluster as processes, each in its own network namespace, and injects faults into the processes and
// the network between them.
//
// A replica has two interfaces. It reaches the other replicas through wamp0, a TUN device. This process reads that device and acts as a
// switch, which applies the rule for each packet's sender and receiver. Clients have their own namespace, and reach a replica through a
// veth pair, to which no rule applies.
//
// The lab needs no kernel modules but tun and veth, and is invisible from outside. The namespaces have no names and no route out, and
// disappear when their processes end for any reason.
package lab
