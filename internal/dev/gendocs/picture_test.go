package main

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"io/fs"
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
	made, err := readmePicture(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	checked, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "sanity-check.svg"))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(checked), string(made)); diff != "" {
		t.Errorf("docs/sanity-check.svg is not up to date; run go generate ./internal/dev/gendocs (-checked in +made):\n%s", diff)
	}
}

func TestEveryPictureIsXML(t *testing.T) {
	docs := os.DirFS(filepath.Join("..", "..", "..", "docs"))
	pictures := 0
	err := fs.WalkDir(docs, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".svg" {
			return err
		}
		pictures++
		svg, err := fs.ReadFile(docs, path)
		if err != nil {
			return err
		}
		var root struct {
			XMLName xml.Name `xml:"http://www.w3.org/2000/svg svg"`
		}
		if err := xml.Unmarshal(svg, &root); err != nil {
			t.Errorf("%s: %v", path, err)
		}
		return nil
	})
	if err != nil || pictures == 0 {
		t.Errorf("found %d pictures: %v", pictures, err)
	}
}

func TestPictureRefusesWhatItCannotDraw(t *testing.T) {
	for _, output := range []string{"\x1b[5;35mblinking\x1b[0m", "\x1b[2Kerased", strings.Repeat("x", pictureColumns+1)} {
		if _, err := drawTerminal(output); err == nil {
			t.Errorf("%q was drawn", output)
		}
	}
}

func TestPictureEscapesText(t *testing.T) {
	output := "a <script>\x1b[31m&\x1b[0m 'x'\n\nb"
	svg, err := drawTerminal(output)
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	for d := xml.NewDecoder(bytes.NewReader(svg)); ; {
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
