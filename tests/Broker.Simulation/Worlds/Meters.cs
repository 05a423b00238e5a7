using System.Diagnostics.Metrics;

namespace Broker.Simulation.Worlds;

/// <summary>
/// The meters of one world. The runtime keeps a meter until it is disposed, and with it the broker that its gauges
/// read. A killed broker disposes nothing. Those of other worlds must stay, because a debug bundle contains them.
/// </summary>
internal sealed class Meters
{
    private readonly List<Meter> _created = [];

    public Meter Create(string name)
    {
        _created.Add(new(name));
        return _created[^1];
    }

    public void DisposeAll() => _created.ForEach(meter => meter.Dispose());
}
