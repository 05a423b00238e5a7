using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Storage;

internal sealed class StoreOutage : Fault
{
    private IReadOnlyList<Node> _disconnected = [];
    private double _errorsBefore;
    private double _errors;

    public override string Name => "store-outage";

    public override string Description => "every request to the object store fails; implies --tiered";

    public override Needs Needs => Needs.Store;

    // Local writes and reads must continue.
    public override int Impairs(int victims, int brokers) => 0;

    public override string? Effect => _errors > 0 ? $"{_errors} requests to the store failed" : null;

    public override bool FollowsSites => true;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _errorsBefore = await CountErrorsAsync(rig, victims);
        _disconnected = victims;
        foreach (Node node in victims)
            rig.Store!.Disconnect(node);
        return "";
    }

    public override async Task EndAsync(Rig rig)
    {
        foreach (Node node in _disconnected)
            rig.Store!.Reconnect(node);
        _errors = await CountErrorsAsync(rig, _disconnected) - _errorsBefore;
        _disconnected = [];
    }

    private static async Task<double> CountErrorsAsync(Rig rig, IEnumerable<Node> nodes) => (await Task.WhenAll(
        nodes.Select(node => rig.Cluster.ReadMetricAsync(node, "broker_remote_storage_errors_total")))).Sum() ?? 0;
}
