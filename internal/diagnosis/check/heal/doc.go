// Package heal repairs damaged batches if the result can be proved: a single
// flipped bit identified by the checksum, a wrong length or magic, converted
// line endings. It also keeps the records of an uncompressed batch that are not
// near the damage. It leaves everything else unchanged.
//
// Begin with heal.go, where [Damaged] tries the corrections in turn.
package heal
