package advice

import (
	"fmt"
	"slices"
)

// Question asks the operator to save the output of a Kafka tool, because status or repair needs to know something
// about the running cluster that the files don't show. There are three kinds:
//
//   - Who leads the damaged partitions? OnlyLeaders is set.
//   - Can a node fetch its metadata log again from the running controllers? Quorum is set.
//   - Is it safe to start a node on a new disk, which may replace a failed one? Neither is set.
type Question struct {
	// Ask runs Kafka's tool, and Then runs kafsck again with the saved output.
	Ask, Then Step
	// Unknown is a sentence that tells the operator what the files don't show, or is "". If is the condition under
	// which to run Ask, as in "other brokers are running".
	Unknown, If string
	// Otherwise is what to do in the other cases. Each instruction begins with its condition.
	Otherwise []Step
	// OnlyBroker is what to do if there is no other broker. It is the zero Step if the files show that there is one.
	OnlyBroker Step
	// OnlyLeaders means that it asks who leads the damaged partitions, and nothing else.
	OnlyLeaders bool
	// Quorum is set if the question also asks whether the controllers are running. The printer then
	// derives Unknown and If from it.
	Quorum *QuorumQuestion
}

// FirstCase returns Ask and Then as one step. Their commands are chained, so that pasting them makes progress, and kafsck
// doesn't act on the saved file if Kafka's tool has failed.
func (q *Question) FirstCase() Step {
	instruction := fmt.Sprintf("if %s, %s, and %s", q.If, q.Ask.Instruction, q.Then.Instruction)
	switch {
	case q.Then.SeveralBrokers:
		instruction += ". The brokers whose files you gave must stay stopped"
	case q.Then.StopBrokerFirst:
		instruction += ". This broker must stay stopped"
	}
	return Do(instruction, slices.Concat(q.Ask.Commands, q.Then.Commands)...)
}

// NextSteps returns the parts of the FirstCase for a [Gate]. q may be nil.
func (q *Question) NextSteps() []*Step {
	if q == nil {
		return nil
	}
	return []*Step{&q.Ask, &q.Then}
}

// OtherCases returns the alternatives to Ask. The one that gives up records comes last.
func (q *Question) OtherCases() []Step {
	if q.OnlyBroker.IsZero() {
		return q.Otherwise
	}
	return slices.Concat(q.Otherwise, q.OnlyBroker.Safer, []Step{q.OnlyBroker})
}

// IsAboutNewDisk reports whether the question is about starting on a new disk, the only kind without its own field.
func (q *Question) IsAboutNewDisk() bool { return !q.OnlyLeaders && q.Quorum == nil }

// NeedsNoRepair reports whether it only asks for the leaders, and the broker can simply start if other brokers lead.
func (q *Question) NeedsNoRepair() bool { return q.OnlyLeaders && !q.Then.Repairs() }

// QuorumQuestion is whether a majority of the controllers runs without a node, whose metadata
// log is damaged or missing.
type QuorumQuestion struct {
	Node int32
	// OtherDisk means that the log may be in a log dir that wasn't given.
	OtherDisk bool
	// WithLeaders means that the question also asks who leads the damaged partitions.
	WithLeaders bool
	// Unanswered says why the output that the operator has already given with --quorum isn't enough, or is "".
	Unanswered string
}

// QuestionObject is the JSON form of a Question. Its commands have placeholders such as HOST:PORT, so
// they are kept out of the field "command" of status, which scripts may run.
type QuestionObject struct {
	Command string `json:"command"`
	Then    string `json:"then"`
	// IfOnlyBroker gives up the missing records of a broker that has no peers.
	IfOnlyBroker string `json:"ifOnlyBroker,omitempty"`
}

// Object returns the question for JSON; nil stays nil.
func (q *Question) Object() *QuestionObject {
	if q == nil {
		return nil
	}
	return &QuestionObject{q.Ask.Line(), q.Then.Line(), q.OnlyBroker.Line()}
}
