using System.Globalization;

namespace Broker.Replication;

/// <summary>Identifies the type of a call between brokers. The registered handler defines its meaning.</summary>
internal readonly record struct PeerMethod(int Number)
{
    public override string ToString() => Number.ToString(CultureInfo.InvariantCulture);
}
