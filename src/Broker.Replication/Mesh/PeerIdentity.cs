using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// The identity that a broker presents. At first start, the cluster id is empty until the broker learns it.
/// </summary>
internal sealed record PeerIdentity(
    ClusterId Cluster, BrokerId Broker, Incarnation Incarnation, ProcessIncarnation Process)
{
    public override string ToString() => $"broker {Broker} (incarnation {Incarnation}, process {Process})";
}
