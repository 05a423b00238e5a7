namespace Broker.Replication;

/// <summary>
/// A seeded generator for several threads. Concurrent calls can leave a plain one returning only zeros.
/// </summary>
internal sealed class LockedRandom(int seed) : Random(seed)
{
    private readonly Lock _gate = new();
    private readonly Random _inner = new(seed);

    public override int Next()
    {
        lock (_gate)
            return _inner.Next();
    }

    public override int Next(int minValue, int maxValue)
    {
        lock (_gate)
            return _inner.Next(minValue, maxValue);
    }

    public override void NextBytes(byte[] buffer)
    {
        lock (_gate)
            _inner.NextBytes(buffer);
    }

    // All other members draw through this one, or those above.
    protected override double Sample()
    {
        lock (_gate)
            return _inner.NextDouble();
    }
}
