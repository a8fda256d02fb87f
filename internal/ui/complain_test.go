package ui

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestComplainSaysEachOfJoinedErrors(t *testing.T) {
	first, second := errors.New("a\x1b[31m"), errors.New("b")
	for _, tt := range []struct {
		err  error
		want string
	}{
		{errors.Join(first, second), "kafsck: a\\x1b[31m\nkafsck: b\n"},
		{fmt.Errorf("both %w and %w", first, second), "kafsck: both a\\x1b[31m and b\n"},
		{fmt.Errorf("x: %w", io.ErrUnexpectedEOF), "kafsck: x: unexpected EOF\n"},
	} {
		var out strings.Builder
		Complain(&out, tt.err)
		if out.String() != tt.want {
			t.Errorf("Complain(%q) wrote %q, want %q", tt.err, out.String(), tt.want)
		}
	}
}
