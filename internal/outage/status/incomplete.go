package status

import "github.com/kafsck/kafsck/internal/outage/facts"

// IncompleteObject says which committed transactions may have lost a part with the end of a log; see facts.Incomplete.
type IncompleteObject struct {
	Since        int64            `json:"since"` // epoch milliseconds
	Producers    []ProducerObject `json:"producers"`
	IfOnlyBroker bool             `json:"ifOnlyBroker"`
	Repaired     bool             `json:"repaired"`
}

// ProducerObject identifies a transactional producer.
type ProducerObject struct {
	ProducerID      int64  `json:"producerId"`
	TransactionalID string `json:"transactionalId,omitempty"`
}

// IncompleteObjectOf returns nil for nil.
func IncompleteObjectOf(found *facts.Incomplete, names Names) *IncompleteObject {
	if found == nil {
		return nil
	}
	object := &IncompleteObject{Since: found.Since, IfOnlyBroker: found.IfOnlyBroker, Repaired: found.Repaired}
	for _, p := range found.Producers {
		if names != Verbatim { // a bundle has nothing from the key of a record
			p.TransactionalID = ""
		}
		object.Producers = append(object.Producers, ProducerObject{p.ID, p.TransactionalID})
	}
	return object
}
