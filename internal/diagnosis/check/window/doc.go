// Package window selects the segments that a check must read if only some offsets of a log are in question.
//
// A window is a series of whole segments that can be checked without the earlier ones. It begins with the log, or at a
// valid producer snapshot, which lists the transactions that are open there. Here, offset 250 is in question:
//
//	segment   0     100   200   300
//	snapshot        yes   none  yes
//	window          100 to 299
//
// The first segment stands for all lower offsets too, and the newest one for all higher offsets. So the window of a
// whole log is offsets.All.
package window
