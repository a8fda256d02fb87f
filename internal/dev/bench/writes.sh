#!/usr/bin/env bash
# writes.sh DIR: compares the write speed of kafsck with that of the disk, in DIR. It
# compares the indexes of 1,000 segments and their salvage with cp and one sync, and the
# salvage of a segment of 1 GB with dd and fsync. The commands take turns, five times,
# and the best wall seconds count.
set -euo pipefail
dir=${1:?usage: writes.sh DIR}
cd "$(dirname "$0")/../../.."
mkdir -p "$dir"
go build -o "$dir/kafsck" .
k=$dir/kafsck out=$dir/out
[ -d "$dir/1gb" ] || go run ./internal/dev/bench -size 1000000000 "$dir/1gb"
if [ ! -d "$dir/many" ]; then
	go run ./internal/dev/bench -size 100000000 -batch 4096 "$dir/100mb"
	"$k" salvage "$dir/100mb/bench-0" --segment-bytes 100000 --out-dir "$dir/many" >/dev/null
fi
many=$dir/many/bench-0 log=$dir/1gb/bench-0/00000000000000000000.log

# best has the fewest wall seconds of each command.
declare -A best
run() { # label, command
	rm -rf "$out"
	sync -f "$dir"
	local from=$EPOCHREALTIME
	eval "$2" >/dev/null
	best[$1]=$(awk "BEGIN{t = $EPOCHREALTIME - $from; b = \"${best[$1]:-}\"; print b == \"\" || t < b + 0 ? t : b}")
}
table() { # its header, then the labels; the first one is what the disk can do
	printf '| %s | wall | ratio |\n|---|---|---|\n' "$1"
	local floor=${best[$2]} label
	for label in "${@:2}"; do
		awk -v t="${best[$label]}" -v floor="$floor" -v label="$label" 'BEGIN{printf "| %s | %.2f s | %.1f |\n", label, t, t / floor}'
	done
}

for _ in 1 2 3 4 5; do
	run '`cp -r` and one `sync`' 'cp -r "$many" "$out" && sync -f "$out"'
	run '`rebuild-index --out-dir`' '"$k" rebuild-index --out-dir "$out" "$many"'
	run '`salvage`' '"$k" salvage "$many" --segment-bytes 100000 --out-dir "$out"'
	run '`dd conv=fsync`' 'dd if="$log" of="$out" bs=1M conv=fsync status=none'
	run '`salvage` of it' '"$k" salvage "${log%/*}" --out-dir "$out"'
done
rm -rf "$out"
table '1,000 segments, 100 MB' '`cp -r` and one `sync`' '`rebuild-index --out-dir`' '`salvage`'
table 'one segment, 1 GB' '`dd conv=fsync`' '`salvage` of it'
