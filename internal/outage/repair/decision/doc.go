// Package decision has the questions that a repair plan puts to the operator.
//
// A decision is a choice that kafsck can't safely make alone, such as whether to give up records. Each of its choices
// is an advice.Step, which is an instruction with commands. The operator usually answers by running kafsck repair
// again with a flag such as --accept-loss. kafsck repair prints all choices, whereas kafsck status prints only the
// short advice and the recommended choice.
//
// An advice.Question, in contrast, goes to the running cluster: it tells the operator to save the output of a Kafka
// tool, and to run kafsck again with it. That output may resolve decisions.
package decision
