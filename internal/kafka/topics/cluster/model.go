package cluster

import (
	"maps"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// UUID is an id of a topic, a directory or an incarnation.
type UUID = statefile.UUID

// Image is the state of a controller.
type Image struct {
	Features    map[string]int16
	Brokers     map[int32]*Broker
	Controllers map[int32]*Controller
	Topics      map[UUID]*Topic
	Configs     map[Resource]map[string]string
	ACLs        map[UUID]ACL
	Quotas      map[string]*Quota  // by entity, such as `"user"="alice",`
	Scram       map[ScramKey]int32 // the number of iterations of each credential
	Tokens      map[string]Token
	// NextProducerID is the start of the next block of producer ids, −1 if none was
	// allocated.
	NextProducerID int64

	// KRaftVersion is −1, and Voters are nil, if the log doesn't contain them: the
	// quorum is then configured on the nodes.
	KRaftVersion int16
	Voters       []Voter
	// LeaderID and LeaderEpoch come from the last election in the log, −1 for
	// none.
	LeaderID    int32
	LeaderEpoch int32

	highest      map[string]int16 // each feature's highest level so far, which a replaying controller must support
	topicIDs     map[string]UUID
	logDirOwners map[UUID]int32 // the broker that has registered each directory id
	aclRules     map[ACL]bool   // the ACLs without their ids
	// withELR lists the partitions of each topic that may have eligible leader
	// replicas, so that clearing them costs no more than setting them. It may
	// contain duplicates.
	withELR map[UUID][]*Partition
	retired map[Replica]bool // replicas that were deleted with their topic, or reassigned
	// leftInShutdown has the replicas that a controlled shutdown took out of the ISR, each with that broker epoch.
	leftInShutdown map[Replica]int64
}

// Broker is a registered broker.
type Broker struct {
	ID                   int32      `json:"id"`
	Epoch                int64      `json:"epoch"`
	IncarnationID        UUID       `json:"incarnationId"`
	Fenced               bool       `json:"fenced"`
	InControlledShutdown bool       `json:"inControlledShutdown"`
	Rack                 *string    `json:"rack"`
	Endpoints            []Endpoint `json:"endpoints"`
	LogDirs              []UUID     `json:"logDirs"`
	CordonedLogDirs      []UUID     `json:"cordonedLogDirs"` // nil if the release doesn't record them
}

// Controller is a registered controller.
type Controller struct {
	ID            int32      `json:"id"`
	IncarnationID UUID       `json:"incarnationId"`
	Endpoints     []Endpoint `json:"endpoints"`
}

// Endpoint is an address on which a node listens. SecurityProtocol is "" for
// voters, because it isn't recorded for them.
type Endpoint struct {
	Name             string `json:"name"`
	Host             string `json:"host"`
	Port             uint16 `json:"port"`
	SecurityProtocol string `json:"securityProtocol"`
}

// Voter is a member of the quorum.
type Voter struct {
	ID          int32      `json:"id"`
	DirectoryID UUID       `json:"directoryId"`
	Endpoints   []Endpoint `json:"endpoints"`
}

// Topic is a topic with its partitions by number.
type Topic struct {
	Name       string               `json:"topic"`
	ID         UUID                 `json:"topicId"`
	Partitions map[int32]*Partition `json:"-"`
}

// Partition is the registered state of a partition.
type Partition struct {
	Leader         int32   `json:"leader"` // −1 for none
	LeaderEpoch    int32   `json:"leaderEpoch"`
	PartitionEpoch int32   `json:"partitionEpoch"`
	Replicas       []int32 `json:"replicas"`
	ISR            []int32 `json:"isr"`
	ELR            []int32 `json:"elr"` // eligible leader replicas
	LastKnownELR   []int32 `json:"lastKnownElr"`
	Adding         []int32 `json:"addingReplicas"`
	Removing       []int32 `json:"removingReplicas"`
	Directories    []UUID  `json:"directories"` // of the replicas, in the same order; nil in old records
	Recovering     bool    `json:"recovering"`  // whether the leader was elected uncleanly and is recovering
}

// Resource is the owner of a config.
type Resource struct {
	Type string `json:"resourceType"` // topic, broker, client-metrics, group, or a number
	Name string `json:"resourceName"` // "" for the default
}

// ACL is an access control entry, with Kafka's names.
type ACL struct {
	ID           UUID   `json:"id"`
	Principal    string `json:"principal"`
	Host         string `json:"host"`
	Perm         string `json:"permission"`
	Op           string `json:"operation"`
	ResourceType string `json:"resourceType"`
	PatternType  string `json:"patternType"`
	ResourceName string `json:"resourceName"`
}

// Quota are the quotas of one client entity.
type Quota struct {
	Entity []QuotaEntity
	Values map[string]float64
}

// QuotaEntity is a part of an entity: a user, a client id, an address. A nil Name
// means the default.
type QuotaEntity struct {
	Type string  `json:"type"`
	Name *string `json:"name"`
}

// ScramKey identifies a credential. Its secrets are not kept.
type ScramKey struct {
	User      string `json:"user"`
	Mechanism string `json:"mechanism"`
}

// Token is a delegation token without its secret, which isn't in the log.
type Token struct {
	ID             string `json:"tokenId"`
	Owner          string `json:"owner"`
	Requester      string `json:"requester"`
	IssueTime      int64  `json:"issueTimestamp"`
	MaxTime        int64  `json:"maxTimestamp"`
	ExpirationTime int64  `json:"expirationTimestamp"`
}

func newImage() *Image {
	return &Image{
		Features: map[string]int16{}, highest: map[string]int16{}, Brokers: map[int32]*Broker{}, Controllers: map[int32]*Controller{},
		Topics: map[UUID]*Topic{}, topicIDs: map[string]UUID{}, Configs: map[Resource]map[string]string{},
		ACLs: map[UUID]ACL{}, Quotas: map[string]*Quota{}, Scram: map[ScramKey]int32{}, Tokens: map[string]Token{},
		logDirOwners: map[UUID]int32{}, aclRules: map[ACL]bool{},
		NextProducerID: -1, KRaftVersion: -1, LeaderID: -1, LeaderEpoch: -1,
	}
}

// scratchCopy returns an image on which records can be tried out. It has only the parts that decide whether a record
// can be applied.
func (im *Image) scratchCopy() *Image {
	c := newImage()
	maps.Copy(c.Features, im.Features)
	maps.Copy(c.Controllers, im.Controllers)
	maps.Copy(c.ACLs, im.ACLs)
	maps.Copy(c.Scram, im.Scram)
	maps.Copy(c.topicIDs, im.topicIDs)
	maps.Copy(c.logDirOwners, im.logDirOwners)
	maps.Copy(c.aclRules, im.aclRules)
	c.NextProducerID = im.NextProducerID
	for id, b := range im.Brokers {
		c.Brokers[id] = new(*b)
	}
	for id, t := range im.Topics {
		partitions := make(map[int32]*Partition, len(t.Partitions))
		for number, p := range t.Partitions {
			partitions[number] = new(*p)
		}
		c.Topics[id] = &Topic{Name: t.Name, ID: id, Partitions: partitions}
	}
	return c
}
