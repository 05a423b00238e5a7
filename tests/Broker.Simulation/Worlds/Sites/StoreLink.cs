using Broker.Tiering.Stores;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>The connection of a host or of the operator to the bucket.</summary>
internal sealed class StoreLink
{
    private static readonly TimeSpan HealthyLatency = TimeSpan.FromMilliseconds(10);

    public StoreLink() => Heal();

    public StoreFaults Faults { get; } = new();

    /// <summary>An outage that <see cref="Heal"/> does not end.</summary>
    public bool IsCut { get; set => Faults.IsDown = field = value; }

    /// <summary>Until this simulated time, a fault may keep the host from reading the store.</summary>
    public long ImpairedUntil { get; set; }

    public void Heal()
    {
        Faults.Clear();
        Faults.Latency = Faults.Jitter = HealthyLatency;
        Faults.IsDown = IsCut;
    }
}
