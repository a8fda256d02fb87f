package repair

import (
	"fmt"
	"path"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/text"
)

// FetchAll returns one step that makes all decisions of the kind Fetch.
func (plan *Plan) FetchAll() advice.Step {
	var files []RemoteSegment
	var bytes int64
	for _, d := range plan.Decisions {
		for _, f := range d.Fetch {
			files, bytes = append(files, f), bytes+f.Bytes
		}
	}
	if files == nil {
		return advice.Step{}
	}
	return plan.fetching(fmt.Sprintf("fetch %s (%s; BROKERn is the host of broker n)", text.Count(len(files), "file"), text.Size(bytes)), files)
}

// fetching returns the step that copies files here, and repairs with them.
func (plan *Plan) fetching(reason string, files []RemoteSegment) advice.Step {
	var commands []advice.Command
	made := make(map[string]bool)
	for _, f := range files {
		to := path.Join("FETCHED", text.Int(f.Node), path.Base(path.Dir(f.Path)))
		if !made[to] {
			made[to], commands = true, append(commands, advice.Run("mkdir", "-p", to))
		}
		commands = append(commands, advice.Run("scp", fmt.Sprintf("BROKER%d:%s", f.Node, f.Path), to))
	}
	apply := plan.Command("", advice.Literal("--from"), advice.Placeholder("FETCHED"))
	return advice.Change(reason+", then repair", append(commands, apply.Commands...)...)
}
