// Package serverlog finds the cause of a failure in what a broker logged.
//
// Begin with serverlog.go, where [Read] turns a log into a diagnosis. The known messages are in the files reasons_*.go.
//
// A log is here a text such as server.log, and never a partition's segment. It can cover several runs of the broker,
// each from one startup to the next. An entry is one logged message with its stack trace. It is fatal if its wording
// says that the broker or a log dir stops. A run goes through stages, and has passed a message if its startup went on
// afterwards.
//
// A [Reason] is a known message with its explanation. It is vague if the message is unknown, or only says what failed
// and not why. A reason is recognised by patterns, in which " … " separates parts: the first must be in one line of the
// entry, which is called the shown line, and the others anywhere in the entry. A [Cause] is an occurrence of a reason,
// and a [Diagnosis] lists the causes in a log.
//
// A pattern's Exception is only searched for if it has no Text, and loses against any text. It also lets the user look
// the reason up by that name. If several texts match a line, the one with the most parts wins, and then the longest:
// "OutOfMemoryError: Metaspace" wins over "OutOfMemoryError". A Routine reason is ranked last, and a
// ResultOfEarlierError is left out if the log also shows a real cause. The finding code beside a cause is what a check
// of the files would report, and a cause without a code gives no finding.
package serverlog
