// Package planned has the results of the stages of planning: the Work that a stage adds to the plan, and the record of
// what becomes of each Partition and Replica, which later stages read.
//
// Begin with step.go.
//
// A step is a change to files that loses no intact record, and that kafsck repair --apply makes by itself. It is not
// an advice.Step, which is an instruction for the operator. A finding is handled if a step, a decision or broker
// startup deals with it. Every other finding that needs action gets a decision from package manual.
package planned
