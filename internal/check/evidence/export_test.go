package evidence

var (
	Denied           = (*Dir).denied
	NeedsInPartition = needsInPartition
)
