package layers

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// onlyPrint are the functions and literals of package advice that give text, and no part of a step.
var onlyPrint = []string{"[]advice.Explained", "advice.IsPlaceholder", "advice.ScriptLines"}

// madeSteps returns "file:line: advice.Do" for each place in a Go source that makes a step or a command. The zero Step and lists
// of existing steps advise nothing new.
func madeSteps(fset *token.FileSet, file *ast.File) (found []string) {
	ast.Inspect(file, func(n ast.Node) bool {
		var maker string
		switch n := n.(type) {
		case *ast.CallExpr:
			if name, ok := n.Fun.(*ast.SelectorExpr); ok && types.ExprString(name.X) == "advice" {
				maker = types.ExprString(name)
			}
		case *ast.CompositeLit:
			if n.Type != nil && fillsAdvice(n) {
				maker = types.ExprString(n.Type)
			}
		}
		if maker != "" && !slices.Contains(onlyPrint, maker) {
			found = append(found, fset.Position(n.Pos()).String()+": "+maker)
		}
		return true
	})
	return found
}

// fillsAdvice reports whether a literal sets the fields of a type of package advice, also as an element of a slice.
func fillsAdvice(literal *ast.CompositeLit) bool {
	name := types.ExprString(literal.Type)
	if strings.HasPrefix(name, "[]advice.") {
		return slices.ContainsFunc(literal.Elts, func(element ast.Expr) bool {
			_, isLiteral := element.(*ast.CompositeLit)
			return isLiteral
		})
	}
	return strings.HasPrefix(name, "advice.") && len(literal.Elts) > 0
}

// A view prints the step that a package below it has chosen. docs/dev/next-steps.md lists those places.
func TestViewsMakeNoSteps(t *testing.T) {
	found, files := findInLinked(t, madeSteps, func(pkg, _ string) bool { return !within(pkg, "internal/ui") })
	for _, f := range found {
		t.Errorf("%s: a view only prints steps, so make this one in the package that has the command's result", f)
	}
	if files == 0 {
		t.Error("no source was looked at")
	}
}

func TestMadeSteps(t *testing.T) {
	for expression, want := range map[string]int{
		`advice.Do("start")`:                      1,
		`advice.Kafsck("status").Paths(p)`:        1,
		`advice.Step{Instruction: "start"}`:       1,
		`[]advice.ProcedureStep{{Text: "start"}}`: 1,
		`advice.Step{}`:                           0,
		`[]advice.Step{first, second}`:            0,
		`advice.IsPlaceholder(word)`:              0,
	} {
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, "x.go", "package x; var _ = "+expression, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := madeSteps(fset, file); len(got) != want {
			t.Errorf("%s: found %q, want %d", expression, got, want)
		}
	}
}
