package pattern

import "testing"

func TestWhichPatternsMayMatchTheWordsOfATextInAnotherLayout(t *testing.T) {
	const text = `{"topic":"orders","offset":5}`
	for expression, want := range map[string]bool{
		`orders offset=5`:     true,
		`5 orders`:            true,
		`offset=5`:            true,
		`(?i)OFFSET=5`:        true,
		`^orders`:             true,
		`(?m)^orders`:         true,
		`5$`:                  true,
		`(?m)5$`:              true,
		`offset.5`:            true,
		`(?s)offset.5`:        true,
		`orders\soffset`:      true,
		`offset[<->]5`:        true,
		`(offset(=|x)5)+|abc`: true,
		`\d+ \d+`:             true,
		`offset=6`:            false, // a word is missing
		`refunds.offset`:      false,
		`ordersoffset`:        false, // these only match within a word
		`\w{20}`:              false,
		`\b5\b[!-<>-~]{9}`:    false,
	} {
		if got := mustCompile(t, expression).MayMatchRearranged([]byte(text)); got != want {
			t.Errorf("%s: %v, want %v", expression, got, want)
		}
	}
}
