using Broker.Model;

namespace Broker.Server.Controller.Liveness;

/// <summary>Keeps the first verdict on each broker, for one pass over many partitions. Not thread-safe.</summary>
internal sealed class LivenessSnapshot(ILiveness source) : ILiveness
{
    private readonly Dictionary<BrokerId, PeerVerdict> _verdicts = [];

    public OwnVerdict Own { get; } = source.Own;

    public PeerVerdict Of(BrokerId broker) =>
        _verdicts.TryGetValue(broker, out PeerVerdict known) ? known : _verdicts[broker] = source.Of(broker);
}
