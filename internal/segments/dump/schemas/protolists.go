package schemas

import "regexp"

// protoToken matches a string, a comment, one of the signs = [ ], or a run of other signs.
var protoToken = regexp.MustCompile(`"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|//.*|/\*(?s:.*?)\*/|[=\[\]]|[^\s"'/=\[\]]+`)

// withoutOptionLists prepares a .proto schema from a schema registry for parsing. It replaces the value of each
// option such as
//
//	(confluent.field_meta).tags = ["PII", "PRIVATE"]
//
// by a 0. The registry's parser accepts and writes such lists, but protoc's grammar doesn't
// allow them, and kafsck needs none of these options. The text keeps its length, so that the positions
// in error messages stay right.
func withoutOptionLists(text string) string {
	out := []byte(text)
	previous, depth, start := "", 0, 0
	for _, at := range protoToken.FindAllStringIndex(text, -1) {
		token := text[at[0]:at[1]]
		switch {
		case token[0] == '/': // a comment
			continue
		case token == "[" && depth > 0:
			depth++
		case token == "[" && previous == "=":
			depth, start = 1, at[0]
		case token == "]" && depth > 0:
			depth--
			if depth == 0 {
				blank(out[start:at[1]])
				out[start] = '0'
			}
		}
		previous = token
	}
	return string(out)
}

// blank replaces all but line ends by spaces.
func blank(text []byte) {
	for i, c := range text {
		if c != '\n' {
			text[i] = ' '
		}
	}
}
