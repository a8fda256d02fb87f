//go:build unix

package shells

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/manual"
	"github.com/kafsck/kafsck/internal/finding"
)

// These tests make sure that the table kinds has every printed command that writes.

// readingForms are the forms that write nothing. Any other form counts as one that writes.
var readingForms = []string{"cat", "df -h", "echo", "find -name -size", "icacls", "ls -ldn", "printf", "tar -xzOf", "test -e", "test -eq", "wc -c"}

// writes reports whether some words begin with a program that may change a file. kafsck and Kafka's tools protect the
// files themselves.
func writes(words []string) bool {
	if len(words) == 0 || isOption(words[0]) || words[0] == "kafsck" || strings.HasSuffix(words[0], ".sh") {
		return false
	}
	return !slices.Contains(readingForms, programWithOptions(words))
}

// writingPrograms are names that only package advice has a reason to spell out.
var writingPrograms = []string{"cp", "dd", "ln", "mv", "rm", "rmdir", "rsync", "scp", "sed", "sh", "ssh", "tee"}

// placeholder matches what advice.Placeholder may get. It is printed without quotes, so anything else could be an operator.
var placeholder = regexp.MustCompile(`^[\w:./-]*$`)

func TestOnlyAdviceBuildsWritingCommands(t *testing.T) {
	for _, source := range productSources(t) {
		if source.isAdvice() {
			continue
		}
		for _, c := range source.commandsIn(source.file) {
			if writes(c.words) {
				t.Errorf("%s builds a command with %s. Move that to package advice", c.place, c.words[0])
			}
		}
		ast.Inspect(source.file, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.BasicLit: // a program can also get into a command as a variable, or through Args
				if word, err := strconv.Unquote(node.Value); err == nil && slices.Contains(writingPrograms, word) {
					t.Errorf("%s names the program %s. Build its command in package advice", source.placeOf(node), word)
				}
			case *ast.CallExpr:
				_, words := chain(node)
				if types.ExprString(node.Fun) == "advice.Placeholder" && !placeholder.MatchString(strings.Join(words, "")) {
					t.Errorf("%s has syntax of the shell in a placeholder", source.placeOf(node))
				}
			}
			return true
		})
	}
	for _, explanation := range finding.Explanations() {
		for _, step := range explanation.Next {
			if writes(strings.Fields(step.Command)) || strings.Contains(step.Command, ">") {
				t.Errorf("the explanation of %s has the command %s. Build it in package advice", explanation.Code, step.Command)
			}
		}
	}
}

// writingOperator matches the redirections to a file, but not those to /dev/null or to standard error.
var writingOperator = regexp.MustCompile(`^redirectTo$|>>?"$|> `)

func TestEachWritingFunctionHasARow(t *testing.T) {
	uses := map[string][]string{} // the names that occur in each function of package advice
	writing := map[string]bool{}
	for _, source := range productSources(t) {
		for _, declaration := range source.file.Decls {
			function, isFunction := declaration.(*ast.FuncDecl)
			if !isFunction || !source.isAdvice() {
				continue
			}
			name := function.Name.Name
			ast.Inspect(function.Body, func(node ast.Node) bool {
				switch node := node.(type) {
				case *ast.Ident:
					uses[name] = append(uses[name], node.Name)
				case *ast.BasicLit:
					uses[name] = append(uses[name], node.Value)
				}
				return true
			})
			runsWriter := slices.ContainsFunc(source.commandsIn(function), func(c command) bool { return writes(c.words) })
			if runsWriter || slices.ContainsFunc(uses[name], writingOperator.MatchString) {
				writing[name] = true
			}
		}
	}
	delete(writing, "MustBeChained")        // it only recognises such commands
	for found := 0; found < len(writing); { // until all callers of writing functions are known
		found = len(writing)
		for name, used := range uses {
			if slices.ContainsFunc(used, func(other string) bool { return writing[other] }) {
				writing[name] = true
			}
		}
	}
	for name := range writing {
		if ast.IsExported(name) && !slices.ContainsFunc(kinds, func(k kind) bool { return k.origin() == name }) {
			t.Errorf("advice.%s builds a command that writes. Add a row to kinds", name)
		}
	}
	for _, k := range kinds {
		if k.build != nil && !writing[k.origin()] {
			t.Errorf("advice.%s has a row, but wasn't recognised as a function that writes", k.origin())
		}
	}
}

// writingLine matches a line of the manual that may change a file.
var writingLine = regexp.MustCompile(`(^|\s)(cp|dd|ln|mv|rm|rsync|scp|sed -i|tar -x\w*|tee|>>?) `)

// replaceable matches the lines that only write a report, a setting, or a tool, which the same line can write again.
var replaceable = regexp.MustCompile(`> (free\.sh|topics\.txt|quorum\.txt|same\.json|server\.properties|\S+/stopped\.conf)` +
	`|tee topics\.txt|kafka\.properties kafsck-work/|tar -cf - (server\.properties )?kafsck `)

func TestEachWritingCommandOfTheGuidesHasARow(t *testing.T) {
	for _, page := range []string{manual.Outages, manual.Graylog, manual.Docker, manual.Kubernetes} {
		var tried string
		for _, k := range kinds {
			if k.origin() == page {
				tried += k.onPage(t) + "\n"
			}
		}
		for _, block := range manual.Blocks(t, page) {
			for line := range strings.Lines(block.Text) {
				line = strings.TrimSpace(line)
				if block.Language == "sh" && writingLine.MatchString(line) && !replaceable.MatchString(line) && !strings.Contains(tried, line) {
					t.Errorf("%s has a command that writes. Add a row to kinds, or add it to replaceable:\n%s", page, line)
				}
			}
		}
	}
}
