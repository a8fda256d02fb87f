// Package crash recognises what an ordinary power cut or crash leaves in a log dir, so that every command can treat it
// as one event.
//
// Begin with crash.go, which says which findings are lost ends.
//
// A broker doesn't flush its newest segments. If its machine stops, nearly every log loses its last seconds. Such a
// "lost end" is missing altogether, or is a torn batch, zeros, or a batch that ends in zeros:
//
//	aaaa|aaaaaaa???
//	    ^ recovery point
//
// Damage before the recovery point, or before an intact batch, is never a lost end. Neither is anything in a copy, in the
// log dir of a running broker, or after a clean shutdown, nor a loss that the files show to cover many minutes.
package crash
