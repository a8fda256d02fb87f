// Package elections explores every sequence of events for one partition, using the recorded answers
// of Kafka's own controller. It is the test oracle for everything that kafsck says about who may
// lead.
//
// The answers are recorded in controller.txt, so that no Java is needed. A line with "=" begins the
// table of one set of settings. Each line below it is a state, numbered from 0:
//
//	2 2 1 - 2 7 3 ...
//	│ │ │ │ │ └ the state after each Event: those of broker 1, then those of broker 2, and so on
//	│ │ │ │ └ the brokers that aren't fenced
//	│ │ │ └ LastKnownElr
//	│ │ └ Elr
//	│ └ Isr
//	└ Leader
//
// To record it again, run: go test -tags kafka ./internal/dev/elections -update
package elections
