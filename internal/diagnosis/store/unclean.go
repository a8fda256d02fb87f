package store

import (
	"slices"
	"strconv"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// This file decides whether an out-of-sync replica may be elected leader.

// uncleanKey is the name of the setting for topics and for nodes.
const uncleanKey = "unclean.leader.election.enable"

// controllerLayers returns the dynamic settings of each node that may be the active controller.
func controllerLayers(metadata *evidence.Cluster) (all layers) {
	if metadata == nil {
		return nil
	}
	for _, node := range metadata.PossibleControllers() {
		values := metadata.Configs[cluster.Resource{Type: "broker", Name: strconv.Itoa(int(node))}]
		all = append(all, layer{source: FromController, values: values, usesBrokerKeys: true, complete: true})
	}
	return all
}

// uncleanElection resolves unclean.leader.election.enable. Elections are made by the active
// controller, which uses the dynamic settings of its own node in place of the broker's
// (ConfigurationControlManager.getTopicConfig). Any controller may become the active one, so the
// setting is on if it is on for one of them, or for the broker.
//
// ofBroker is the setting as resolved from brokerLayers. The function resolves it again for each controller,
// with that controller's layer in place of the broker's. An "on" that comes from a controller's own layer is
// preferred as the result, so that its Source shows this.
func uncleanElection(ofBroker Setting[bool], brokerLayers, controllers layers) Setting[bool] {
	brokersOwn := slices.IndexFunc(brokerLayers, func(l layer) bool { return l.source == FromBroker })
	setting := ofBroker
	for _, controller := range controllers {
		withController := slices.Clone(brokerLayers)
		withController[brokersOwn] = controller
		ofController := resolve(&resolver{layers: withController}, false, boolean, uncleanKey, uncleanKey)
		switch {
		case !ofController.Value: // off for this controller, which can't cancel an "on" from elsewhere
		case ofController.Source == FromController:
			return ofController
		default: // on because of another layer, such as the topic's
			setting = ofController
		}
	}
	return setting
}
