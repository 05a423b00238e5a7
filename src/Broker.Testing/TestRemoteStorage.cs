using Broker.Testing.Faults;
using Broker.Tiering.Stores;

namespace Broker.Testing;

/// <summary>
/// Injects faults between all brokers of a <see cref="TestCluster"/> and the store at their <c>remote.storage.url</c>.
/// A fault lasts until its result is disposed, or until <see cref="TestCluster.HealAsync"/>. Thread-safe.
/// </summary>
public sealed class TestRemoteStorage
{
    private readonly List<Fault> _active = [];

    internal TestRemoteStorage()
    {
    }

    internal StoreFaults Faults { get; } = new();

    /// <summary>Makes every request fail, as in an outage.</summary>
    public IDisposable Fail() => Add(new Fault(this) { IsDown = true });

    /// <summary>Makes every request wait, until it times out or the fault ends.</summary>
    public IDisposable Hang() => Add(new Fault(this) { IsHung = true });

    /// <summary>Adds latency to every request. Of several delays, the longest applies.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The latency is not from 1 ms to 1 day.</exception>
    public IDisposable Delay(TimeSpan latency) =>
        Add(new Fault(this) { Latency = ActiveFaults.Validate(latency, nameof(latency)) });

    /// <summary>Lets every request take effect, and then reports a failure to the broker.</summary>
    public IDisposable LoseResponses() => Add(new Fault(this) { LosesResponses = true });

    internal void Clear() => Update(_active.Clear);

    private Fault Add(Fault fault)
    {
        Update(() => _active.Add(fault));
        return fault;
    }

    private void Update(Action change)
    {
        lock (_active)
        {
            change();
            Faults.IsDown = _active.Exists(fault => fault.IsDown);
            Faults.IsHung = _active.Exists(fault => fault.IsHung);
            Faults.LostResponseRate = _active.Exists(fault => fault.LosesResponses) ? 1 : 0;
            Faults.Latency = _active.Select(fault => fault.Latency).DefaultIfEmpty().Max();
        }
    }

    private sealed class Fault(TestRemoteStorage owner) : IDisposable
    {
        public bool IsDown { get; init; }

        public bool IsHung { get; init; }

        public bool LosesResponses { get; init; }

        public TimeSpan Latency { get; init; }

        public void Dispose() => owner.Update(() => owner._active.Remove(this));
    }
}
