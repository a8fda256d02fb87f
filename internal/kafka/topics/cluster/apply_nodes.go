package cluster

import (
	"cmp"
	"fmt"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

// This file applies the metadata log's records about brokers and controllers (ClusterControlManager, ClusterDelta),
// and about the producer ids that brokers get (ProducerIdControlManager).

func (im *Image) registerBroker(v *message.Value) error {
	b := &Broker{
		ID: int32(v.Get("brokerId").Int), Epoch: v.Get("brokerEpoch").Int, IncarnationID: v.Get("incarnationId").UUID(),
		Fenced: v.Get("fenced").Bool(), InControlledShutdown: v.Get("inControlledShutdown").Bool(),
		Rack: v.Get("rack").TextOrNil(), Endpoints: endpoints(v.Get("endPoints")),
		LogDirs: uuids(v.Get("logDirs")), CordonedLogDirs: uuids(v.Get("cordonedLogDirs")),
	}
	var oldDirs []UUID
	if old := im.Brokers[b.ID]; old != nil {
		oldDirs = old.LogDirs
	}
	im.Brokers[b.ID] = b
	return cmp.Or(checkProtocols(v.Get("endPoints")), im.replaceLogDirs(b.ID, oldDirs, b.LogDirs), checkListenerNames(b))
}

var securityProtocols = map[int64]string{0: "PLAINTEXT", 1: "SSL", 2: "SASL_PLAINTEXT", 3: "SASL_SSL"}

func endpoints(v *message.Value) []Endpoint {
	list := make([]Endpoint, len(v.Items))
	for i := range v.Items {
		e := &v.Items[i]
		list[i] = Endpoint{Name: e.Get("name").Text(), Host: e.Get("host").Text(), Port: uint16(e.Get("port").Int)}
		if p := e.Find("securityProtocol"); p != nil {
			list[i].SecurityProtocol = nameOrNumber(securityProtocols, p.Int)
		}
	}
	return list
}

func checkListenerNames(b *Broker) error {
	for _, e := range b.Endpoints {
		if e.Name == "" {
			return refusedBy(kafkaversion.Since(4, 1), "a listener of broker %d has no name", b.ID)
		}
	}
	return nil
}

func checkProtocols(endpoints *message.Value) error {
	for i := range endpoints.Items {
		e := &endpoints.Items[i]
		if protocol := e.Get("securityProtocol").Int; securityProtocols[protocol] == "" {
			return fmt.Errorf("the listener %q has the unknown security protocol %d", e.Get("name").Text(), protocol)
		}
	}
	return nil
}

// replaceLogDirs takes some directory ids from a broker, and gives it others. An id belongs to one broker at a time
// (ClusterControlManager.updateDirectories).
func (im *Image) replaceLogDirs(broker int32, oldDirs, newDirs []UUID) (err error) {
	for _, dir := range oldDirs {
		owner, owned := im.logDirOwners[dir]
		switch {
		case !owned:
			err = cmp.Or(err, fmt.Errorf("broker %d has registered the log dir %s twice", broker, dir))
		case owner == broker: // another owner was reported when this broker got the id
			delete(im.logDirOwners, dir)
		}
	}
	for _, dir := range newDirs {
		if owner, owned := im.logDirOwners[dir]; owned && owner != broker {
			err = cmp.Or(err, fmt.Errorf("the log dir %s of broker %d already belongs to broker %d", dir, broker, owner))
			continue
		}
		im.logDirOwners[dir] = broker
	}
	return err
}

// registration returns the broker that a record is about, or nil. The record must also have the epoch of that
// registration. If it hasn't, the result is both the broker and an error.
func (im *Image) registration(id, epoch *message.Value) (*Broker, error) {
	b := im.Brokers[int32(id.Int)]
	switch {
	case b == nil:
		return nil, fmt.Errorf("broker %d is not registered", id.Int)
	case b.Epoch != epoch.Int:
		return b, fmt.Errorf("the record is about broker %d with epoch %d, but that broker is registered with epoch %d", b.ID, epoch.Int, b.Epoch)
	}
	return b, nil
}

func (im *Image) unregisterBroker(v *message.Value) error {
	b, err := im.registration(v.Get("brokerId"), v.Get("brokerEpoch"))
	if b == nil {
		return err
	}
	delete(im.Brokers, b.ID)
	return cmp.Or(err, im.replaceLogDirs(b.ID, b.LogDirs, nil))
}

func (im *Image) fence(v *message.Value, fenced bool) error {
	b, err := im.registration(v.Get("id"), v.Get("epoch"))
	if b == nil {
		return err
	}
	b.Fenced = fenced
	return cmp.Or(err, im.replaceLogDirs(b.ID, b.LogDirs, b.LogDirs))
}

// The values of a flag in a BrokerRegistrationChangeRecord.
const (
	clearFlag = -1
	keepFlag  = 0
	setFlag   = 1
)

func (im *Image) changeBroker(v *message.Value) error {
	b, err := im.registration(v.Get("brokerId"), v.Get("brokerEpoch"))
	if b == nil {
		return err
	}
	switch change := v.Get("fenced").Int; change {
	case setFlag, clearFlag:
		b.Fenced = change == setFlag
	case keepFlag:
	default:
		err = cmp.Or(err, fmt.Errorf("a change of broker %d has the unknown value %d for fenced", b.ID, change))
	}
	switch change := v.Get("inControlledShutdown").Int; change {
	case setFlag: // only a new registration clears it
		b.InControlledShutdown = true
	case keepFlag:
	default:
		err = cmp.Or(err, fmt.Errorf("a change of broker %d has the unknown value %d for inControlledShutdown", b.ID, change))
	}
	oldDirs := b.LogDirs
	if dirs := uuids(v.Get("logDirs")); len(dirs) > 0 {
		b.LogDirs = dirs
	}
	if cordoned := v.Get("cordonedLogDirs"); !cordoned.Null {
		b.CordonedLogDirs = uuids(cordoned)
	}
	return cmp.Or(err, im.replaceLogDirs(b.ID, oldDirs, b.LogDirs))
}

func (im *Image) registerController(v *message.Value) error {
	c := &Controller{
		ID: int32(v.Get("controllerId").Int), IncarnationID: v.Get("incarnationId").UUID(), Endpoints: endpoints(v.Get("endPoints")),
	}
	im.Controllers[c.ID] = c
	return checkProtocols(v.Get("endPoints"))
}

func (im *Image) unregisterController(v *message.Value) error {
	id := int32(v.Get("controllerId").Int)
	if im.Controllers[id] == nil {
		return fmt.Errorf("controller %d is not registered", id)
	}
	delete(im.Controllers, id)
	return nil
}

// producerIDs applies a block of producer ids. It doesn't matter whether the record's broker is registered.
func (im *Image) producerIDs(v *message.Value) error {
	next := v.Get("nextProducerId").Int
	if im.NextProducerID >= 0 && next <= im.NextProducerID {
		return fmt.Errorf("a block of producer ids ends at %d, but the ids below %d are already allocated", next, im.NextProducerID)
	}
	im.NextProducerID = next
	return nil
}
