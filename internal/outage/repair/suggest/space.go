package suggest

import (
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// FreeSpace returns the command that lists what can be deleted at a path on a full disk. It asks for 1 GB, or for a
// tenth of a smaller disk, which would otherwise have to give up most of its records.
func (c Commands) FreeSpace(path string) advice.Command {
	const megabyte, gigabyte = 1_000_000, 1_000_000_000
	amount := "1GB"
	if space, err := c.Store.FS().Space(path); err == nil && space.Size > 0 && space.Size/10 < gigabyte {
		amount = text.Int(space.Size/10/megabyte+1) + "MB"
	}
	return advice.Kafsck("usage", "--free", amount).With(c.Store.SettingFlags()...).Paths(path)
}
