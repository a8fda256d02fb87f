//go:build unix

package shells

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// source is a Go file of the product.
type source struct {
	file      *ast.File
	positions *token.FileSet
}

// productSources returns the files of package advice, and those that import it.
func productSources(t *testing.T) []source {
	t.Helper()
	sources, err := parseProduct()
	if err != nil {
		t.Fatal(err)
	}
	return sources
}

var parseProduct = sync.OnceValues(func() (sources []source, err error) {
	positions := token.NewFileSet()
	err = filepath.WalkDir(filepath.Join("..", "..", ".."), func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", "dev", "testdata"}, entry.Name()):
			return fs.SkipDir
		case filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if filepath.Base(filepath.Dir(path)) != "advice" && !strings.Contains(string(text), `/internal/finding/advice"`) {
			return nil
		}
		file, err := parser.ParseFile(positions, path, text, parser.SkipObjectResolution)
		sources = append(sources, source{file, positions})
		return err
	})
	return sources, err
})

func (s source) isAdvice() bool { return s.file.Name.Name == "advice" }

func (s source) placeOf(node ast.Node) string { return s.positions.Position(node.Pos()).String() }

// command is a place that begins a command with advice.Run, and the literal words of that command.
type command struct {
	place string
	words []string
}

func (s source) commandsIn(root ast.Node) (commands []command) {
	run := "advice.Run"
	if s.isAdvice() {
		run = "Run"
	}
	seen := map[*ast.CallExpr]bool{} // the outermost call of a chain comes first, and has all its words
	ast.Inspect(root, func(node ast.Node) bool {
		if call, isCall := node.(*ast.CallExpr); isCall {
			first, words := chain(call)
			if types.ExprString(first.Fun) == run && !seen[first] {
				commands = append(commands, command{s.placeOf(call), words})
			}
			seen[first] = true
		}
		return true
	})
	return commands
}

// chain returns the first call of an expression such as Run("a").Paths(p).Args("b"), and the literal strings among all
// its arguments.
func chain(call *ast.CallExpr) (first *ast.CallExpr, words []string) {
	first = call
	if method, isMethod := call.Fun.(*ast.SelectorExpr); isMethod {
		if before, isCall := method.X.(*ast.CallExpr); isCall {
			first, words = chain(before)
		}
	}
	for _, argument := range call.Args {
		if word, err := strconv.Unquote(types.ExprString(argument)); err == nil {
			words = append(words, word)
		}
	}
	return first, words
}
