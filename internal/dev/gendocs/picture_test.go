package main

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestPictureIsCurrent(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the picture has paths of Linux")
	}
	made, err := statusPicture(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	checked, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "status.svg"))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(checked), string(made)); diff != "" {
		t.Errorf("docs/status.svg is not up to date; run go generate ./internal/dev/gendocs (-checked in +made):\n%s", diff)
	}
}

func TestPictureEscapesText(t *testing.T) {
	output := "a <script>\x1b[31m&\x1b[0m 'x'\n\nb"
	var text strings.Builder
	for d := xml.NewDecoder(bytes.NewReader(drawTerminal(output))); ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		switch e := token.(type) {
		case xml.StartElement:
			if e.Name.Local == "script" {
				t.Error("text became an element")
			}
			if e.Name.Local == "style" {
				_ = d.Skip()
			}
		case xml.CharData:
			text.Write(e)
		}
	}
	if got, want := strings.Join(strings.Fields(text.String()), " "), "a <script>& 'x' b"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
