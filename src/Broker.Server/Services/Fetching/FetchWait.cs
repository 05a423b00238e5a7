using Broker.Server.Partitions;
using Broker.Server.Timing;

namespace Broker.Server.Services.Fetching;

/// <summary>A fetch's long poll. Any of its partitions wakes it, and it ends at its deadline.</summary>
internal sealed class FetchWait : PartitionWaiter
{
    private readonly Wake _wake = new();
    private readonly Limit _limit;
    private bool _isOver;

    public FetchWait() => _limit = new Limit(this);

    public Deadline Deadline => _limit;

    public bool IsOver => Volatile.Read(ref _isOver);

    public ValueTask WaitAsync() => _wake.WaitAsync();

    public override void Wake() => _wake.Set();

    /// <summary>Ends the wait, as when the deadline has passed or the client has disconnected.</summary>
    public void End()
    {
        Volatile.Write(ref _isOver, true);
        _wake.Set();
    }

    private sealed class Limit(FetchWait wait) : Deadline
    {
        protected internal override void Expired() => wait.End();
    }
}
