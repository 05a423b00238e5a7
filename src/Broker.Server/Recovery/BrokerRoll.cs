using Broker.Model;

namespace Broker.Server.Recovery;

/// <summary>The operator's account of the brokers that do not respond.</summary>
internal sealed record BrokerRoll
{
    public IReadOnlyList<BrokerId> Lost { get; init; } = [];

    /// <summary>If set, all other brokers are lost.</summary>
    public IReadOnlyList<BrokerId>? Survivors { get; init; }

    public bool IsLost(BrokerId broker) => Lost.Contains(broker) || Survivors?.Contains(broker) == false;
}
