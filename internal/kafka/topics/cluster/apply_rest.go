package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

// This file applies the metadata log's records about configs, ACLs, quotas and credentials. Each method that takes a
// message.Value handles one type of record.

const (
	resourceTopic  = "topic"
	resourceBroker = "broker"
)

// Kafka's names by number (ConfigResource.Type, ResourceType, PatternType,
// AclOperation, AclPermissionType, ScramMechanism).
var (
	configTypes   = map[int64]string{2: resourceTopic, 4: resourceBroker, 8: "broker-logger", 16: "client-metrics", 32: "group"}
	resourceTypes = map[int64]string{0: "UNKNOWN", 1: "ANY", 2: "TOPIC", 3: "GROUP", 4: "CLUSTER", 5: "TRANSACTIONAL_ID", 6: "DELEGATION_TOKEN", 7: "USER"}
	patternTypes  = map[int64]string{0: "UNKNOWN", 1: "ANY", 2: "MATCH", 3: "LITERAL", 4: "PREFIXED"}
	operations    = map[int64]string{
		0: "UNKNOWN", 1: "ANY", 2: "ALL", 3: "READ", 4: "WRITE", 5: "CREATE", 6: "DELETE", 7: "ALTER", 8: "DESCRIBE", 9: "CLUSTER_ACTION",
		10: "DESCRIBE_CONFIGS", 11: "ALTER_CONFIGS", 12: "IDEMPOTENT_WRITE", 13: "CREATE_TOKENS", 14: "DESCRIBE_TOKENS", 15: "TWO_PHASE_COMMIT",
	}
	permissions     = map[int64]string{0: "UNKNOWN", 1: "ANY", 2: "DENY", 3: "ALLOW"}
	scramMechanisms = map[int64]string{1: "SCRAM-SHA-256", 2: "SCRAM-SHA-512"}
)

func (im *Image) config(v *message.Value) error {
	r := Resource{nameOrNumber(configTypes, v.Get("resourceType").Int), v.Get("resourceName").Text()}
	name := v.Get("name").Text()
	if value := v.Get("value").TextOrNil(); value == nil {
		delete(im.Configs[r], name)
		if len(im.Configs[r]) == 0 {
			delete(im.Configs, r)
		}
	} else {
		if im.Configs[r] == nil {
			im.Configs[r] = map[string]string{}
		}
		im.Configs[r][name] = *value
	}
	// Kafka doesn't check whether the resource exists, but parses a broker's id (ConfigurationControlManager.replay).
	if r.Type == resourceBroker && r.Name != "" {
		if _, err := strconv.ParseInt(r.Name, 10, 32); err != nil {
			return refusedBy(kafkaversion.Since(4), "a config belongs to the broker %q, which isn't a number", r.Name)
		}
	}
	return nil
}

func (im *Image) acl(v *message.Value) error {
	a := ACL{
		ID: v.Get("id").UUID(), ResourceType: nameOrNumber(resourceTypes, v.Get("resourceType").Int), ResourceName: v.Get("resourceName").Text(),
		PatternType: nameOrNumber(patternTypes, v.Get("patternType").Int), Principal: v.Get("principal").Text(), Host: v.Get("host").Text(),
		Op: nameOrNumber(operations, v.Get("operation").Int), Perm: nameOrNumber(permissions, v.Get("permissionType").Int),
	}
	im.ACLs[a.ID] = a
	im.aclRules[a.withoutID()] = true
	return nil
}

func (a ACL) withoutID() ACL {
	a.ID = UUID{}
	return a
}

// removeACL removes an entry. A controller also keeps a set of the entries without their ids, so if two are equal,
// it can only remove one of them (AclControlManager.replay).
func (im *Image) removeACL(v *message.Value) error {
	id := UUID(v.Get("id").UUID())
	a, exists := im.ACLs[id]
	if !exists {
		return fmt.Errorf("there is no access control entry with id %s", id)
	}
	delete(im.ACLs, id)
	if !im.aclRules[a.withoutID()] {
		return fmt.Errorf("the access control entry %s is a duplicate of one that was already removed", id)
	}
	delete(im.aclRules, a.withoutID())
	return nil
}

func (im *Image) quota(v *message.Value) error {
	q := &Quota{Values: map[string]float64{}}
	parts := v.Get("entity").Items
	for i := range parts {
		q.Entity = append(q.Entity, QuotaEntity{parts[i].Get("entityType").Text(), parts[i].Get("entityName").TextOrNil()})
	}
	slices.SortFunc(q.Entity, func(a, b QuotaEntity) int { return strings.Compare(a.Type, b.Type) })
	name, key := q.name(), v.Get("key").Text()
	if old := im.Quotas[name]; old != nil {
		q = old
	}
	if v.Get("remove").Bool() {
		delete(q.Values, key)
	} else {
		q.Values[key] = v.Get("value").Float()
	}
	im.Quotas[name] = q
	if len(q.Values) == 0 {
		delete(im.Quotas, name)
	}
	return nil
}

// name returns a key that identifies the entity.
func (q *Quota) name() string {
	var b strings.Builder
	for _, e := range q.Entity {
		if e.Name == nil {
			fmt.Fprintf(&b, "%q=default,", e.Type)
		} else {
			fmt.Fprintf(&b, "%q=%q,", e.Type, *e.Name)
		}
	}
	return b.String()
}

func scramKey(v *message.Value) ScramKey {
	return ScramKey{v.Get("name").Text(), nameOrNumber(scramMechanisms, v.Get("mechanism").Int)}
}

// scram applies a SCRAM credential. It keeps only the number of iterations, and none of the secrets.
func (im *Image) scram(v *message.Value) error {
	im.Scram[scramKey(v)] = int32(v.Get("iterations").Int)
	return nil
}

func (im *Image) removeScram(v *message.Value) error {
	key := scramKey(v)
	if _, exists := im.Scram[key]; !exists {
		return fmt.Errorf("the user %q has no credential for %s", key.User, key.Mechanism)
	}
	delete(im.Scram, key)
	return nil
}

func (im *Image) token(v *message.Value) error {
	t := Token{
		ID: v.Get("tokenId").Text(), Owner: v.Get("owner").Text(), Requester: v.Get("requester").Text(),
		IssueTime: v.Get("issueTimestamp").Int, MaxTime: v.Get("maxTimestamp").Int, ExpirationTime: v.Get("expirationTimestamp").Int,
	}
	im.Tokens[t.ID] = t
	for _, principal := range append(v.Get("renewers").Texts(), t.Owner, t.Requester) {
		if !strings.Contains(principal, ":") { // SecurityUtils.parseKafkaPrincipal
			return fmt.Errorf("a delegation token has the principal %q, which isn't TYPE:NAME", principal)
		}
	}
	return nil
}
