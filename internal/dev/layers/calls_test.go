package layers

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// writer is the only package that may change files.
const writer = "internal/disk/place"

// changing lists, by import path, the functions that change a file system or return
// something that can.
var changing = map[string][]string{
	"os": {
		"Chmod", "Chown", "Chtimes", "CopyFS", "Create", "CreateTemp", "Lchown", "Link",
		"Mkdir", "MkdirAll", "MkdirTemp", "OpenFile", "OpenRoot", "Remove", "RemoveAll",
		"Rename", "StartProcess", "Symlink", "Truncate", "WriteFile",
	},
	"syscall":                  lowLevel,
	"golang.org/x/sys/unix":    lowLevel,
	"golang.org/x/sys/windows": lowLevel,
}

var lowLevel = []string{
	"Chmod", "Chown", "Creat", "CreateFile", "CreateHardLink", "DeleteFile", "Exec",
	"Fallocate", "Fchmod", "Fchown", "Ftruncate", "Link", "Linkat", "Mkdir", "Mkdirat",
	"MoveFile", "MoveFileEx", "Open", "Openat", "Pwrite", "Rename", "Renameat", "Renameat2",
	"Rmdir", "Symlink", "Symlinkat", "Truncate", "Unlink", "Unlinkat", "Write",
}

// opensReadOnly reports whether a call spells out the flags of os.Open, with which it can change nothing either.
func opensReadOnly(call *ast.CallExpr) bool {
	isOpen := types.ExprString(call.Fun) == "syscall.Open" && len(call.Args) == 3
	return isOpen && types.ExprString(call.Args[1]) == "syscall.O_RDONLY | syscall.O_CLOEXEC"
}

// forbiddenCalls returns "file:line: os.Create" for each use of a function of
// the table in a Go source.
func forbiddenCalls(fset *token.FileSet, file *ast.File, table map[string][]string) []string {
	names := make(map[string]string) // names of the imported packages in this file
	for _, spec := range file.Imports {
		path, err := strconv.Unquote(spec.Path.Value)
		if err != nil || table[path] == nil {
			continue
		}
		name := filepath.Base(path)
		if spec.Name != nil {
			name = spec.Name.Name
		}
		names[name] = path
	}
	var found []string
	if path, dotted := names["."]; dotted {
		found = append(found, fset.Position(file.Pos()).String()+": dot import of "+path)
	}
	var readOnlyOpen ast.Expr // the function of the latest such call
	ast.Inspect(file, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && opensReadOnly(call) {
			readOnlyOpen = call.Fun
		}
		sel, ok := n.(*ast.SelectorExpr)
		if !ok || sel == readOnlyOpen {
			return true
		}
		pkg, ok := sel.X.(*ast.Ident)
		// If the parser resolved the identifier, it is a variable of that name, not
		// the package.
		if ok && pkg.Obj == nil && slices.Contains(table[names[pkg.Name]], sel.Sel.Name) {
			found = append(found, fset.Position(sel.Pos()).String()+": "+names[pkg.Name]+"."+sel.Sel.Name)
		}
		return true
	})
	return found
}

// callsInLinked applies the table to every source file of the linked packages, for
// every system, except those for which skip returns true.
func callsInLinked(t *testing.T, table map[string][]string, skip func(pkg, file string) bool) (found []string, files int) {
	t.Helper()
	return findInLinked(t, func(fset *token.FileSet, file *ast.File) []string { return forbiddenCalls(fset, file, table) }, skip)
}

// findInLinked is callsInLinked for any search in a source file.
func findInLinked(t *testing.T, find func(*token.FileSet, *ast.File) []string, skip func(pkg, file string) bool) (found []string, files int) {
	t.Helper()
	for name, p := range linkedPackages(t) {
		entries, err := os.ReadDir(p.Dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			if !strings.HasSuffix(e.Name(), ".go") || strings.HasSuffix(e.Name(), "_test.go") || skip(name, e.Name()) {
				continue
			}
			fset := token.NewFileSet()
			file, err := parser.ParseFile(fset, filepath.Join(p.Dir, e.Name()), nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			// A generator in the directory of its package.
			if file.Name.Name == "main" && p.Name != "main" {
				continue
			}
			files++
			found = append(found, find(fset, file)...)
		}
	}
	return found, files
}

func TestOnlyWriterWrites(t *testing.T) {
	found, files := callsInLinked(t, changing, func(pkg, _ string) bool { return within(pkg, writer) })
	for _, f := range found {
		t.Errorf("%s: only %s may change files", f, writer)
	}
	if files == 0 {
		t.Error("no source was looked at")
	}
}

func TestOnlyMainExits(t *testing.T) {
	exits := map[string][]string{"os": {"Exit"}, "syscall": {"Exit", "Kill"}, "log": {"Fatal", "Fatalf", "Fatalln"}}
	found, _ := callsInLinked(t, exits, func(pkg, file string) bool { return pkg == "." && file == "main.go" })
	for _, f := range found {
		t.Errorf("%s: only main.go ends the process", f)
	}
}

// The check must recognise an alias, and ignore variables.
func TestForbiddenCalls(t *testing.T) {
	const source = `package x
import (
	system "os"
	"golang.org/x/sys/unix"
)
type file struct{}
func (file) Create() {}
func f() {
	os := file{}
	os.Create()
	system.Create("a")
	system.Open("b")
	g := system.Remove
	unix.Unlink("c")
	_ = g
}`
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, "x.go", source, 0)
	if err != nil {
		t.Fatal(err)
	}
	got := forbiddenCalls(fset, file, changing)
	want := []string{"x.go:11:2: os.Create", "x.go:13:7: os.Remove", "x.go:14:2: golang.org/x/sys/unix.Unlink"}
	if !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}

func TestOpenIsOnlyAllowedWithReadOnlyFlags(t *testing.T) {
	for flags, want := range map[string]int{
		"syscall.O_RDONLY|syscall.O_CLOEXEC":                 0,
		"syscall.O_RDONLY|syscall.O_CLOEXEC|syscall.O_TRUNC": 1,
		"syscall.O_RDWR|syscall.O_CLOEXEC":                   1,
		"flags":                                              1,
	} {
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, "x.go", `package x; import "syscall"; func f() { syscall.Open("a", `+flags+`, 0) }`, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := forbiddenCalls(fset, file, changing); len(got) != want {
			t.Errorf("%s: found %q, want %d", flags, got, want)
		}
	}
}
