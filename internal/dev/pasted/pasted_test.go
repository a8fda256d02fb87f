package pasted

import "testing"

func TestCheck(t *testing.T) {
	for line, pastes := range map[string]bool{
		`{"command":"mkdir -p F && kafsck repair --from F --from G 'my data'"}`:    true,
		`{"command":"kafsck status --config server.properties"}`:                   true,
		`{"why":"kafsck salvage saves them"}`:                                      true,
		`{"command":"kafsck repair --fill data --fill data data"}`:                 false,
		`{"choices":[{"command":"kafsck status --no-such-flag data"}]}`:            false,
		`{"askLeaders":{"then":"kafsck status --leaders topics.txt"}}`:             false,
		`{"why":"move them (\"kafsck repair --leaders\" names them)"}`:             false,
		`{"claims":[{"advice":"run \"kafsck repair\" on the same paths"}]}`:        false,
		`{"moreSteps":[{"message":"then run kafsck repair --leaders; it helps"}]}`: false,
	} {
		if err := Check([]byte(line)); (err == nil) != pastes {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestAnAcceptedCommandHidesNoRepeatedPath(t *testing.T) {
	if err := Check([]byte(`{"command":"kafsck repair --from /a --from /b /data"}`)); err != nil {
		t.Error(err)
	}
	if Check([]byte(`{"command":"kafsck repair --from /c --from /c /data"}`)) == nil {
		t.Error("a repeated path passes")
	}
}
