using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Broker.MetadataQuorum;

/// <summary>
/// The rest of a leader's entries, starting with the producer's current, unread one. They come in sections that each
/// end before the next configuration, so that the caller can act before that is appended.
/// </summary>
internal sealed class RemainingEntries<TEntry>(ILogEntryProducer<TEntry> entries) : ILogEntryProducer<TEntry>
    where TEntry : IRaftLogEntry
{
    private bool _reached = true;

    /// <summary>The number of entries returned so far.</summary>
    public long Given { get; private set; }

    /// <summary>Whether all entries were returned.</summary>
    public bool Ended { get; private set; }

    /// <summary>Whether the next section starts with a configuration.</summary>
    public bool AtConfiguration => _reached && entries.Current.IsConfiguration;

    public long RemainingCount => entries.RemainingCount + (_reached ? 1 : 0);

    public TEntry Current => entries.Current;

    public async ValueTask<bool> MoveNextAsync()
    {
        if (!_reached)
        {
            Ended = !await entries.MoveNextAsync();
            if (Ended)
            {
                return false;
            }

            _reached = true;
            if (entries.Current.IsConfiguration)
            {
                return false;
            }
        }

        _reached = false;
        Given++;
        return true;
    }

    // The creator of the wrapped producer disposes it.
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
