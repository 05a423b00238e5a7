using Broker.Simulation.Time;
using Broker.Tiering.Stores;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>The object store that the brokers of a simulation share, and its faults.</summary>
internal sealed class SimulatedStore(EventQueue queue)
{
    public const string Url = "s3://simulated/cluster";

    public MemoryBucket Bucket { get; } = new(new SimulatedTime(queue, queue.World));

    public StoreFaults Faults { get; } =
        new() { Latency = TimeSpan.FromMilliseconds(2), Jitter = TimeSpan.FromMilliseconds(20) };

    /// <param name="time">The clock of one broker process, with which its requests end.</param>
    public IObjectStore Open(TimeProvider time) =>
        new FaultyStore(new MemoryStore(Bucket, Url), Faults, time, new Random(queue.Random.Next()));
}
