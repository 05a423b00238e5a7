using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Server.Recovery;

/// <summary>An operator's decision to continue with these survivors, under a new cluster id.</summary>
internal sealed record RecoveryRequest(ClusterId Cluster, ImmutableArray<BrokerId> Survivors);
