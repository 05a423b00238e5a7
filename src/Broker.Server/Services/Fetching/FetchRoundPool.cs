using Broker.Storage;

namespace Broker.Server.Services.Fetching;

/// <summary>A bounded pool of fetch rounds. Thread-safe.</summary>
internal sealed class FetchRoundPool(ResponseMemory memory)
{
    private const int MostKept = 256;
    private const int MaxKeptParts = 16_384;

    private readonly StripedPool<FetchRound> _kept = new(MostKept);
    private int _keptParts;

    public FetchRound Rent()
    {
        if (_kept.TryTake() is not { } round)
            return new FetchRound(this, memory);
        Interlocked.Add(ref _keptParts, -round.Capacity);
        return round;
    }

    internal void Return(FetchRound round)
    {
        if (Interlocked.Add(ref _keptParts, round.Capacity) > MaxKeptParts || !_kept.TryAdd(round))
            Interlocked.Add(ref _keptParts, -round.Capacity);
    }
}
