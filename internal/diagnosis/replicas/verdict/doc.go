// Package verdict decides for each offset of a partition whether a copy holds it, has lost it, or
// never had to have it. It works on inventories, which summarise each copy's offsets, and reads no
// files.
//
// Begin with verdict.go, which has the entry point [Decide].
//
// Each copy has a role. An in-sync replica must have every committed record. A candidate may be elected,
// although nothing shows that it has them all. A follower can't be elected before it has caught up.
//
// Each line below shows one copy, with one character per offset from 0 on, then its role and the verdict on it.
// A digit is a record of that leader epoch, x a damaged one, and a dot one that compaction has removed. The high
// watermarks show that everything before the ^ is committed:
//
//	0001111     in sync      complete; its last record may be uncommitted
//	000111      in sync      complete: it only lags
//	0..111      in sync      complete: compaction is no loss
//	0x0111      any role     damaged
//	0001        in sync      short: it has lost what it had acknowledged
//	0001        a candidate  behind: intact, but its election would cost records
//	00000       a follower   behind: startup truncates it to offset 3, and it fetches
//	      ^
//
// A loss is only reported if there is proof: damaged bytes, a file that shows that the offsets existed, another
// copy with records there that compaction can't remove, or metadata that lists a replica as in sync although it
// lacks committed records. Where copies differ, being longer never makes one of them right.
package verdict
