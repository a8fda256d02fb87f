// Package notation parses the drawings of logs that tests use, such as "ab|C+". This is their only legend.
//
// A drawing begins at offset 0, and spaces in it are only for the reader. Each of these takes one offset, and a record
// has a batch of its own:
//
//	a    a record with the value a; all letters have the same key
//	1    a record with the key 1
//	k=v  a record with this key and value, or a tombstone if v is left out; it needs spaces around it
//	A    a record in a transaction, likewise K=v
//	+ -  the markers that commit and abort a transaction
//	*    a record of an idempotent producer, outside transactions
//	_    a batch without records, such as a placeholder
//	.    no batch, for example because compaction has removed it
//	?    damaged bytes
//	~    an offset that retention has deleted; only at the beginning
//
// These take no offset:
//
//	|    a segment begins
//	/    the next leader epoch begins; the first is 0
//	^    the high watermark
//	<    the cleaner has come so far
//
// These change a batch:
//
//	(A)  the cleaner has removed its records, and kept its header
//	A'   producer 2 has written it, instead of producer 1
//	A!   the test damages it after it was written
//
// For example, "aB|C'-/+'" has a plain record and two transactions. Producer 1 aborts its transaction in the second
// segment, and producer 2 commits under a new leader.
//
// [Parse] returns typed values, and each test takes what it needs from them. Whatever the legend lacks, such as sizes,
// timestamps or kinds of damage, belongs in the test's Go code and not in another symbol.
package notation
