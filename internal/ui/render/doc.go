// Package render writes findings in formats for other tools: JUnit XML, SARIF and
// the annotations of GitHub Actions. It also writes the explanations of codes.
// Renderers stream: their memory doesn't grow with the number of findings, except
// within one suite of JUnit, which is limited.
//
// Begin with render.go, which has what all formats share.
//
// Names of files and texts from them may be hostile: the output of every renderer
// is well-formed for any input.
package render
