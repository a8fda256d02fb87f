package sanity

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

// Another module can't import package finding, so each code needs a constant here.
func TestEveryCodeHasItsConstant(t *testing.T) {
	declared, err := os.ReadFile("../internal/finding/code.go")
	if err != nil {
		t.Fatal(err)
	}
	exported, err := os.ReadFile("codes.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, code := range finding.Codes {
		match := regexp.MustCompile(`(\w+) +Code = "` + string(code) + `"`).FindSubmatch(declared)
		if match == nil {
			t.Errorf("internal/finding/code.go has no constant for %s", code)
			continue
		}
		name := string(match[1])
		if !regexp.MustCompile(`\t` + name + ` += finding\.` + name + `\n`).Match(exported) {
			t.Errorf("add to sanity/codes.go: %s = finding.%s", name, name)
		}
	}
}

// A function with a parameter of an internal type must say that it isn't for other modules.
func TestWhatOthersCannotCallIsDeprecated(t *testing.T) {
	for _, dir := range []string{".", "../rebuild"} {
		names, err := filepath.Glob(filepath.Join(dir, "*.go"))
		if err != nil || len(names) == 0 {
			t.Fatal(names, err)
		}
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			for _, decl := range file.Decls {
				function, ok := decl.(*ast.FuncDecl)
				if !ok || !isPublic(function) {
					continue
				}
				deprecated := strings.Contains(function.Doc.Text(), "\nDeprecated: only kafsck itself can use it.")
				if namesInternalType(file, function.Type.Params) && !deprecated {
					t.Errorf("%s: %s takes an internal type: use its alias, or deprecate the function", name, function.Name)
				}
			}
		}
	}
}

// isPublic reports whether go doc shows a function or method.
func isPublic(function *ast.FuncDecl) bool {
	if function.Recv == nil {
		return function.Name.IsExported()
	}
	receiver := function.Recv.List[0].Type
	if pointer, ok := receiver.(*ast.StarExpr); ok {
		receiver = pointer.X
	}
	name, ok := receiver.(*ast.Ident)
	return ok && name.IsExported() && function.Name.IsExported()
}

func namesInternalType(file *ast.File, parameters *ast.FieldList) bool {
	internal := map[string]bool{}
	for _, imported := range file.Imports {
		importPath := strings.Trim(imported.Path.Value, `"`)
		internal[path.Base(importPath)] = strings.Contains(importPath, "/internal/")
	}
	for node := range ast.Preorder(parameters) {
		selector, ok := node.(*ast.SelectorExpr)
		if !ok {
			continue
		}
		if qualifier, ok := selector.X.(*ast.Ident); ok && internal[qualifier.Name] {
			return true
		}
	}
	return false
}
