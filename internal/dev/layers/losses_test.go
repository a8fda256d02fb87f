package layers

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"testing"
)

// plainLosses returns each call that makes the flag of a loss from plain words, which would get past an advice.Gate.
func plainLosses(fset *token.FileSet, file *ast.File) (found []string) {
	makers := []string{"Run", "Kafsck", "Args", "Flag", "Literal", "ForEach", "ForPartitions"}
	isLoss := func(argument ast.Expr) bool {
		return slices.Contains([]string{`"--accept-loss"`, `"--abort"`, `"--commit"`}, types.ExprString(argument))
	}
	ast.Inspect(file, func(n ast.Node) bool {
		call, isCall := n.(*ast.CallExpr)
		if !isCall || !slices.ContainsFunc(call.Args, isLoss) {
			return true
		}
		name := call.Fun
		if selector, ok := name.(*ast.SelectorExpr); ok {
			name = selector.Sel
		}
		if slices.Contains(makers, types.ExprString(name)) {
			found = append(found, fset.Position(call.Pos()).String())
		}
		return true
	})
	return found
}

func TestEveryLossIsKnownToItsStep(t *testing.T) {
	const owner = "internal/finding/advice"
	if found, _ := findInLinked(t, plainLosses, func(pkg, _ string) bool { return pkg != owner }); found == nil {
		t.Error("the search doesn't even find the flags in " + owner)
	}
	found, _ := findInLinked(t, plainLosses, func(pkg, _ string) bool { return pkg == owner })
	for _, f := range found {
		t.Errorf("%s: make this flag with advice.AcceptLoss, advice.Abort or advice.Commit", f)
	}
}
