// Package status gives the verdict of "kafsck status": whether the data is safe, whether the broker may start,
// and what to do first. Its inputs are the results of checking the log dirs (package facts) and the plan for
// repairing them (package repair). It changes neither.
//
// Begin with status.go, and then read preconditions.go, which lists what a safe startup needs.
//
// Whether the broker may start follows from a fixed list of preconditions, such as "all partitions are present". The
// grounds of a precondition are its evidence, which only says that the necessary check was possible. An objection is a
// reason not to start the broker: it either refutes a precondition, or leaves it open because it can't be verified. A
// precondition is shown if it has enough grounds and no objection. The answer is No if any precondition is refuted,
// Later if any is open, and otherwise Yes. The main objection is the strongest one, which the "start?" line names.
//
// The given log dirs are those on the command line. The --leaders and --quorum files are the saved output of
// kafka-topics.sh --describe and kafka-metadata-quorum.sh.
package status
