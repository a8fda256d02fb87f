package drawn

import "strings"

// Fact is a statement about a situation, and whether it holds.
type Fact struct {
	text  string
	holds bool
}

// If returns a Fact.
func If(holds bool, text string) Fact { return Fact{text, holds} }

// Those lists the facts that hold, so that a row can expect several answers in one text.
func Those(facts ...Fact) string {
	var texts []string
	for _, f := range facts {
		if f.holds {
			texts = append(texts, f.text)
		}
	}
	return strings.Join(texts, ", ")
}

// Phrases lists the given phrases that occur in a text.
func Phrases(text string, phrases ...string) string {
	var facts []Fact
	for _, phrase := range phrases {
		facts = append(facts, If(strings.Contains(text, phrase), phrase))
	}
	return Those(facts...)
}
