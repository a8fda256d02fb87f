package advice

import "testing"

func TestWithFlagsRepeatsNothing(t *testing.T) {
	typed := Run("--quick", "--from", "FETCHED", "--fill", "./data", "--accept-loss", "a-0")
	for want, added := range map[string]Command{
		"":                   Run("--accept-loss", "a-0", "--quick", "--from").With(Placeholder("FETCHED")).Args("--fill").Paths("data"),
		" --accept-loss b-0": Run("--accept-loss", "b-0", "--accept-loss", "b-0"),
		" --from BACKUP":     Run("--from").With(Placeholder("BACKUP")),
	} {
		if got := typed.WithFlags(added).Line(); got != typed.Line()+want {
			t.Errorf("adding %s: %s", added.Line(), got)
		}
	}
}

func TestWithDefaultsKeepsWhatTheCommandHas(t *testing.T) {
	got := Kafsck("status", "--config", "a").WithDefaults(Run("--config", "b", "--assume-complete=-x", "--assume-complete", "y", "--assume-complete", "z"))
	if want := Kafsck("status", "--config", "a", "--assume-complete=-x", "--assume-complete", "y", "--assume-complete", "z"); got.Line() != want.Line() {
		t.Error(got.Line())
	}
}

func TestWithoutFlag(t *testing.T) {
	command := Kafsck("status", "--quorum", "quorum.txt", "--full", "data")
	for flag, want := range map[string]string{
		"--quorum":  "kafsck status --full data",
		"--leaders": "kafsck status --quorum quorum.txt --full data",
	} {
		if got := command.WithoutFlag(flag).Line(); got != want {
			t.Errorf("without %s: got %q, want %q", flag, got, want)
		}
	}
}
