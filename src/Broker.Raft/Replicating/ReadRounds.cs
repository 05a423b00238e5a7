using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// Batches linearizable reads (§6.4). When a quorum acknowledges a round of heartbeats, this replica was still the
/// leader after the round began. A round serves the reads requested before it began; later ones wait for the next.
/// </summary>
internal sealed class ReadRounds(RaftCore core)
{
    /// <summary>The contexts of the reads for the next round.</summary>
    private List<ulong> _waiting = [];

    /// <summary>The contexts of the reads that the round in progress confirms.</summary>
    private List<ulong> _served = [];

    /// <summary>The read index of the round in progress.</summary>
    private LogIndex _index;

    /// <summary>The number of the latest round, or 0 before the first. Every heartbeat carries it.</summary>
    public ulong Current { get; private set; }

    public bool InProgress => _served.Count > 0;

    public bool HasWaiting => _waiting.Count > 0;

    public bool HasPending => InProgress || HasWaiting;

    public void Request(ulong context) => _waiting.Add(context);

    /// <summary>Starts a round. Its read index is the commit index now, after all its reads were requested.</summary>
    public void Begin()
    {
        (_waiting, _served) = (_served, _waiting);
        _index = core.CommitIndex;
        Current++;
    }

    /// <summary>Allocates a round number that serves no reads, to identify a sleep offer.</summary>
    public ulong Skip() => ++Current;

    public void Confirm() => CompleteAll(_served, _index);

    /// <summary>Fails all pending reads, because this replica is no longer the leader.</summary>
    public void Fail()
    {
        CompleteAll(_served, null);
        CompleteAll(_waiting, null);
    }

    private void CompleteAll(List<ulong> contexts, LogIndex? index)
    {
        foreach (ulong context in contexts)
            core.CompleteRead(new ReadState(context, index));

        contexts.Clear();
    }
}
