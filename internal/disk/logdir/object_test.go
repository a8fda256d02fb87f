package logdir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestTransformedObjectsAreRefused(t *testing.T) {
	for _, c := range []struct {
		content, manifest string
		want              error
	}{
		{"\x28\xb5\x2f\xfd", "", errCompressed},
		{"noise", `{"compression":true,"encryption":{"aad":""}}`, errEncrypted},
		{"\x00\x00\x00\x00", `{"compression":false}`, nil},
	} {
		stem := filepath.Join(t.TempDir(), "00000000000000000010-Jymz0EjTSjuAfW7HSmow5A")
		if err := errors.Join(os.WriteFile(stem+".log", []byte(c.content), 0o600), os.WriteFile(stem+".rsm-manifest", []byte(c.manifest), 0o600)); err != nil {
			t.Fatal(err)
		}
		f, _, err := NewFS(t.Context(), FSOptions{}).OpenFile(stem + ".log")
		if err == nil {
			_ = f.Close()
		}
		if !errors.Is(err, c.want) {
			t.Errorf("%q: got %v, want %v", c.content, err, c.want)
		}
	}
}
