using System.Collections.Immutable;
using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// A broker's bootstrap state, as reported to a peer that is deciding whether to bootstrap the cluster.
/// </summary>
internal sealed record BootstrapState(
    BootstrapRole Kind, Incarnation Incarnation, ClusterId Cluster, ImmutableArray<InitialVoter> Founders);
