package sanity

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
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
			t.Errorf("codes.go lacks %s; run go generate ./internal/finding", name)
		}
	}
}

// takeInternalTypes are the public functions that no other module can call, because a parameter has an internal type.
// They are the entries for kafsck's own commands. Don't add to them: add a method to what they return.
var takeInternalTypes = []string{"rebuild.In", "sanity.In"}

func TestNoFurtherFunctionTakesInternalTypes(t *testing.T) {
	var found []string
	for _, dir := range []string{"cmd", "indexfile", "rebuild", "recordbatch", "recordbatch/batchtest", "sanity"} {
		found = append(found, functionsWithInternalTypes(t, filepath.Join("..", dir))...)
	}
	for _, name := range found {
		if !slices.Contains(takeInternalTypes, name) {
			t.Errorf("%s takes an internal type: use its alias, or put the function below internal", name)
		}
	}
	for _, name := range takeInternalTypes {
		if !slices.Contains(found, name) {
			t.Errorf("%s takes no internal type: remove it from the list", name)
		}
	}
}

// functionsWithInternalTypes returns names such as "sanity.In" and "sanity.Summary.Add".
func functionsWithInternalTypes(t *testing.T, dir string) (found []string) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(names) == 0 {
		t.Fatalf("no Go files in %s: %v", dir, err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			function, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}
			name, public := publicName(function)
			if public && namesInternalType(file, function.Type.Params) {
				found = append(found, file.Name.Name+"."+name)
			}
		}
	}
	return found
}

// publicName returns the name of a function or method, and whether go doc shows it.
func publicName(function *ast.FuncDecl) (name string, public bool) {
	if function.Recv == nil {
		return function.Name.Name, function.Name.IsExported()
	}
	receiver := function.Recv.List[0].Type
	if pointer, ok := receiver.(*ast.StarExpr); ok {
		receiver = pointer.X
	}
	owner, ok := receiver.(*ast.Ident)
	if !ok {
		return "", false
	}
	return owner.Name + "." + function.Name.Name, owner.IsExported() && function.Name.IsExported()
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
