package evidence

var (
	HeaderAt         = headerAt
	Denied           = (*Dir).denied
	NeedsInPartition = needsInPartition
)
