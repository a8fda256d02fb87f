package statefile

import (
	"io"
	"strconv"
	"strings"
)

// ReadGraylogOffset reads the graylog2-committed-read-offset of Graylog's journal: the last
// offset that it has processed, on the first line (LocalKafkaJournal). The result is −1 for
// an empty file, with which Graylog begins at the start of the log.
func ReadGraylogOffset(r io.ReaderAt, size int64) (int64, error) {
	data, err := readText(r, size)
	lines := splitLines(data)
	if err != nil || len(lines) == 0 {
		return -1, err
	}
	text := strings.TrimFunc(lines[0].text, func(r rune) bool { return r <= ' ' })
	offset, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return -1, &Error{Line: 1, Kind: ErrMalformed, Cause: isNot("the line", "an offset", lines[0].text), broker: numberFormat()}
	}
	return offset, nil
}
