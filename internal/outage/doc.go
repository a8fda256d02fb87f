// Package outage answers whether a broker may start, and what repairs it, for the commands status, recovery and repair.
//
// Its subpackages are the stages of that answer: facts finds what is wrong, repair plans how to fix it, and status gives the
// verdict. Begin with status/status.go, which calls the other two.
package outage
