namespace Broker.Server.Services.Fetching;

/// <summary>Keeps a bounded number of rounds to be used again, by any thread.</summary>
internal sealed class FetchRoundPool(ResponseMemory memory)
{
    private const int MostKept = 256;
    private const int MaxKeptParts = 16_384;

    private readonly Lock _gate = new();
    private readonly Stack<FetchRound> _kept = new();
    private int _keptParts;

    public FetchRound Rent()
    {
        lock (_gate)
        {
            if (!_kept.TryPop(out FetchRound? round))
                return new FetchRound(this, memory);
            _keptParts -= round.Capacity;
            return round;
        }
    }

    internal void Return(FetchRound round)
    {
        lock (_gate)
        {
            if (_kept.Count == MostKept || _keptParts + round.Capacity > MaxKeptParts)
                return;
            _keptParts += round.Capacity;
            _kept.Push(round);
        }
    }
}
