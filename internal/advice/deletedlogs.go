package advice

import (
	"regexp"
	"strings"
)

// This file has the command that saves the logs which somebody has deleted beside a running broker.
//
// Linux shows an open file that was deleted as a link /proc/PID/fd/N to "PATH (deleted)", through which it can still be
// read. A single copy isn't enough, because the broker goes on appending to the deleted file. Copying after the shutdown
// isn't either: a container ends together with its broker, and a supervisor may start the next broker at once. So the
// script copies each log while the broker runs, and keeps the copies up to date while the broker shuts down. A broker
// stops acknowledging records well before it exits.

// restoreScript has the lines of the script, which are printed as one. $0 is the broker's process id. The script has no
// single quotes, because it is printed within them.
var restoreScript = []string{
	// Without this check, a user who may not look into the process would be told that nothing was deleted.
	`cd /proc/$0/root || exit;`,
	`trap "" HUP;`, // a broken connection must not end the only process that has the file open

	// List the deleted logs, with the newest of each partition first. A log that the broker removes is named .deleted.
	`for fd in /proc/$0/fd/*; do printf "%s %s\n" $fd "$(readlink $fd)"; done |`,
	`grep "/[0-9]\{20\}\.log (deleted)$" | sort -rk2 |`,
	`{ base=; while read -r fd link; do`,

	// Copy each log. The path is the one that the broker sees, so this also works from outside its container. After a
	// failure, such as a full disk, the broker keeps running.
	`dir=/proc/$0/root${link%/*};`,
	`base=$(basename "$link" ".log (deleted)");`,
	`log=$base.log;`,
	`mkdir -p "$dir" && cd "$dir" || exit;`,
	// cmp only writes to stdout if bytes differ. So an earlier copy is replaced, and any other file is kept.
	`[ -z "$(cmp $fd $log 2>/dev/null)" ] || mv $log $log.bak-$$ || exit;`,
	`cp -p $fd $log || { rm -f $log; exit 1; };`,
	`echo "copied $link";`,

	// Only the newest log of a partition can grow.
	`[ "$PWD" != "$OLDPWD" ] || continue;`,
	// At shutdown, the broker recreates a deleted .timeindex with zeros, which make the segment look expired. If the
	// .index is removed afterwards, the next startup rebuilds both.
	`[ -e $base.timeindex ] && index= || index=$base.index;`,
	`exec 3<$fd 4<>$log;`,
	`cat <&3 >&4 || exit;`,
	// Append what is new until the broker closes the log. POSIX only guarantees whole seconds for sleep.
	`{ while [ -e $fd ]; do sleep 0.1 || sleep 1; cat; done;`,
	`rm -f $index;`,
	// A preallocated log changes without growing. This copy overwrites in place, so that it is safe to interrupt.
	`cat /proc/self/fd/3 1<>$log; } <&3 >&4 &`,
	`done;`,

	`[ "$base" ] || { echo "no deleted log is open"; exit 1; };`,
	`kill $0 && wait && while [ -e /proc/$0/root ]; do sleep 1; done; }`,
}

// RestoreDeletedLogs returns the command that copies back the deleted logs which a running broker has open, and shuts that
// broker down. If there are none, it changes nothing and fails.
//
// It starts a shell of its own, so that the operator's aliases don't apply, and so that it can follow sudo or docker exec.
func RestoreDeletedLogs() Command {
	command := Run("sh", "-c")
	// A terminal may break the line between any two words, except within double quotes.
	words := regexp.MustCompile(`(?:"[^"]*"|[^" ])+`)
	for _, word := range words.FindAllString("'"+strings.Join(restoreScript, " ")+"'", -1) {
		command = command.With(Word{syntax: word})
	}
	return command.With(Placeholder("PID"))
}
