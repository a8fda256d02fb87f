// Package page writes HTML pages that can be passed on. Each is a single,
// self-contained file that loads nothing from a network.
//
// Begin with page.go, which has what all pages share.
//
// There are two kinds. The page of a segment draws its log and its index, and lets
// its reader look up offsets and change index.interval.bytes; see [Segment]. The
// page of an incident shows the state of partitions and the consequences; see
// [Incident].
//
// Text from files and names may be hostile. It only gets into a page through
// html/template, as text or as JSON. Each page also has a content security policy
// that allows only its own script and style, by their hashes. So the name of a
// topic or a message is shown, but can't run anything.
package page
