using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Storage;

internal sealed class StoreOutage : Fault
{
    private IReadOnlyList<Node> _disconnected = [];

    public override string Name => "store-outage";

    public override string Description => "every request to the object store fails; implies --tiered";

    public override Needs Needs => Needs.Store;

    // Local writes and reads must continue.
    public override int Impairs(int victims, int brokers) => 0;

    public override Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _disconnected = victims;
        foreach (Node node in victims)
            rig.Store!.Disconnect(node);
        return Task.FromResult("");
    }

    public override Task EndAsync(Rig rig)
    {
        foreach (Node node in _disconnected)
            rig.Store!.Reconnect(node);
        _disconnected = [];
        return Task.CompletedTask;
    }
}
