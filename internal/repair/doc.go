// Package repair makes one plan for all problems of a cluster's log dirs, and carries it
// out. Package status finds the problems; what to do about them is decided only here.
//
// The plan has steps, which lose no intact record, and decisions, which stay with the
// operator. The steps are in the order log dir, metadata, topic ids, logs, and what is
// derived from logs.
//
// A partition goes this way:
//
//	gather   its replicas at hand, in digests and in backups
//	survey   which offsets each one holds intact (package inventory)
//	merge    what each one must hold, and from where (package merge)
//	draft    the new files, beside links to those that stay
//	check    the draft against every copy, and with package sanity
//	apply    through package journal, which keeps the old files
//
// If anything is in doubt, the logs of that partition stay as they are.
package repair
